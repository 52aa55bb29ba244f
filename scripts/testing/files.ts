/** Selects test files. Reads the file tree. */
import { existsSync, readdirSync, statSync } from 'node:fs'
import { join } from 'node:path'

export interface Selection {
  readonly fast: readonly string[]
  /** Tests with real agents, in `test/` at the root or named `*.world.test.ts`. They need a build. */
  readonly slow: readonly string[]
}

const SUFFIX = '.test.ts'
const WORLD = 'test'
/** Types, lint, tidy and docs as a test; `npm run check` runs them directly. */
export const REPOSITORY_TEST = 'scripts/test/repository.test.ts'

/** Files that take a minute or more start first: at the end, the others would wait for them. */
export const LONGEST: readonly string[] = [
  'test/installation/system.test.ts', 'test/upgrade/previous-release.test.ts', 'test/upgrade/first-release.test.ts',
  'test/installation/install-from-git.test.ts', 'test/installation/install.test.ts', 'test/roles/roles.test.ts',
  ...['applications', 'cluster', 'guests', 'traffic'].map(name => `test/manual/${name}.test.ts`),
  'packages/sim/test/simulations.test.ts', REPOSITORY_TEST, 'packages/wal/test/truncated-file.test.ts',
  'packages/wal/test/bit-flips-sealed.test.ts', 'packages/wal/test/bit-flips-active.test.ts'
]

/**
 * Test files below the given paths, or all test files of the repository, in the order in which they start.
 *
 * @param root - folder of the repository
 * @param paths - files or folders, relative to the root
 */
export function selectTests (root: string, paths: readonly string[]): Selection {
  const found = paths.length > 0 ? paths.flatMap(path => testsUnder(root, path.replace(/\/+$/, ''))) : allTests(root)
  const files = [...new Set([...LONGEST.filter(path => found.includes(path)), ...found.sort()])]
  return { fast: files.filter(path => !isSlow(path)), slow: files.filter(isSlow) }
}

/** Paths that do not exist: a run with a misspelt path must fail. */
export const missingPaths = (root: string, paths: readonly string[]): string[] =>
  paths.filter(path => !existsSync(join(root, path)))

const isSlow = (path: string): boolean => path.startsWith(`${WORLD}/`) || path.endsWith(`.world${SUFFIX}`)

function allTests (root: string): string[] {
  const packages = readdirSync(join(root, 'packages')).map(name => `packages/${name}/test`)
  const folders = [...packages, 'scripts/test', WORLD].filter(path => existsSync(join(root, path)))
  return folders.flatMap(path => testsUnder(root, path))
}

function testsUnder (root: string, path: string): string[] {
  if (!statSync(join(root, path)).isDirectory()) return [path]
  return readdirSync(join(root, path))
    .filter(name => name !== 'node_modules' && name !== 'dist')
    .map(name => `${path}/${name}`)
    .filter(inner => inner.endsWith(SUFFIX) || statSync(join(root, inner)).isDirectory())
    .flatMap(inner => testsUnder(root, inner))
}
