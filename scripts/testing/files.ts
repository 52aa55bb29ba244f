/** Finds test files. Reads the file tree. */
import { existsSync, globSync, readdirSync, statSync } from 'node:fs'
import { join, relative, resolve } from 'node:path'

const SUFFIX = '.test.ts'
const SCENARIOS = 'test'
/** Its only test files belong to a team's project, which `example-projects.ts` copies and runs. */
const TORTURE = 'test/torture'
/** Types, lint, tidy and docs as a test. It is in neither suite, but a step of its own in `.ci/run`. */
export const REPOSITORY_TEST = 'scripts/test/repository.test.ts'

/**
 * Test files below the given paths, or all test files of the repository, sorted.
 *
 * @param root - folder of the repository
 * @param paths - files or folders, relative to the root
 */
export function findTests(root: string, paths: readonly string[]): string[] {
  const isAll = paths.length === 0 || paths.some(path => resolve(root, path) === root)
  const found = isAll ? allTests(root) : paths.flatMap(path => testsUnder(root, relative(root, resolve(root, path))))
  return [...new Set(found)].sort()
}

/** Paths that do not exist: a run with a misspelt path must fail. */
export const missingPaths = (root: string, paths: readonly string[]): string[] =>
  paths.filter(path => !existsSync(resolve(root, path)))

/** Tests with real agents are in `test/` at the root, or named `*.world.test.ts`. They need a build. */
export const usesAgents = (path: string): boolean =>
  path.startsWith(`${SCENARIOS}/`) || path.endsWith(`.world${SUFFIX}`)

function allTests(root: string): string[] {
  const packages = globSync('packages/*/*/test', { cwd: root }).sort()
  const folders = [...packages, 'scripts/test', SCENARIOS].filter(path => existsSync(join(root, path)))
  return folders.flatMap(path => testsUnder(root, path))
}

function testsUnder(root: string, path: string): string[] {
  if (!statSync(join(root, path)).isDirectory()) return [path]
  return readdirSync(join(root, path))
    .filter(name => name !== 'node_modules' && name !== 'dist')
    .map(name => `${path}/${name}`)
    .filter(inner => inner !== TORTURE)
    .filter(inner => inner.endsWith(SUFFIX) || statSync(join(root, inner)).isDirectory())
    .flatMap(inner => testsUnder(root, inner))
}
