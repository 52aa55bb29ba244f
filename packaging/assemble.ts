/** Fills a folder with the programs of hivemind and all they need. */
import { cpSync, existsSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { thirdPartyLicenses } from './licenses.ts'

export const ROOT = join(import.meta.dirname, '..')
const MODULES = join(ROOT, 'node_modules')

/** Our packages that contain their dependencies, except for these libraries: native code, and colours for terminals. */
const BUNDLED = ['cli', 'agent', 'db']
const BESIDE_BUNDLES = ['classic-level', 'pino-pretty']
const SCOPE = '@hivemind/'

export interface Manifest {
  readonly name: string
  readonly version: string
  readonly description?: string
  readonly license?: string
  readonly bin?: Readonly<Record<string, string>>
  readonly files?: readonly string[]
  readonly dependencies?: Readonly<Record<string, string>>
  readonly optionalDependencies?: Readonly<Record<string, string>>
}

export const readManifest = (folder: string): Manifest =>
  JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8')) as Manifest

/** Programs and types; no maps, since the sources are not in the package. */
const isShipped = (path: string): boolean => !/\.map$|\.tsbuildinfo$/.test(path)

/** Not the sources of native code, tests, or builds for systems that hivemind does not run on. */
const isNeeded = (path: string): boolean =>
  !/\/(classic-level\/(deps|prebuilds\/(android|darwin|win32)[^/]*)|koffi\/(vendor|doc|lib\/native))$/.test(path) &&
  !/\/(tests?|fixtures?|\.[^/]+)$|\.(cc|hh|h)$/.test(path.slice(MODULES.length))

/** Copy a package of this repository: its bundle if it has one, or its compiled files. */
export function copyPackage (name: string, to: string): void {
  const from = join(ROOT, 'packages', name)
  const folders = ['bin', 'lua', existsSync(join(from, 'bundle')) ? 'bundle' : 'dist']
  for (const folder of folders.filter(folder => existsSync(join(from, folder))))
    cpSync(join(from, folder), join(to, folder), { recursive: true, filter: isShipped })
  cpSync(join(from, 'package.json'), join(to, 'package.json'))
}

/** Copy libraries and their dependencies, as far as they are installed: native code only exists for this platform. */
function copyLibraries (names: readonly string[], to: string, copied = new Set<string>()): void {
  for (const name of names) {
    const from = join(MODULES, name)
    if (copied.has(name) || !existsSync(from)) continue
    copied.add(name)
    cpSync(from, join(to, name), { recursive: true, filter: path => isShipped(path) && isNeeded(path) })
    const { dependencies = {}, optionalDependencies = {} } = readManifest(from)
    copyLibraries([...Object.keys(dependencies), ...Object.keys(optionalDependencies)], to, copied)
  }
}

/** Roles run from files of their own. @returns the shipped ones, our packages that they need, and their libraries */
function rolesWithDependencies (): { readonly ours: readonly string[], readonly libraries: readonly string[] } {
  const ours = new Set(readdirSync(join(ROOT, 'packages')).filter(name => name.startsWith('role-')))
  const libraries: string[] = []
  for (const name of ours) {
    for (const dependency of Object.keys(readManifest(join(ROOT, 'packages', name)).dependencies ?? {})) {
      if (dependency.startsWith(SCOPE)) ours.add(dependency.slice(SCOPE.length))
      else libraries.push(dependency)
    }
  }
  return { ours: [...ours], libraries }
}

export function assemble (folder: string): void {
  rmSync(folder, { recursive: true, force: true })
  const modules = join(folder, 'node_modules')
  const { ours, libraries } = rolesWithDependencies()
  for (const name of [...BUNDLED, ...ours]) copyPackage(name, join(modules, SCOPE, name))
  copyLibraries([...BESIDE_BUNDLES, ...libraries], modules)
  writeFileSync(join(folder, 'LICENSES'), thirdPartyLicenses(ROOT, [...BUNDLED, ...ours]))
}
