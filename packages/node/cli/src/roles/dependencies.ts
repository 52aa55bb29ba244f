/**
 * The installed production dependencies of a role, and where each has its place in an archive.
 *
 * Packages are found as Node finds them: also above the role in a workspace, behind links, and in a store such as
 * pnpm's. They get places from which Node finds the same ones again, without the links that led to them here.
 */
import { existsSync, readFileSync, realpathSync } from 'node:fs'
import { dirname, join, posix } from 'node:path'
import { HivemindError } from '@hivemind/base'
import { errorOf } from '@hivemind/command'

/** The files that a role can start with; see `entryOf` in packages/sdk/role. */
export const ENTRIES = ['index.ts', 'index.js', 'index.mjs']

interface Manifest {
  readonly dependencies?: Readonly<Record<string, string>>
  readonly optionalDependencies?: Readonly<Record<string, string>>
  readonly peerDependencies?: Readonly<Record<string, string>>
  readonly peerDependenciesMeta?: Readonly<Record<string, { readonly optional?: boolean }>>
}

export interface PackedPackage {
  readonly directory: string
  /**
   * Its directory in the archive. A linked package stays outside of `node_modules`, because Node runs no TypeScript
   * there.
   */
  readonly at: string
  /** The link in `node_modules` that leads to that directory; null if the package is in `node_modules` itself. */
  readonly link: string | null
}

/** The agent provides these to every role, in the version that fits it. */
export const PROVIDED = new Set(['@hivemind/role', '@hivemind/base'])

export const manifestIn = (directory: string): Manifest | null => {
  const path = join(directory, 'package.json')
  if (!existsSync(path)) return null
  try {
    return JSON.parse(readFileSync(path, 'utf8')) as Manifest
  } catch (cause) {
    throw new HivemindError(errorOf('HIVE_CLI_PACK', `cannot read ${path}: ${(cause as Error).message}`))
  }
}

/** @throws {HivemindError} HIVE_CLI_PACK when a dependency is not installed */
export function productionDependencies(role: string): readonly PackedPackage[] {
  /** What is at each place below a `node_modules` of the archive. */
  const places = new Map<string, PackedPackage>()
  const open = [{ directory: role, at: '.' }]
  for (const { directory, at } of open) {
    for (const [name, isRequired] of wantedBy(manifestIn(directory) ?? {})) {
      const found = findPackage(name, directory)
      if (found === null && isRequired) throw notInstalled(name, directory, role)
      if (found === null) continue
      const known = foldersAbove(at)
        .map(folder => placeOf(folder, name))
        .find(place => places.has(place))
      if (known !== undefined && places.get(known)?.directory === found) continue
      // The topmost place serves most packages; another version goes to the package that needs it.
      const place = placeOf(known === undefined ? '.' : at, name)
      const packed = found.includes('/node_modules/')
        ? { directory: found, at: place, link: null }
        : { directory: found, at: linkedPlace(place), link: place }
      places.set(place, packed)
      open.push(packed)
    }
  }
  return [...places.values()]
}

/** `node_modules/a/node_modules/b` is `.packages/a+b`. */
const linkedPlace = (place: string): string =>
  posix.join('.packages', place.replace('node_modules/', '').replaceAll('/node_modules/', '+'))
const placeOf = (folder: string, name: string): string => posix.join(folder, 'node_modules', name)

/** Names in order, each with whether the package needs it. */
export function wantedBy({
  dependencies = {},
  optionalDependencies = {},
  peerDependencies = {},
  peerDependenciesMeta = {}
}: Manifest): ReadonlyArray<readonly [string, boolean]> {
  const peers = Object.keys(peerDependencies).filter(name => peerDependenciesMeta[name]?.optional !== true)
  const names = new Set([...Object.keys(dependencies), ...Object.keys(optionalDependencies), ...peers])
  return [...names]
    .filter(name => !PROVIDED.has(name))
    .sort()
    .map(name => [name, Object.hasOwn(dependencies, name) && !Object.hasOwn(optionalDependencies, name)])
}

/** Node's own search: `node_modules` of the directory, and of each one above it. */
function findPackage(name: string, from: string): string | null {
  for (let folder = from; ; folder = dirname(folder)) {
    const path = join(folder, 'node_modules', name)
    if (existsSync(join(path, 'package.json'))) return realpathSync(path)
    if (folder === dirname(folder)) return null
  }
}

/** A folder of the archive and those above it, the nearest first. */
function foldersAbove(at: string): readonly string[] {
  const folders = [at]
  for (let folder = at; folder !== '.'; folders.push(folder)) folder = posix.dirname(folder)
  return folders.filter(folder => posix.basename(folder) !== 'node_modules')
}

const notInstalled = (name: string, directory: string, role: string): HivemindError =>
  new HivemindError(
    errorOf('HIVE_CLI_PACK', `${directory} needs the package ${name}, which is not installed`, {
      hint: `Run npm install in ${role}, and try again.`
    })
  )
