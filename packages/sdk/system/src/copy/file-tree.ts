/** How a copy reaches files: those of this machine, or those of a container that may change them at any moment. */
import { existsSync, lstatSync, opendirSync, readdirSync, realpathSync, type Stats } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { getSystemErrorMessage } from 'node:util'
import { onDisk, pathFrom } from './names.ts'

export interface FileTree {
  /** Follows the links in a path that the user has named. Its last name need not exist. @returns an absolute path */
  readonly resolve: (path: string) => string
  /**
   * Calls `use` with a path of this process that leads to the file or folder at a resolved path. Both are
   * strings as in `names.ts`.
   *
   * @throws if a link is on the way, and with the code ENOTSUP for what must not be opened
   */
  readonly pin: <Result>(path: string, use: (pinned: string) => Result) => Result
  /** Whether `pin` holds even if somebody swaps a folder for a link meanwhile. */
  readonly resistsSwaps?: boolean
  /** Whether it refuses other names, as the disk of a Mac does. */
  readonly needsUtf8?: boolean
}

/** No stranger changes the user's own files during a copy, so it is enough to look for links before each use. */
export const localTree: FileTree = {
  resolve: path =>
    existsSync(path) ? realpathSync.native(path) : join(realpathSync.native(dirname(path)), basename(path)),
  pin(path, use) {
    for (let part = path; part !== dirname(part); part = dirname(part))
      if (lstatSync(onDisk(part)).isSymbolicLink()) throw new Error(`${part} is a link`)
    return use(path)
  },
  needsUtf8: process.platform === 'darwin'
}

type Place = string | Buffer

/** Work with a file or folder that is no link. */
export const atPath = <Result>(tree: FileTree, path: string, use: (place: Place) => Result): Result =>
  tree.pin(path, pinned => use(onDisk(pinned)))

/** Work with a name in its pinned folder. `use` must not follow a link of that name. */
export const atEntry = <Result>(tree: FileTree, path: string, use: (place: Place) => Result): Result =>
  tree.pin(dirname(path), folder => use(onDisk(`${folder}/${basename(path)}`)))

export function atTwoEntries(tree: FileTree, from: string, to: string, use: (from: Place, to: Place) => void): void {
  if (dirname(from) !== dirname(to)) atEntry(tree, from, first => atEntry(tree, to, second => use(first, second)))
  else tree.pin(dirname(to), folder => use(onDisk(`${folder}/${basename(from)}`), onDisk(`${folder}/${basename(to)}`)))
}

export const namesOf = (tree: FileTree, folder: string, most = Infinity): string[] =>
  atPath(tree, folder, place => {
    if (most === Infinity) return readdirSync(place, 'latin1').map(pathFrom)
    const listing = opendirSync(place, { encoding: 'latin1' })
    try {
      const names: string[] = []
      for (let entry = listing.readSync(); entry !== null && names.length < most; entry = listing.readSync())
        names.push(pathFrom(entry.name))
      return names
    } finally {
      listing.closeSync()
    }
  })

export const statusOf = (tree: FileTree, path: string): Stats | undefined =>
  atEntry(tree, path, place => lstatSync(place, { throwIfNoEntry: false }))

/** Make the errors of system calls name the path that the user knows, instead of a pinned or temporary one. */
export function naming<Result>(path: string, work: () => Result): Result {
  try {
    return work()
  } catch (error) {
    const { errno, code } = error as NodeJS.ErrnoException
    if (errno === undefined) throw error
    const why = code === 'EBUSY' ? 'a mounted file cannot be replaced' : getSystemErrorMessage(errno)
    throw Object.assign(new Error(`${path}: ${why}`), { code })
  }
}
