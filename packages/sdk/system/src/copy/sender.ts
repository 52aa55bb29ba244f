/**
 * Makes a tar archive of one file or folder, as fast as it is read. The packer of the package `tar` opens files by
 * their paths, which is not safe in a container, so only its headers are used.
 */
import { type BigIntStats, closeSync, fstatSync, lstatSync, openSync, readlinkSync, readSync } from 'node:fs'
import { join } from 'node:path'
import { Header, type HeaderData, Pax } from 'tar'
import { BLOCK_BYTES } from './archive-parts.ts'
import { FOLDER_PERMISSIONS, PERMISSIONS } from './archive-reader.ts'
import { type AttributeReader, type Attributes, modeWithoutAcl } from './attributes.ts'
import { atEntry, atPath, type FileTree, namesOf, naming, statusOf } from './file-tree.ts'
import { escapePath, pathFrom } from './names.ts'
import { findSource, ROOT } from './path-rules.ts'
import { commentOf, type Remarks } from './remarks.ts'

const CHUNK_BYTES = 262_144
const SPECIAL_BITS = [
  [0o4000, 'setuid bit'],
  [0o2000, 'setgid bit'],
  [0o1000, 'sticky bit']
] as const
const NO_ATTRIBUTES: Attributes = { names: [] }

type Chunks = Generator<Buffer, void, void>

export interface SendOptions {
  /** With it, the permissions in the archive give nobody more than an ACL did. */
  readonly readAttributes?: AttributeReader | undefined
  /** Whether the archive has hard links, any names, and remarks. The receiver must expect that. */
  readonly exact?: boolean | undefined
}

/** @throws at once if there is no such source */
export function sendFiles(tree: FileTree, path: string, followsLink: boolean, options: SendOptions = {}): Chunks {
  return new Sender(tree, options).archiveOf(naming(path, () => findSource(tree, path, followsLink)))
}

/** A folder without files is more likely a wrong path, or a disk that is not mounted, than the wanted result. */
export function expectFilledFolder(tree: FileTree, path: string, followsLink: boolean): void {
  const holdsFile = (inner: string): boolean => {
    const found = statusOf(tree, inner)
    if (found?.isDirectory() !== true) return found !== undefined && (found.isFile() || found.isSymbolicLink())
    return namesOf(tree, inner).some(name => holdsFile(join(inner, name)))
  }
  naming(path, () => {
    const source = findSource(tree, path, followsLink)
    if (statusOf(tree, source)?.isDirectory() !== true) throw new Error('--delete needs a folder')
    if (!holdsFile(source)) throw new Error('it has no files, so --delete would delete everything')
  })
}

class Sender {
  readonly #tree: FileTree
  readonly #options: SendOptions
  /** The files with several names: the first one in the archive, and how many others may follow. */
  readonly #linked = new Map<string, { readonly path: string; left: bigint }>()

  constructor(tree: FileTree, options: SendOptions) {
    this.#tree = tree
    this.#options = options
  }

  *archiveOf(source: string): Chunks {
    yield* this.#entriesOf(source, ROOT)
    yield Buffer.alloc(2 * BLOCK_BYTES)
  }

