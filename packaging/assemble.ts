/** Fills a folder with the programs of hivemind and all they need. */
import { cpSync, existsSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { basename, dirname, join, relative } from 'node:path'
import { folderOfPackage } from '../scripts/workspaces.ts'
import { readManifest, withDependencies } from './dependencies.ts'
import { licensesOf } from './licenses.ts'

export const ROOT = join(import.meta.dirname, '..')
const MODULES = join(ROOT, 'node_modules')

/** Our packages that contain their dependencies, except for these libraries: native code, and colours for terminals. */
const BUNDLED = ['cli', 'agent', 'db', 'ui']
const BESIDE_BUNDLES = ['classic-level', 'pino-pretty']
const SCOPE = '@hivemind'
/** Only the clients of roles import these, and the bundle of the command line contains the clients. */
const FOR_CLIENTS = ['api', 'catalogue', 'command', 'compose'].map(name => `${SCOPE}/${name}`)

/** Programs and types; no maps, since the sources are not in the package. */
const isShipped = (path: string): boolean => !/\.map$|\.tsbuildinfo$/.test(path)

/** Not the sources of native code, tests, or builds for systems that hivemind does not run on. */
const isNeeded = (path: string): boolean =>
  !/\/(classic-level\/(deps|prebuilds\/(android|darwin|win32)[^/]*)|koffi\/(vendor|doc|lib\/native))$/.test(path) &&
  !/\/(tests?|fixtures?|\.[^/]+)$|\.(cc|hh|h)$/.test(path.slice(MODULES.length))

/** Copy a package of this repository: its bundle, and its compiled files unless the bundle has all of them. */
export function copyPackage(name: string, to: string): void {
  const from = join(ROOT, folderOfPackage(name))
  const folders = ['bin', 'lua', 'bundle', ...(BUNDLED.includes(name) ? [] : ['dist'])]
  for (const folder of folders.filter(folder => existsSync(join(from, folder))))
    cpSync(join(from, folder), join(to, folder), { recursive: true, filter: isShipped })
  cpSync(join(from, 'package.json'), join(to, 'package.json'))
}

const isOurs = (folder: string): boolean => basename(dirname(folder)) === SCOPE

/** Roles run from files of their own. @returns folders of the shipped ones, and of all packages that they need */
export const roleFolders = (modules: string): string[] =>
  withDependencies(
    modules,
    readdirSync(join(modules, SCOPE))
      .filter(name => name.startsWith('role-'))
      .map(name => `${SCOPE}/${name}`),
    FOR_CLIENTS
  )

export function assemble(folder: string): void {
  rmSync(folder, { recursive: true, force: true })
  const bundled = BUNDLED.map(name => `${SCOPE}/${name}`)
  const beside = [...roleFolders(MODULES), ...withDependencies(MODULES, BESIDE_BUNDLES)]
  for (const from of new Set([...bundled.map(name => join(MODULES, name)), ...beside])) {
    const to = join(folder, relative(ROOT, from))
    if (isOurs(from)) copyPackage(basename(from), to)
    else cpSync(from, to, { recursive: true, filter: path => isShipped(path) && isNeeded(path) })
  }
  cpSync(join(import.meta.dirname, 'monitoring'), join(folder, 'monitoring'), { recursive: true })
  const inConsole = Object.keys(readManifest(join(ROOT, 'packages', 'node', 'ui')).devDependencies ?? {})
  const all = new Set([...withDependencies(MODULES, [...bundled, ...inConsole]), ...beside])
  // The package with the native code for one platform has the license of its library.
  const libraries = [...all].filter(from => !isOurs(from) && readManifest(from).os === undefined)
  writeFileSync(join(folder, 'LICENSES'), licensesOf(libraries))
}
