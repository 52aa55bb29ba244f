/**
 * Writes the archive of a stranger to the path that the user has named. It also adds to folders that
 * exist, in which other disks may be mounted. So it works file by file:
 *
 * - A file is written under a temporary name, and replaces an existing file only when it is complete.
 * - No link is followed below the target, whether it was there before or came with the archive.
 * - Neither a folder nor a special file is replaced, and a folder replaces nothing.
 * - `deletes` lifts that last rule, but only once the whole archive has arrived.
 */
import {
  chmodSync,
  chownSync,
  closeSync,
  lchownSync,
  linkSync,
  lutimesSync,
  mkdirSync,
  openSync,
  readSync,
  type Stats,
  symlinkSync,
  utimesSync
} from 'node:fs'
import { join, relative } from 'node:path'
import type { EntryData } from 'tar'
import type { Archive } from './archive-parts.ts'
import {
  type ContentWriter,
  FILE_TYPES,
  FOLDER_PERMISSIONS,
  LEFT_OUT,
  PERMISSIONS,
  pathBelow,
  readArchive,
  staysInside
} from './archive-reader.ts'
import { ReplacedDatabases } from './databases.ts'
import { atEntry, atPath, atTwoEntries, type FileTree, naming, statusOf } from './file-tree.ts'
import { Leftovers } from './leftovers.ts'
import { onDisk, unescapePath } from './names.ts'
import { type NewFile, PartialFile } from './partial-file.ts'
import { findTarget, nestsInNamesake, ROOT } from './path-rules.ts'
import { type Remarks, remarksIn } from './remarks.ts'
import { type Copied, noteIn, noteLeftOut } from './result.ts'

/** How link(2) says that it cannot work here, such as between two volumes. */
const UNLINKABLE = ['EXDEV', 'EPERM', 'EMLINK', 'ENOTSUP']
const CHUNK_BYTES = 65_536

export interface ReceiveOptions {
  readonly tree: FileTree
  /** The destination as the user has written it. */
  readonly path: string
  /** From `nameOfCopy`. */
  readonly name: string
  /**
   * Whether a link may point to something outside the copy. With `below-top`, the copy itself must not be one, and the
   * result names the others.
   */
  readonly allowsAnyLink: boolean | 'below-top'
  /** Whether everything gets its numeric owner, permissions and time from the archive, even existing folders. */
  readonly keepsOwners?: boolean | undefined
  /** As the sender has it. */
  readonly exact?: boolean | undefined
  /** Whether what the archive lacks is deleted. Only an exact archive names all that its sender has skipped. */
  readonly deletes?: boolean | undefined
  /** Gets the resolved path of the copy before anything is written, and again before anything is deleted. */
  readonly checkTarget?: (path: string) => void
  /** Is called before a temporary file is made, so that another process can remove it if this one is killed. */
  readonly onPartial?: (path: string) => void
}

/** @throws and leaves only the files that were complete by then */
export const receiveFiles = async (archive: Archive, options: ReceiveOptions): Promise<Copied> =>
  await new Receiver(options).read(archive)

interface Item extends Remarks {
  readonly entry: EntryData
  /** Its path below the top of the copy. */
  readonly below: string
  /** What it points to, if it is a link of either kind. */
  readonly link: string
}

const ownerOf = ({ uid = 0, gid = 0 }: EntryData): [number, number] => [uid, gid]

interface Folder extends Pick<NewFile, 'mode' | 'mtime'> {
  readonly path: string
  readonly owner: [number, number]
}

function adoptFolder(tree: FileTree, { path, owner, mode, mtime }: Folder): void {
  naming(path, () =>
    atPath(tree, path, folder => {
      chownSync(folder, ...owner)
      chmodSync(folder, mode)
      if (mtime !== undefined) utimesSync(folder, mtime, mtime)
    })
  )
}

class Receiver {
  readonly #options: ReceiveOptions
  readonly #tree: FileTree
  readonly #partial: PartialFile
  readonly #leftovers: Leftovers
  readonly #databases: ReplacedDatabases
  readonly #result: Copied = { files: 0, bytes: 0, leftOutCount: 0, leftOut: [] }
  /** They are finished last: each entry changes the time of its folder, and an owner could swap entries for links. */
  readonly #folders: Folder[] = []
  #target: string | undefined
  #hasWritten = false
  #hasOverwritten = false

