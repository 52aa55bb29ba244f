/**
 * Reads the tarball of a role, as `npm pack`, GNU tar or the tar of macOS makes it. It may come from anywhere, so it is
 * read into memory within the limits of a role's code, and none of its paths or links is ever opened on this machine.
 */
import { once } from 'node:events'
import { createReadStream } from 'node:fs'
import { posix } from 'node:path'
import { formatSize, LIMITS } from '@hivemind/base'
import { Parser, type ReadEntry } from 'tar'
import type { ArchiveEntry } from '../archive.ts'

export interface TarballEntry extends ArchiveEntry {
  readonly file: Buffer | null
}

/** macOS keeps the extended attributes of NAME in a file `._NAME`, also beside the top folder. */
const APPLE_DOUBLE = /(^|\/)\._[^/]*$/
/** Folders and the files of macOS are entries too. */
const ENTRIES_MAX = 4 * LIMITS.codeFilesMax
const PATH_MAX = 1_024
/** As many as Linux follows. */
const LINKS_MAX = 40

/**
 * The files and symbolic links of a tarball, without the folder that contains them all.
 *
 * @throws {Error} if it is damaged or too large, or has a path that leads out of it, a device or a pipe
 */
export async function readTarball(path: string): Promise<readonly TarballEntry[]> {
  const contents = new Contents()
  const source = createReadStream(path)
  const parser: Parser = new Parser({
    strict: true,
    onReadEntry(entry) {
      try {
        contents.add(entry)
      } catch (error) {
        parser.abort(error as Error)
      }
    }
  })
  try {
    parser.on('ignoredEntry', ({ path, type }) => parser.abort(new Error(`${path} has the unknown type ${type}`)))
    parser.on('error', () => source.destroy()) // A damaged file can cause several errors. The first one counts.
    source.on('error', error => parser.abort(error)).pipe(parser)
    await once(parser, 'end')
  } finally {
    source.destroy()
  }
  const entries = [...contents.entries.values()]
  const misplaced = [...foldersIn(entries)].find(folder => contents.entries.has(folder))
  if (misplaced !== undefined) throw new Error(`it contains entries below ${misplaced}, which is not a folder`)
  const top = `${entries[0]?.path.split('/')[0]}/`
  return entries.every(({ path }) => path.startsWith(top))
    ? entries.map(entry => ({ ...entry, path: entry.path.slice(top.length) }))
    : entries
}

class Contents {
  /** Of two entries with one path, the later one counts, as with tar. */
  readonly entries = new Map<string, TarballEntry>()
  #count = 0
  #bytes = 0

  add(entry: ReadEntry): void {
    const { type, size, mode = 0, linkpath = '' } = entry
    const path = checkedPath(entry.path)
    const original = type === 'Link' ? this.entries.get(checkedPath(linkpath)) : undefined
    this.#reserve(size + linkpath.length + (original?.file?.length ?? 0))
    if (type === 'Directory' || APPLE_DOUBLE.test(path)) return void entry.resume()
    if (original !== undefined) this.entries.set(path, { ...original, path })
    else if (type === 'SymbolicLink') this.entries.set(path, { path, file: null, isProgram: false, target: linkpath })
    else if (type === 'File' || type === 'OldFile') {
      const file = Buffer.alloc(size)
      let filled = 0
      entry.on('data', part => {
        filled += part.copy(file, filled)
      })
      this.entries.set(path, { path, file, isProgram: (mode & 0o100) !== 0 })
    } else throw new Error(`${path} is neither a file, a folder nor a link to one`)
    entry.resume()
  }

  #reserve(bytes: number): void {
    this.#bytes += bytes
    if (this.#bytes > LIMITS.codeBytesMax) throw new Error(`it unpacks to more than ${formatSize(LIMITS.codeBytesMax)}`)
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
