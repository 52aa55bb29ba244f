/**
 * Unpacks one file or folder from the tar archive of a stranger. These rules decide what reaches the disk:
 *
 * - Everything is written into a private folder beside the target, and gets its name only when the archive is complete.
 * - Nothing is replaced, not even by a later entry whose name a disk takes for the same one, as that of a Mac may.
 * - Symbolic links are made last, so nothing is written through one.
 *
 * Writes are synchronous, so the archive is read no faster than the disk takes it.
 */
import {
  closeSync,
  futimesSync,
  linkSync,
  lstatSync,
  mkdirSync,
  mkdtempSync,
  openSync,
  renameSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync
} from 'node:fs'
import { dirname, join } from 'node:path'
import { HivemindError } from '@hivemind/base'
import {
  type ContentWriter,
  FILE_TYPES,
  LEFT_OUT,
  PERMISSIONS,
  pathBelow,
  readArchive,
  staysInside
} from '@hivemind/system/copy'
import type { EntryData } from 'tar'
import { errorOf } from '../errors.ts'
import { usageError } from '../options.ts'

export interface UnpackOptions {
  /** The name of the file or folder in the archive. An entry that is not below it is an error. */
  readonly root: string
  /** Its path on this machine, where nothing may exist yet. */
  readonly target: string
  /** Is called once for each entry, with its path below the root. False drops the entry. */
  readonly select?: (path: string) => boolean
}

export interface Unpacked {
  files: number
  bytes: number
  /** The entries that are not safe or not possible here, by their paths below the root. */
  readonly leftOut: Array<{ readonly path: string; readonly why: string }>
}

const NAME_PROBLEMS: Readonly<Record<string, string>> = {
  EEXIST: 'its name collides with another file on this file system',
  ENOTDIR: 'the name of its folder collides with a file on this file system',
  ENAMETOOLONG: 'its name is too long for this disk'
}

/** @throws {HivemindError} unless the folder of a target exists, and has nothing of that name */
export function expectFreeTarget(target: string): void {
  if (!isFolder(dirname(target)))
    throw usageError(`${dirname(target)} is no folder`, 'Create it, or specify an existing folder.')
  if (lstatSync(target, { throwIfNoEntry: false }) === undefined) return
  const hint = 'Move it away, or specify another folder.'
  throw new HivemindError(errorOf('HIVE_CLI_TAKEN', `${target} exists already`, { hint }))
}

function isFolder(path: string): boolean {
  try {
    return statSync(path).isDirectory()
  } catch {
    return false
  }
}

/** @throws {HivemindError} and leaves nothing behind, also if `archive` throws after its last byte */
export async function unpackArchive(archive: AsyncIterable<Buffer>, options: UnpackOptions): Promise<Unpacked> {
  const { target } = options
  let work: string | undefined
  try {
    expectFreeTarget(target)
    work = mkdtempSync(join(dirname(target), '.hivemind-partial-'))
    const content = join(work, 'content')
    const unpacked = await new Unpacker(content, options).read(archive)
    const found = lstatSync(content, { throwIfNoEntry: false })
    if (found === undefined) throw new Error(unpacked.leftOut[0]?.why ?? 'the archive is empty')
    // A rename would replace what has appeared meanwhile, so the name is first taken in a way that fails then.
    if (found.isDirectory()) mkdirSync(target)
    else closeSync(openSync(target, 'wx'))
    renameSync(content, target)
    return unpacked
  } catch (error) {
    if (error instanceof HivemindError) throw error
    throw new HivemindError(errorOf('HIVE_CLI_UNPACK', `${target} was not written: ${(error as Error).message}`))
  } finally {
    if (work !== undefined) rmSync(work, { recursive: true, force: true })
  }
}

class Unpacker {
  readonly #content: string
  readonly #options: UnpackOptions
  readonly #result: Unpacked = { files: 0, bytes: 0, leftOut: [] }
  readonly #links: Array<{ readonly path: string; readonly destination: string }> = []
  #openFile: number | undefined

  constructor(content: string, options: UnpackOptions) {
    this.#content = content
    this.#options = options
  }

  async read(archive: AsyncIterable<Buffer>): Promise<Unpacked> {
    try {
      await readArchive(archive, this.#options.root, (path, entry, isMisread) => {
        if (this.#options.select?.(path) === false) return undefined
        if (isMisread) this.#leaveOut(path, LEFT_OUT.misread)
        else this.#write(path, entry)
        return this.#openFile === undefined ? undefined : this.#writerOf(this.#openFile, entry)
      })
    } finally {
      this.#closeFile()
    }
    for (const { path, destination } of this.#links) this.#create(path, place => symlinkSync(destination, place))
    return this.#result
  }

  #write(path: string, entry: EntryData): void {
    const { type, mode = 0o600, linkpath: destination = '' } = entry
    if (FILE_TYPES.includes(type))
      this.#create(path, place => {
        this.#openFile = openSync(place, 'wx', mode & PERMISSIONS)
      })
    else if (type === 'Directory')
      this.#create(path, place => mkdirSync(place, { recursive: true, mode: (mode & PERMISSIONS) | 0o700 }))
    else if (type === 'Link')
      this.#create(path, place => linkSync(join(this.#content, pathBelow(this.#options.root, destination)), place))
    else if (type !== 'SymbolicLink') this.#leaveOut(path, LEFT_OUT.special)
    else if (!staysInside(path, destination)) this.#leaveOut(path, LEFT_OUT.link(destination))
    // The folder of the link is made now, so that no other link can take its place.
    else this.#create(path, () => this.#links.push({ path, destination }))
  }

  #create(path: string, make: (place: string) => unknown): void {
    const place = join(this.#content, path)
    try {
      mkdirSync(dirname(place), { recursive: true })
      make(place)
    } catch (error) {
      const why = NAME_PROBLEMS[(error as NodeJS.ErrnoException).code ?? '']
      if (why === undefined) throw error
      this.#leaveOut(path, why)
    }
  }

  #writerOf(file: number, { size, mtime }: EntryData): ContentWriter {
    return {
      write: bytes => writeFileSync(file, bytes),
      end: () => {
        if (mtime !== undefined) futimesSync(file, mtime, mtime)
        this.#closeFile()
        this.#result.files++
        this.#result.bytes += size
      }
    }
  }

  #closeFile(): void {
    const file = this.#openFile
    this.#openFile = undefined
    if (file !== undefined) closeSync(file)
  }

  #leaveOut(path: string, why: string): void {
    this.#result.leftOut.push({ path, why })
  }
}
