/**
 * Remembers the directories that have the guests and disks of this node.
 *
 * Such a directory is often on a disk of its own. While that is not mounted, the directory looks empty, and all guests
 * would be installed afresh in it. So a directory gets a mark when it is first used, and must have it from then on.
 */

import { closeSync, existsSync, mkdirSync, openSync, readdirSync, readFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { replaceFileSync, syncDirectory } from '@hivemind/system'
import * as z from 'zod'

/** This file is in the role's working directory, on a disk without which the agent would not run either. */
const FILE = 'directories.json'
const MARK = '.hivemind-guests'

const remembered = z.object({
  /** The directory with guests, images, and the disks that have no storage of their own. */
  main: z.string(),
  marked: z.array(z.string()),
  cluster: z.string().optional()
})
type Remembered = z.output<typeof remembered>

export class Directories {
  readonly #home: string
  #present: Remembered

  /** @param home - working directory of the role */
  constructor(home = resolve('.')) {
    this.#home = home
    this.#present = read(join(home, FILE)) ?? { main: home, marked: [] }
  }

  get main(): string {
    return this.#present.main
  }

  /**
   * The id that network devices are named after. When a new cluster adopts the guests, it must find the bridges that
   * they are connected to.
   */
  firstCluster(present: string): string {
    if (this.#present.cluster === undefined) this.#remember({ ...this.#present, cluster: present })
    return this.#present.cluster ?? present
  }

  /**
   * Use another main directory, unless the present one has guests.
   *
   * @returns whether it is used now
   * @throws as `use`
   */
  change(wanted = this.#home): boolean {
    const { main } = this.#present
    this.use(main)
    if (main === wanted) return true
    const guests = join(main, 'guests')
    if (existsSync(guests) && readdirSync(guests).length > 0) return false
    this.use(wanted)
    this.#remember({ ...this.#present, main: wanted })
    return true
  }

  /** Make a directory, or find it again. @throws when it was used before, and has lost its content */
  use(path: string): void {
    if (path === this.#home) return
    const mark = join(path, MARK)
    const { marked } = this.#present
    if (marked.includes(path)) {
      if (existsSync(mark)) return
      throw new Error(
        `${path} had guests, but is now empty: is its disk mounted? If its content is lost for good, create the ` +
          `file ${mark}; then reinstall its guests with hivemind vm provision`
      )
    }
    mkdirSync(path, { recursive: true, mode: 0o700 })
    closeSync(openSync(mark, 'a', 0o600))
    syncDirectory(path) // The record below may be on another disk, and must not outlast the mark in a power cut.
    this.#remember({ ...this.#present, marked: [...marked, path] })
  }

  #remember(next: Remembered): void {
    replaceFileSync(join(this.#home, FILE), JSON.stringify(next))
    this.#present = next
  }
}

/** @throws when the file is there, and cannot be read */
function read(path: string): Remembered | null {
  return existsSync(path) ? remembered.parse(JSON.parse(readFileSync(path, 'utf8'))) : null
}