  constructor(options: ReceiveOptions) {
    this.#options = options
    this.#tree = options.tree
    this.#partial = new PartialFile(options.tree, options.onPartial)
    this.#leftovers = new Leftovers(options.tree, options.deletes === true)
    this.#databases = new ReplacedDatabases(options.tree)
  }

  async read(archive: Archive): Promise<Copied> {
    try {
      await readArchive(archive, ROOT, (path, entry, isMisread) => this.#take(path, entry, isMisread))
    } finally {
      this.#partial.discard()
    }
    if (this.#target === undefined) throw new Error('the archive is empty')
    this.#handleLeftovers(this.#target)
    for (const folder of this.#folders.sort((one, other) => other.path.length - one.path.length)) {
      try {
        adoptFolder(this.#tree, folder)
      } catch (error) {
        if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error // A running program may have moved it.
      }
    }
    return this.#result
  }

  #take(path: string, entry: EntryData, isMisread: boolean): ContentWriter | undefined {
    const { exact, deletes } = this.#options
    if (exact && isMisread) throw new Error('the archive has a malformed name')
    const { linkpath = '', extended } = entry
    const item: Item = exact
      ? { entry, below: unescapePath(path), link: unescapePath(linkpath), ...remarksIn(extended?.comment) }
      : { entry, below: path, link: linkpath }
    const why = isMisread ? LEFT_OUT.misread : this.#whyLeftOut(item)
    let writer: ContentWriter | undefined
    if (why === undefined) writer = this.#write(this.#locate(item), item)
    else if (path === '') throw new Error(entry.type === 'SymbolicLink' ? `${why}; -L follows it` : why)
    else if (!item.isGone || deletes) noteLeftOut(this.#result, item.below, why)
    if (path !== '' && this.#target !== undefined) this.#leftovers.spare(join(this.#target, item.below))
    return writer
  }

  #whyLeftOut({ entry: { type }, below, link, isGone }: Item): string | undefined {
    const { allowsAnyLink, exact } = this.#options
    if (isGone) return LEFT_OUT.gone
    if (this.#tree.needsUtf8 && !`${below}/${link}`.isWellFormed()) return LEFT_OUT.misread
    if (type === 'SymbolicLink') {
      const isAllowed = allowsAnyLink === 'below-top' ? below !== '' : allowsAnyLink
      return isAllowed || staysInside(below, link) ? undefined : LEFT_OUT.link(link)
    }
    if (type === 'Link' && exact && below !== '') return undefined
    return type === 'Directory' || FILE_TYPES.includes(type) ? undefined : LEFT_OUT.special
  }

  #locate({ below, entry: { type } }: Item): string {
    const { path, name, deletes } = this.#options
    if ((below === '') !== (this.#target === undefined))
      throw new Error('the archive does not contain exactly one file or folder')
    if (below === '' && deletes && type !== 'Directory') throw new Error('--delete needs a folder')
    this.#target ??= naming(path, () => findTarget(this.#tree, path, name, type === 'Directory'))
    if (below === '') this.#options.checkTarget?.(this.#target)
    if (below === '' && type === 'Directory' && nestsInNamesake(this.#tree, path, name))
      this.#result.nestedAt = join(path, name)
    return join(this.#target, below)
  }

  #write(path: string, item: Item): ContentWriter | undefined {
    const { entry, below, dropped } = item
    const isFolder = entry.type === 'Directory'
    return naming(path, () => {
      let place = this.#leftovers.placeOf(path)
      let found = statusOf(this.#tree, place)
      if (found !== undefined && !(isFolder ? found.isDirectory() : found.isFile() || found.isSymbolicLink())) {
        if (!this.#options.deletes || below === '')
          throw new Error(`${path} exists, and is no ${isFolder ? 'folder' : 'plain file'}`)
        place = this.#leftovers.standIn(place)
        found = undefined
      }
      if (dropped) noteIn(this.#result, 'dropped', `${below || '.'} (${dropped})`)
      if (isFolder) return void this.#writeFolder(path, place, entry, found)
      this.#hasWritten = true
      this.#hasOverwritten ||= found !== undefined
      this.#databases.notice(place, found !== undefined)
      if (entry.type === 'SymbolicLink') this.#writeSymbolicLink(place, item)
      else if (entry.type === 'Link') this.#writeHardLink(place, item, found)
      else return this.#writeFile(place, item, found)
      return undefined
    })
  }

  /** @param place - differs from the path while something else has that */
  #writeFolder(path: string, place: string, entry: EntryData, found: Stats | undefined): void {
    const { keepsOwners } = this.#options
    const mode = (entry.mode ?? 0o700) & FOLDER_PERMISSIONS
    if (found === undefined)
      atEntry(this.#tree, place, folder => mkdirSync(folder, (keepsOwners ? 0 : mode & PERMISSIONS) | 0o700))
    if (keepsOwners) {
      const folder = { path, owner: ownerOf(entry), mode, mtime: entry.mtime }
      this.#folders.push(folder)
      if (this.#tree.resistsSwaps) adoptFolder(this.#tree, { ...folder, path: place, mode: mode | 0o700 })
      else if (found !== undefined) atPath(this.#tree, place, existing => chmodSync(existing, found.mode | 0o700))
    }
    if (found !== undefined) this.#leftovers.enterFolder(place)
  }

  #writeSymbolicLink(path: string, { entry, below, link }: Item): void {
    if (this.#options.allowsAnyLink === 'below-top' && !staysInside(below, link))
      noteIn(this.#result, 'outwardLinks', `${below} -> ${link}`)
    this.#partial.createLink(path, partial =>
      atEntry(this.#tree, partial, place => {
        symlinkSync(onDisk(link), place)
        if (!this.#options.keepsOwners) return
        if (entry.mtime !== undefined) lutimesSync(place, entry.mtime, entry.mtime)
        lchownSync(place, ...ownerOf(entry))
      })
    )
  }

  #writeHardLink(path: string, item: Item, found: Stats | undefined): void {
    const first = this.#leftovers.placeOf(join(this.#target ?? '', pathBelow(ROOT, item.link)))
    const original = statusOf(this.#tree, first)
    if (original?.isFile() !== true)
      throw new Error(`${path} is a hard link to something that is not a file in the copy`)
    try {
      this.#partial.createLink(path, partial => atTwoEntries(this.#tree, first, partial, linkSync))
    } catch (error) {
      if (!UNLINKABLE.includes((error as NodeJS.ErrnoException).code ?? '')) throw error
      this.#duplicate(first, path, this.#fileOf({ ...item, hasHoles: original.blocks * 512 < original.size }, found))
      noteIn(this.#result, 'dropped', `${item.below} (hard link)`)
    }
    this.#result.files++
  }

  #duplicate(first: string, path: string, file: NewFile): void {
    const source = atPath(this.#tree, first, place => openSync(place, 'r'))
    try {
      const writer = this.#partial.createFile(path, file)
      const buffer = Buffer.alloc(CHUNK_BYTES)
      for (let bytes = readSync(source, buffer); bytes > 0; bytes = readSync(source, buffer))
        writer.write(buffer.subarray(0, bytes))
      writer.end()
    } finally {
      closeSync(source)
    }
  }

  #writeFile(path: string, item: Item, found: Stats | undefined): ContentWriter {
    const writer = this.#partial.createFile(path, this.#fileOf(item, found))
    return {
      write: bytes => naming(path, () => writer.write(bytes)),
      end: () => {
        naming(path, () => writer.end())
        this.#result.files++
        this.#result.bytes += item.entry.size
      }
    }
  }

  #fileOf({ entry, hasHoles = false }: Item, found: Stats | undefined): NewFile {
    return {
      mode: (entry.mode ?? 0o600) & PERMISSIONS,
      mtime: entry.mtime,
      hasHoles,
      isReplacement: found !== undefined,
      owner: this.#options.keepsOwners ? ownerOf(entry) : undefined
    }
  }

  #handleLeftovers(target: string): void {
    const { deletes, checkTarget } = this.#options
    if (deletes) {
      if (!this.#hasWritten) throw new Error('the source has no files, so nothing was deleted')
      checkTarget?.(target)
      this.#leftovers.delete(path => noteIn(this.#result, 'deleted', relative(target, path)))
    } else if (this.#hasOverwritten) {
      const paths = [...this.#leftovers.paths()]
      this.#databases.expectUnmixed(paths)
      for (const path of paths) noteIn(this.#result, 'leftBehind', relative(target, path))
    }
  }
}
