/**
 * Walks the snapshot of a volume before restic does, and finds the files that restic would not restore exactly. restic
 * 0.14 fills the holes of sparse files, and changes the target of a link that is not UTF-8.
 */
import { isUtf8 } from 'node:buffer'
import type { Stats } from 'node:fs'
import { chmod, lstat, opendir, readlink } from 'node:fs/promises'
import { NAME_ENCODING, pathIn } from '../os/untrusted-paths.ts'

const BLOCK_BYTES = 4_096
/** Roughly the space that btrfs needs for an inode and its name. */
const ENTRY_BYTES = 1_024
/** A snapshot shows a subvolume in it as an empty directory with this inode. */
const SUBVOLUME_STUB = 2
/** The longest time that a write may take between setting the file's time and having its data in memory. */
const WRITE_MS = 60_000

/**
 * How a file is saved. restic saves a `plain` file. It also saves one with `holes`, which are dug again after a
 * restore. The `rest` goes into a tar archive instead.
 */
export type Treatment = 'plain' | 'holes' | 'rest'

export interface SurveyOptions {
  /** When the snapshot was begun, in milliseconds since 1970. */
  readonly at: number
  /** How many bytes of holes a restore may fill. */
  readonly holeBytesMax: number
  readonly signal: AbortSignal
  /** Is called for each entry. @param path - in `NAME_ENCODING` */
  readonly found: (path: string, treatment: Treatment) => Promise<void>
}

export class Survey {
  /** Plain files, and the sum of their lengths. */
  files = 0
  bytes = 0
  /** The space that the files need in a new volume. It can exceed what they use here, where copies share blocks. */
  neededBytes = 0
  /** The holes that a restore fills, and so needs space for too. */
  filledBytes = 0
  readonly #root: string
  readonly #options: SurveyOptions
  /** The treatment of sparse files with hard links, by inode. All names of a file must be treated alike. */
  readonly #linked = new Map<number, Treatment>()

  /** @param root - a snapshot that can be changed */
  constructor(root: string, options: SurveyOptions) {
    this.#root = root
    this.#options = options
  }

  async visit(name: string): Promise<void> {
    this.#options.signal.throwIfAborted()
    const path = pathIn(this.#root, name)
    const stats = await lstat(path)
    this.neededBytes += ENTRY_BYTES + (stats.blocks * 512) / stats.nlink
    await this.#options.found(name, await this.#treat(path, stats))
    if (!stats.isDirectory()) return
    if (stats.ino === SUBVOLUME_STUB) throw new Error(`${JSON.stringify(name)} has just become a btrfs subvolume`)
    for await (const entry of await opendir(path, { encoding: NAME_ENCODING }))
      await this.visit(`${name}/${entry.name}`)
  }

  async #treat(path: Buffer, stats: Stats): Promise<Treatment> {
    if (stats.isSymbolicLink()) return stats.nlink === 1 && isUtf8(await readlink(path, 'buffer')) ? 'plain' : 'rest'
    if (!stats.isFile()) return 'plain'
    this.files++
    this.bytes += stats.size
    // A snapshot can have the new times of a file, and not yet its new data. The next backup would then skip the file
    // as unchanged, unless this one records a ctime that the volume never had. Git calls such files "racily clean".
    if (stats.ctimeMs > this.#options.at - WRITE_MS) await chmod(path, stats.mode)
    const holeBytes = stats.size - stats.blocks * 512
    if (holeBytes < BLOCK_BYTES) return 'plain'
    const treatment = this.#linked.get(stats.ino) ?? this.#treatSparse(stats, holeBytes)
    if (stats.nlink > 1) this.#linked.set(stats.ino, treatment)
    return treatment
  }

  /** Making holes in a program would remove its capabilities. */
  #treatSparse({ mode }: Stats, holeBytes: number): Treatment {
    if ((mode & 0o111) !== 0 || this.filledBytes + holeBytes > this.#options.holeBytesMax) return 'rest'
    this.filledBytes += holeBytes
    return 'holes'
  }
}
