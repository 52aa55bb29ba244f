/** What tests use of the repository's scripts. No other file in `test/` imports them. */
export { readProblemTypes } from '../../scripts/docs/code/problem-table.ts'
export { applyMutant, type Mutation, pathOf } from '../../scripts/mutants/mutant.ts'
export { NEW_RESTIC } from '../../scripts/setup/conda.js'
export { buildPackages } from '../../scripts/testing/build.ts'
export { copyExample, isExample } from '../../scripts/testing/example-projects.ts'
