/**
 * Packs the directory of a role with its production dependencies. The same files give the same archive.
 *
 * Loaded when a role is enabled from a directory, since it needs libraries.
 */
import { hash } from 'node:crypto'
import { existsSync, realpathSync, statSync } from 'node:fs'
import { join, posix } from 'node:path'
import { formatSize, HivemindError, LIMITS } from '@hivemind/base'
import { errorOf } from '@hivemind/command'
import { type ArchiveEntry, writeArchive } from '../archive.ts'
import { type PackedPackage, productionDependencies } from './dependencies.ts'
import { selectFiles, selectInstalled } from './file-selection.ts'

export interface PackedRole {
  readonly sha256: string
  readonly archive: Buffer
  /** What a user should know: files that were left out, and code that does not run on every node. */
  readonly notes: readonly string[]
}

interface FoundFile extends ArchiveEntry { readonly bytes: number }

/** The files that a role can start with; see `entryOf` in packages/sdk/role. */
const ENTRIES = ['index.ts', 'index.js', 'index.mjs']
const FOLDERS_NAMED = 5

/** @throws {HivemindError} HIVE_CLI_PACK: a dependency or the main file is missing, or there is too much */
export async function packRole (path: string): Promise<PackedRole> {
  const directory = realpathSync(path)
  const own = await selectFiles(directory)
  checkEntry(directory, own.files)
  const packages = productionDependencies(directory)
  const files = own.files.map(file => fileIn(directory, '.', file))
  for (const one of packages) files.push(...await filesOf(one))
  const total = files.reduce((sum, { bytes }) => sum + bytes, 0)
  if (files.length > LIMITS.codeFilesMax || total > LIMITS.codeBytesMax)
    throw tooLarge(files, `has ${files.length} files with ${formatSize(total)}, at most ${LIMITS.codeFilesMax} files ` +
      `with ${formatSize(LIMITS.codeBytesMax)} are allowed`)
  const links = packages.flatMap(({ at, link }) => link === null ? [] : [linkTo(at, link)])
  const archive = await writeArchive([...files, ...links], LIMITS.codeArchiveBytesMax)
  if (archive === null)
    throw tooLarge(files, `has more than ${formatSize(LIMITS.codeArchiveBytesMax)} when it is packed`)
  return { sha256: hash('sha256', archive, 'hex'), archive, notes: notesOn(own.leftOut, files) }
}

function checkEntry (directory: string, files: readonly string[]): void {
  if (ENTRIES.some(name => files.includes(name))) return
  const found = ENTRIES.find(name => existsSync(join(directory, name)))
  throw new HivemindError(found === undefined
    ? errorOf('HIVE_CLI_PACK', `${directory} has none of ${ENTRIES.join(', ')}`)
    : errorOf('HIVE_CLI_PACK', `${join(directory, found)} would be left out of the package`, {
        hint: 'Add it to "files" in package.json, or remove it from .npmignore. It must not be a link.'
      }))
}

async function filesOf ({ directory, at, link }: PackedPackage): Promise<readonly FoundFile[]> {
  const files = link === null ? selectInstalled(directory) : (await selectFiles(directory)).files
  return files.map(file => fileIn(directory, at, file))
}

function fileIn (directory: string, at: string, name: string): FoundFile {
  const file = join(directory, name)
  const { size: bytes, mode } = statSync(file)
  return { path: posix.join(at, name), file, isProgram: (mode & 0o100) !== 0, bytes }
}

const linkTo = (at: string, link: string): ArchiveEntry =>
  ({ path: link, file: null, isProgram: false, target: posix.relative(posix.dirname(link), at) })

function notesOn (leftOut: readonly string[], files: readonly FoundFile[]): readonly string[] {
  // A package that comes with code for several kinds of systems keeps it in `prebuilds`.
  const native = files.filter(({ path }) => path.endsWith('.node') && !path.includes('/prebuilds/'))
  const packages = new Set(native.map(({ path }) => /.*node_modules\/((?:@[^/]+\/)?[^/]+)/.exec(path)?.[1] ?? path))
  return [
    ...leftOut.length === 0 ? [] : [`left out: ${listOf(leftOut)}`],
    ...packages.size === 0 ? [] : [
      `native code that only runs on ${process.platform}-${process.arch}: ${listOf([...packages])}`
    ]
  ]
}

const listOf = (names: readonly string[]): string =>
  `${names.slice(0, FOLDERS_NAMED).join(', ')}${names.length > FOLDERS_NAMED ? ` and ${names.length - FOLDERS_NAMED} more` : ''}`

function tooLarge (files: readonly FoundFile[], found: string): HivemindError {
  const folders = new Map<string, number>()
  for (const { path, bytes } of files) {
    const [folder = ''] = /^(?:.*node_modules\/(?:@[^/]+\/)?)?[^/]+/.exec(path) ?? []
    folders.set(folder, (folders.get(folder) ?? 0) + bytes)
  }
  const largest = [...folders].sort(([, one], [, other]) => other - one).slice(0, FOLDERS_NAMED)
  return new HivemindError(errorOf('HIVE_CLI_PACK',
    `the role ${found}; the largest are ${largest.map(([name, bytes]) => `${name} (${formatSize(bytes)})`).join(', ')}`, {
      hint: 'Leave out what the role does not need, with "files" in package.json or .npmignore; or use --in-place.'
    }))
}
