/**
 * Which test files a change can reach, for `--changed`. Runs git; reads tests and manifests.
 *
 * A test reaches its helpers, and every package that it or a helper imports or starts, with all that those depend on.
 * The agent depends on every shipped role, but runs only those that are enabled, so a test declares these itself.
 */
import { execFileSync, spawnSync } from 'node:child_process'
import { readFileSync, statSync } from 'node:fs'
import { join, posix } from 'node:path'
import { folderOfPackage, PACKAGE_FOLDERS, WORKSPACES } from '../workspaces.ts'
import { declaredRoles, ROLE_PACKAGES } from './declared-roles.ts'

/** They decide how every test is built or run. */
const REACHES_ALL = /^(package(-lock)?\.json|tsconfig.*\.json|scripts\/(bundle\.ts|test\.ts|testing\/|setup))/
/** Files that tests find without naming each one, and those tests. */
const READERS: ReadonlyArray<readonly [changed: RegExp, tests: RegExp]> = [
  [/./, /^scripts\/test\/(repository|mutants)\.test\.ts$/],
  [/^docs\/|(^|\/)README\.md$/, /^(test\/manual|scripts\/test)\//],
  [/^(bin|packaging)\//, /^test\/(installation|upgrade)\/|\/node-reboot\./],
  [/^(examples|scripts)\//, /^scripts\/test\//],
  // The command line loads the client of a role even where that role is not enabled.
  [/^packages\/roles\/[^/]+\/src\/client\//, /^(packages\/node\/cli|test)\//],
  [/^proto\//, /^packages\/core\/wire\//]
]

/** @returns paths that differ from a commit, also new ones that git does not track yet @throws when git fails */
export function changedPaths(root: string, ref: string): string[] {
  const git = (...words: readonly string[]): string[] =>
    execFileSync('git', words, { cwd: root, encoding: 'utf8', stdio: 'pipe' })
      .split('\0')
      .filter(path => path !== '')
  if (spawnSync('git', ['rev-parse', '--verify', '--quiet', '--end-of-options', ref], { cwd: root }).status === 1)
    throw new Error(`--changed takes a commit and no path, and git knows no commit ${ref}`)
  const differing = git('diff', '--name-only', '--no-renames', '-z', '--end-of-options', ref, '--')
  return [...differing, ...git('ls-files', '--others', '--exclude-standard', '-z')]
}

const RECENT_SECONDS = 24 * 3_600

/** The day of the last commit, and what has changed in packages during the 24 hours up to it. @throws when git fails */
export function recentChanges(root: string): { readonly day: string; readonly paths: readonly string[] } {
  const log = (...words: readonly string[]): string[] =>
    execFileSync('git', ['log', ...words], { cwd: root, encoding: 'utf8', maxBuffer: Infinity })
      .trim()
      .split(/\n+/)
  const [day = '', seconds] = log('-1', '--format=%cs%n%ct')
  const since = `--max-age=${Number(seconds) - RECENT_SECONDS}`
  return { day, paths: [...new Set(log(since, '--format=', '--name-only', '--no-renames', '--', 'packages'))] }
}

export function reachedTests(root: string, tests: readonly string[], changed: readonly string[]): string[] {
  if (changed.some(path => REACHES_ALL.test(path))) return [...tests]
  const readers = READERS.filter(([paths]) => changed.some(path => paths.test(path))).map(([, reading]) => reading)
  const graph = new Graph(root)
  const units = changed.flatMap(path => [unitOf(path), ...fixtureFolderOf(path)])
  return tests.filter(test => {
    if (readers.some(reading => reading.test(test))) return true
    const reached = graph.reachedBy(test)
    return units.some(unit => reached.has(unit) || (unit.endsWith('/') && test.startsWith(unit)))
  })
}

/** What changes as a whole: the product code of a package, named by its folder, or any other single file. */
const unitOf = (path: string): string => /^packages\/[^/]+\/[^/]+(?=\/(?!test\/|README\.md$))/.exec(path)?.[0] ?? path

/** Data and scripts among tests may be read by a pattern, so they reach all tests of their package or subject. */
const fixtureFolderOf = (path: string): string[] =>
  path.endsWith('.ts') ? [] : (/^(packages\/[^/]+\/[^/]+\/test|test\/[^/]+)\//.exec(path)?.slice(0, 1) ?? [])

/** Strings that name one of our packages, or a file. */
const REFERENCE = /['`](?:@hivemind\/([\w-]+)|((?:\.\.?|packages|scripts|docs|examples|packaging)\/[\w./-]+))/g

class Graph {
  readonly #root: string
  readonly #packages: ReadonlySet<string> = new Set(PACKAGE_FOLDERS)
  readonly #edges = new Map<string, readonly string[]>()

  constructor(root: string) {
    this.#root = root
  }

  reachedBy(test: string): ReadonlySet<string> {
    const reached = new Set([test, ...declaredRoles(test, this.#read(test)).map(folderOfPackage)])
    for (const unit of reached) {
      const edges = this.#edges.get(unit) ?? (this.#packages.has(unit) ? this.#dependencies(unit) : this.#named(unit))
      this.#edges.set(unit, edges)
      for (const next of edges) reached.add(next)
    }
    return reached
  }

  #dependencies(folder: string): string[] {
    const { dependencies, devDependencies } = JSON.parse(this.#read(`${folder}/package.json`)) as {
      readonly dependencies?: object
      readonly devDependencies?: object
    }
    return Object.keys({ ...dependencies, ...devDependencies })
      .flatMap(name => /^@hivemind\/(.*)/.exec(name)?.[1] ?? [])
      .filter(name => !ROLE_PACKAGES.has(name))
      .map(folderOfPackage)
  }

  #named(file: string): string[] {
    if (!/\.[cm]?[jt]sx?$/.test(file)) return []
    const own = /^packages\/[^/]+\/[^/]+/.exec(file) ?? []
    const named = [...this.#read(file).matchAll(REFERENCE)].map(([, name, path = '']) =>
      name !== undefined
        ? (WORKSPACES.get(name)?.folder ?? name)
        : unitOf(path.startsWith('.') ? posix.join(posix.dirname(file), path) : path)
    )
    return [...own, ...named]
  }

  /** @returns an empty text for what only looks like the name of a file */
  #read(path: string): string {
    const isFile = statSync(join(this.#root, path), { throwIfNoEntry: false })?.isFile() === true
    return isFile ? readFileSync(join(this.#root, path), 'utf8') : ''
  }
}
