/**
 * Finds what the destination of a copy has and its source lacks, and deletes that for `--delete`. Only the folders that
 * the archive has are searched, and no link is followed.
 */
import { randomUUID } from 'node:crypto'
import { renameSync, rmdirSync, unlinkSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { atEntry, atTwoEntries, type FileTree, namesOf, naming, statusOf } from './file-tree.ts'

/** A copy counts as memory of its container, and for a warning it is enough to know a part of a large folder. */
const WARNED_NAMES_MAX = 10_000

export const partialName = (): string => `.hivemind-partial-${randomUUID()}`

export class Leftovers {
  readonly #tree: FileTree
  readonly #deletes: boolean
  /** By folder, the names that it had before the copy, and that the archive has not had yet. */
  readonly #unseen = new Map<string, Set<string>>()
  /** By path, where an entry waits until the thing of another type that is in its way may be deleted. */
  readonly #standIns = new Map<string, string>()

  constructor(tree: FileTree, deletes: boolean) {
    this.#tree = tree
    this.#deletes = deletes
  }

  /** Call this for a folder of the archive that exists already, before anything is written into it. */
  enterFolder(path: string): void {
    try {
      const names = namesOf(this.#tree, path, this.#deletes ? Infinity : WARNED_NAMES_MAX)
      if (names.length > 0) this.#unseen.set(path, new Set(names))
    } catch (error) {
      // A user may write into a folder that they cannot list.
      if (this.#deletes || (error as NodeJS.ErrnoException).code !== 'EACCES') throw error
    }
  }

  /** Call this for each entry of the archive, also for those that are left out. */
  spare(path: string): void {
    const names = this.#unseen.get(dirname(path))
    names?.delete(basename(path))
    if (names?.size === 0) this.#unseen.delete(dirname(path))
  }

  /** @returns where to write the entry instead */
  standIn(path: string): string {
    const place = join(dirname(path), partialName())
    this.#standIns.set(path, place)
    return place
  }

  /** Where an entry is until the copy is complete. */
  placeOf(path: string): string {
    if (this.#standIns.size === 0) return path
    for (let above = path; above !== dirname(above); above = dirname(above)) {
      const place = this.#standIns.get(above)
      if (place !== undefined) return place + path.slice(above.length)
    }
    return path
  }

  *paths(): Generator<string, void, void> {
    for (const [folder, names] of this.#unseen) for (const name of [...names].sort()) yield join(folder, name)
    yield* this.#standIns.keys()
  }

  /** @param onDeleted - is called for each file, link and folder */
  delete(onDeleted: (path: string) => void): void {
    for (const path of this.paths()) this.#deleteBelow(path, statusOf(this.#tree, dirname(path))?.dev, onDeleted)
    for (const [path, place] of this.#standIns) naming(path, () => atTwoEntries(this.#tree, place, path, renameSync))
  }

  #deleteBelow(path: string, device: number | undefined, onDeleted: (path: string) => void): void {
    naming(path, () => {
      const found = statusOf(this.#tree, path)
      if (found === undefined) return
      if (found.isDirectory()) {
        if (found.dev !== device) throw new Error(`${path} is on another file system, which --delete does not enter`)
        for (const name of namesOf(this.#tree, path)) this.#deleteBelow(join(path, name), device, onDeleted)
      }
      atEntry(this.#tree, path, found.isDirectory() ? rmdirSync : unlinkSync)
      onDeleted(path)
    })
  }
}
