/**
 * Reads the tarball of a role, as `npm pack`, GNU tar or the tar of macOS makes it. It may come from anywhere, so it is
 * read into memory within the limits of a role's code, and none of its paths or links is ever opened on this machine.
 */
import { open } from 'node:fs/promises'
import { posix } from 'node:path'
import { pipeline } from 'node:stream'
import { createGunzip, createZstdDecompress } from 'node:zlib'
import { formatSize, LIMITS } from '@hivemind/base'
import { archiveParts, BLOCK_BYTES } from '@hivemind/system/copy'
import type { EntryData } from 'tar'
import type { ArchiveEntry } from '../archive.ts'

export interface TarballEntry extends ArchiveEntry {
  readonly file: Buffer | null
}

/** macOS keeps the extended attributes of NAME in a file `._NAME`, also beside the top folder. */
const APPLE_DOUBLE = /(^|\/)\._[^/]*$/
/** Folders and the files of macOS are entries too. */
const ENTRIES_MAX = 4 * LIMITS.codeFilesMax
const PATH_MAX = 1_024
/** The contents, and for each entry its headers and padding. */
const UNPACKED_BYTES_MAX = LIMITS.codeBytesMax + ENTRIES_MAX * 8 * BLOCK_BYTES
/** By the first bytes of a file. */
const DECOMPRESSORS = [
  ['1f8b', createGunzip],
  ['28b52ffd', createZstdDecompress]
] as const
/** As many as Linux follows. */
const LINKS_MAX = 40

/**
 * The files and symbolic links of a tarball, without the folder that contains them all.
 *
 * @throws {Error} if it is damaged or too large, or has a path that leads out of it, a device or a pipe
 */
export async function readTarball(path: string): Promise<readonly TarballEntry[]> {
  const contents = new Contents()
  let isComplete = false
  for await (const part of archiveParts(unpackedChunks(path))) {
    if (part.type === 'entry') contents.add(part.entry)
    else if (part.type === 'content') contents.fill(part.bytes)
    isComplete = part.type === 'end'
  }
  if (!isComplete) throw new Error('it is not a complete tar archive')
  const entries = [...contents.entries.values()]
  const misplaced = [...foldersIn(entries)].find(folder => contents.entries.has(folder))
  if (misplaced !== undefined) throw new Error(`it contains entries below ${misplaced}, which is not a folder`)
  const top = `${entries[0]?.path.split('/')[0]}/`
  return entries.every(({ path }) => path.startsWith(top))
    ? entries.map(entry => ({ ...entry, path: entry.path.slice(top.length) }))
    : entries
}

const tooLarge = (): Error => new Error(`it unpacks to more than ${formatSize(LIMITS.codeBytesMax)}`)

/** `entries` of the package `tar` also decompresses, but it skips an entry of an unknown type without a warning. */
async function* unpackedChunks(path: string): AsyncGenerator<Buffer> {
  await using file = await open(path)
  const { buffer: head } = await file.read({ buffer: Buffer.alloc(4), position: 0 })
  const [, decompress] = DECOMPRESSORS.find(([magic]) => head.toHex().startsWith(magic)) ?? []
  const source = file.createReadStream()
  let bytes = 0
  // The callback can be empty, because reading the last stream throws the errors of both.
  for await (const chunk of decompress === undefined ? source : pipeline(source, decompress(), () => {})) {
    bytes += chunk.length
    if (bytes > UNPACKED_BYTES_MAX) throw tooLarge()
    yield chunk
  }
}

class Contents {
  /** Of two entries with one path, the later one counts, as with tar. */
  readonly entries = new Map<string, TarballEntry>()
  #count = 0
  #bytes = 0
  /** What the present entry has not filled of its file yet. */
  #unfilled = Buffer.alloc(0)

  add(entry: EntryData): void {
    const { type, size, mode = 0, linkpath = '' } = entry
    const path = checkedPath(entry.path)
    if (entry.ignore || type === 'SparseFile') throw new Error(`${path} has the unknown type ${type}`)
    const original = type === 'Link' ? this.entries.get(checkedPath(linkpath)) : undefined
    this.#reserve(size + linkpath.length + (original?.file?.length ?? 0))
    if (type === 'Directory' || APPLE_DOUBLE.test(path)) return
    if (original !== undefined) this.entries.set(path, { ...original, path })
    else if (type === 'SymbolicLink') this.entries.set(path, { path, file: null, isProgram: false, target: linkpath })
    else if (type === 'File' || type === 'OldFile') {
      this.#unfilled = Buffer.alloc(size)
      this.entries.set(path, { path, file: this.#unfilled, isProgram: (mode & 0o100) !== 0 })
    } else throw new Error(`${path} is neither a file, a folder nor a link to one`)
  }

  fill(bytes: Buffer): void {
    this.#unfilled = this.#unfilled.subarray(bytes.copy(this.#unfilled))
  }

  #reserve(bytes: number): void {
    this.#bytes += bytes
    if (this.#bytes > LIMITS.codeBytesMax) throw tooLarge()
    if (++this.#count > ENTRIES_MAX) throw new Error(`it contains more than ${ENTRIES_MAX} entries`)
  }
}

function checkedPath(path: string): string {
  if (path.length > PATH_MAX) throw new Error(`it contains a path longer than ${PATH_MAX} characters`)
  if (posix.isAbsolute(path) || path.split('/').includes('..')) throw new Error(`${path} leads out of it`)
  return posix.normalize(path)
}

/** The folders that have entries, since a tarball need not list them. */
function foldersIn(entries: readonly TarballEntry[]): ReadonlySet<string> {
  const folders = new Set(['.'])
  for (const { path } of entries) {
    for (let folder = posix.dirname(path); !folders.has(folder); folder = posix.dirname(folder)) folders.add(folder)
    if (folders.size > ENTRIES_MAX) throw new Error(`it contains more than ${ENTRIES_MAX} folders`)
  }
  return folders
}

/** @returns `realpath` for the entries of a tarball, with null for what is missing or outside */
export function realpathIn(entries: readonly TarballEntry[]): (path: string) => string | null {
  const targets = new Map(entries.map(({ path, target }) => [path, target]))
  const folders = foldersIn(entries)
  return path => {
    let at = '.'
    let links = 0
    let names = path.split('/')
    for (let name = names.shift(); name !== undefined; name = names.shift()) {
      const next = posix.join(at, name)
      const target = targets.get(next)
      if (!targets.has(next) && !folders.has(next)) return null
      if (target === undefined) at = next
      else if (posix.isAbsolute(target) || target.length > PATH_MAX || ++links > LINKS_MAX) return null
      else names = [...target.split('/'), ...names]
    }
    return at
  }
}