  /** @param path - the name of the source in the archive */
  *#entriesOf(source: string, path: string): Chunks {
    const { exact } = this.#options
    if (!exact && path.toWellFormed().includes('\uFFFD')) return yield this.#placeholderOf(path)
    try {
      const found = naming(source, () => atEntry(this.#tree, source, place => lstatSync(place, { bigint: true })))
      if (found.isFile()) yield* this.#fileOf(source, path)
      else if (found.isDirectory()) yield* this.#folderOf(source, path, found)
      else if (found.isSymbolicLink()) {
        const target = naming(source, () => atEntry(this.#tree, source, place => readlinkSync(place, 'latin1')))
        // The receiver makes no hard link to a symbolic link, since some systems would follow it.
        const lost = { names: this.#earlierNameOf(found, path) === undefined ? [] : ['hard link'] }
        yield this.#headerOf({ path, type: 'SymbolicLink', linkpath: pathFrom(target) }, found, lost)
      } else yield this.#placeholderOf(path)
    } catch (error) {
      const { code } = error as NodeJS.ErrnoException
      if (code === 'ENOTSUP') yield this.#placeholderOf(path)
      else if (code !== 'ENOENT') throw error
      // A running program may delete files after their folder was listed. So may a mistake, such as an unmount.
      else if (exact) yield this.#placeholderOf(path, { isGone: true })
    }
  }

  *#folderOf(source: string, path: string, found: BigIntStats): Chunks {
    const names = naming(source, () => namesOf(this.#tree, source)).sort()
    const attributes = naming(source, () => atPath(this.#tree, source, place => this.#attributesAt(place)))
    yield this.#headerOf({ path, type: 'Directory' }, found, attributes)
    for (const name of names) yield* this.#entriesOf(join(source, name), `${path}/${name}`)
  }

  *#fileOf(source: string, path: string): Chunks {
    const [attributes, file] = naming(source, () =>
      atPath(this.#tree, source, place => [this.#attributesAt(place), openSync(place, 'r')] as const)
    )
    try {
      const found = fstatSync(file, { bigint: true })
      const linkpath = this.#earlierNameOf(found, path)
      if (linkpath !== undefined) return yield this.#headerOf({ path, type: 'Link', linkpath }, found, attributes)
      yield this.#headerOf({ path, type: 'File', size: Number(found.size) }, found, attributes)
      yield* contentOf(file, Number(found.size))
    } catch (error) {
      // This error has no code, since a file whose header is sent can no longer be skipped.
      throw new Error(`${source} could not be read completely: ${(error as Error).message}`)
    } finally {
      closeSync(file)
    }
  }

  #attributesAt(place: string | Buffer): Attributes {
    return this.#options.readAttributes?.(place) ?? NO_ATTRIBUTES
  }

  /** The time is part of the key, because a new file may get the inode of one that was deleted meanwhile. */
  #earlierNameOf({ dev, ino, mtimeNs, nlink }: BigIntStats, path: string): string | undefined {
    if (!this.#options.exact || nlink < 2n) return undefined
    const key = `${dev} ${ino} ${mtimeNs}`
    const first = this.#linked.get(key)
    if (first === undefined) this.#linked.set(key, { path, left: nlink - 1n })
    else if (--first.left === 0n) this.#linked.delete(key)
    return first?.path
  }

  #headerOf(fields: HeaderData, found: BigIntStats, { names, acl } = NO_ATTRIBUTES): Buffer {
    const given = Number(found.mode)
    const kept = given & (fields.type === 'Directory' ? FOLDER_PERMISSIONS : PERMISSIONS)
    const bits = SPECIAL_BITS.filter(([bit]) => (given & ~kept & bit) !== 0).map(([, name]) => name)
    const hasHoles = fields.type === 'File' && found.blocks * 512n < found.size
    const status = {
      mode: acl === undefined ? kept : modeWithoutAcl(kept, acl),
      uid: Number(found.uid),
      gid: Number(found.gid),
      mtime: new Date(Number(found.mtimeMs))
    }
    return this.#encode(fields, status, { hasHoles, dropped: [...names, ...bits].join(', ') })
  }

  /** Stands for anything that cannot be copied, so that the receiver reports it, and deletes nothing of that name. */
  #placeholderOf(path: string, remarks: Remarks = {}): Buffer {
    return this.#encode({ path, type: 'FIFO' }, { mode: 0, uid: 0, gid: 0, mtime: new Date(0) }, remarks)
  }

  #encode({ path = '', linkpath, ...others }: HeaderData, status: HeaderData, remarks: Remarks): Buffer {
    const { exact } = this.#options
    const spell = (name: string): string => (exact ? escapePath(name) : name.toWellFormed())
    const comment = exact ? commentOf(remarks) : undefined
    const fields = {
      ...others,
      path: spell(path),
      ...(linkpath && { linkpath: spell(linkpath) }),
      ...(comment && { comment })
    }
    const block = Buffer.alloc(BLOCK_BYTES)
    const isLong = new Header({ size: 0, ...status, ...fields }).encode(block)
    return isLong || comment !== undefined ? Buffer.concat([new Pax(fields).encode(), block]) : block
  }
}

/** A file that grows meanwhile is sent with the size that it had at first. */
function* contentOf(file: number, size: number): Chunks {
  for (let left = size; left > 0;) {
    const chunk = Buffer.allocUnsafe(Math.min(left, CHUNK_BYTES))
    const bytes = readSync(file, chunk)
    if (bytes === 0) throw new Error('it has become shorter')
    left -= bytes
    yield chunk.subarray(0, bytes)
  }
  if (size % BLOCK_BYTES > 0) yield Buffer.alloc(BLOCK_BYTES - (size % BLOCK_BYTES))
}
