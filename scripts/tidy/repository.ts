/**
 * Reads the repository for tidy: all files that git tracks or would add, and every package.json.
 *
 * Runs git; reads files.
 */
import { execFileSync } from 'node:child_process'
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { type Manifest, type Source, source } from './source.ts'

export interface Repository {
  /** All files, including those without a rule. */
  readonly paths: readonly string[]
  readonly sources: readonly Source[]
  readonly manifests: readonly Manifest[]
  /** Files that are started by npm scripts or by a browser, type declarations, and all examples and benchmarks. */
  readonly started: readonly string[]
}

const TEXT = /\.(ts|tsx|js|cjs|mjs|json|md|txt|proto|yml|yaml|css|html)$|^\.ci\/run$/
const CONSOLE_ENTRY = 'packages/node/ui/src/main.tsx'
const WRITTEN_BY_PROGRAMS = /^package-lock\.json$|^packages\/[^/]+\/[^/]+\/src\/generated\//

export function readRepository(root: string): Repository {
  const words = ['ls-files', '--cached', '--others', '--exclude-standard', '-z']
  const listed = execFileSync('git', words, { cwd: root, encoding: 'utf8' })
  const paths = listed.split('\0').filter(path => path !== '' && existsSync(join(root, path)))
  const sources = paths
    .filter(path => TEXT.test(path) && !WRITTEN_BY_PROGRAMS.test(path))
    .map(path => source(path, readFileSync(join(root, path), 'utf8')))
  const manifests = sources
    .filter(({ path }) => /^(packages\/[^/]+\/[^/]+\/)?package\.json$/.test(path))
    .map(({ path, text }) => manifest(path, JSON.parse(text)))
  return { paths, sources, manifests, started: started(paths, readFileSync(join(root, 'package.json'), 'utf8')) }
}

interface PackageJson {
  readonly name?: string
  readonly dependencies?: Readonly<Record<string, string>>
  readonly devDependencies?: Readonly<Record<string, string>>
  readonly exports?: unknown
  readonly bin?: unknown
}

export function manifest(path: string, json: PackageJson): Manifest {
  const folder = path.split('/').slice(0, -1).join('/')
  return {
    name: json.name ?? folder,
    folder,
    dependencies: Object.keys(json.dependencies ?? {}),
    devDependencies: Object.keys(json.devDependencies ?? {}),
    entries: strings([json.exports, json.bin]).map(entry => `${folder}/${entry.replace(/^\.\//, '')}`)
  }
}

/** All strings in a nested object, such as the paths in `exports` and `bin`. */
function strings(value: unknown): string[] {
  if (typeof value === 'string') return [value]
  return typeof value === 'object' && value !== null ? Object.values(value).flatMap(strings) : []
}

function started(paths: readonly string[], packageJson: string): string[] {
  const scripts = [...packageJson.matchAll(/[\w./-]+\.[cm]?[jt]s\b/g)].map(([path]) => path)
  const programs = paths.filter(path =>
    /^(examples\/(programs|providers|roles)|bench\/(?!measure\/)[^/]+)\/[^/]+\.ts$/.test(path)
  )
  const declarations = paths.filter(path => path.endsWith('.d.ts'))
  return [...scripts, CONSOLE_ENTRY, ...programs, ...declarations]
}
