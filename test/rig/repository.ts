/** What tests use of the repository's scripts. Only the rig may import those. */
export { readProblemTypes } from '../../scripts/docs/code/problem-table.ts'
export { applyMutant, type Mutation, pathOf } from '../../scripts/mutants/mutant.ts'
export { buildPackages } from '../../scripts/testing/build.ts'
export { copyExample, isExample } from '../../scripts/testing/example-projects.ts'
