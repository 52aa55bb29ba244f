/**
 * Applies all rules to the repository.
 *
 * Pure.
 */
import { SHIPPED_ROLES } from '@hivemind/catalogue'
import { durabilityProblems } from './durability.ts'
import { commandImportProblems } from './imports/command-imports.ts'
import { folderCycles, importCycles } from './imports/import-cycles.ts'
import { importProblems, manifestProblems } from './imports/package-imports.ts'
import { roleClientProblems } from './imports/role-clients.ts'
import { testImportProblems } from './imports/test-imports.ts'
import { unreachableFiles } from './imports/unreachable-files.ts'
import { leakProblems } from './leaks.ts'
import { oldReleaseProblems } from './old-releases.ts'
import { purityProblems } from './pure-packages.ts'
import type { Repository } from './repository.ts'
import { roleLayoutProblems } from './role-layout.ts'
import { sharedCodeProblems } from './shared-code.ts'
import { largeFolders, wideComments } from './sizes.ts'
import type { Problem } from './source.ts'
import { nameProblems } from './vague-names.ts'
import { warningProblems } from './warnings.ts'
import { weakAssertions } from './weak-assertions.ts'

/** All problems, sorted by path and line. */
export function tidy({ sources, manifests, started }: Repository): Problem[] {
  const problems = [
    ...sources.flatMap(source => [
      ...importProblems(source, manifests),
      ...commandImportProblems(source),
      ...testImportProblems(source),
      ...roleClientProblems(
        source,
        SHIPPED_ROLES.map(({ name }) => name)
      ),
      ...purityProblems(source),
      ...nameProblems(source),
      ...oldReleaseProblems(source),
      ...leakProblems(source),
      ...sharedCodeProblems(source),
      ...durabilityProblems(source),
      ...warningProblems(source),
      ...weakAssertions(source),
      ...wideComments(source)
    ]),
    ...manifests.flatMap(manifest => manifestProblems(manifest, sources)),
    ...importCycles(sources),
    ...folderCycles(sources),
    ...largeFolders(sources),
    ...roleLayoutProblems(sources, SHIPPED_ROLES),
    ...unreachableFiles(sources, manifests, started)
  ]
  return problems.sort((one, other) => (one.path < other.path ? -1 : one.path > other.path ? 1 : one.line - other.line))
}
