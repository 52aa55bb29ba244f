/**
 * Preallocation of the next segment file, in the background, so that appends do not wait for it.
 *
 * Space is allocated here for a whole segment before anything is written into it, so a full disk does not leave partial
 * records.
 */
import { invariant } from '@hivemind/base'
import { type Disk, type DiskFile, isFull } from '../disk.ts'
import type { DiskSpace } from '../disk-space.ts'
import { SEGMENT_BYTES_MAX } from '../format/format.ts'
import { PREALLOCATED_NAME, preallocateFile } from '../segment.ts'

export interface PreallocatedFile {
  readonly file: DiskFile
  readonly fileBytes: number
}

export class Preallocation {
  readonly #disk: Disk
  readonly #space: DiskSpace
  readonly #segmentBytes: number
  #next: Promise<PreallocatedFile | null> | null = null
  #nextBytes = 0

  constructor(disk: Disk, space: DiskSpace, segmentBytes: number) {
    this.#disk = disk
    this.#space = space
    this.#segmentBytes = segmentBytes
  }

  /** Size of the preallocated file. */
  get bytes(): number {
    return this.#nextBytes
  }

  /** Create the next file in the background. */
  start(): void {
    if (this.#next !== null) return
    const fileBytes = this.#segmentBytes
    this.#nextBytes = fileBytes
    this.#next = this.#create(fileBytes, true).catch(error => {
      this.#nextBytes = 0
      // On a full disk, `take` tries again and waits.
      if (isFull(error)) return null
      throw error
    })
    // `take` throws the error.
    this.#next.catch(() => null)
  }

  /**
   * Take a file of zeros with at least this size. Waits while the disk is full.
   *
   * @throws {HIVE_WAL_FULL} nothing changed
   */
  async take(bytes: number): Promise<PreallocatedFile> {
    const next = await this.#next
    this.#next = null
    this.#nextBytes = 0
    if (next && next.fileBytes >= bytes) return next
    if (next) await next.file.close()
    const fileBytes = Math.max(this.#segmentBytes, bytes)
    invariant(fileBytes <= SEGMENT_BYTES_MAX, 'a batch is smaller than the largest segment')
    return await this.#space.retry(`the next ${fileBytes} bytes of the log`, () => this.#create(fileBytes, false))
  }

  /** Delete the preallocated file. `take` will create another one. */
  async release(): Promise<void> {
    const next = await this.#next?.catch(() => null)
    if (!next) return
    this.#next = Promise.resolve(null)
    this.#nextBytes = 0
    await next.file.close()
    await this.#disk.remove(PREALLOCATED_NAME)
  }

  async #create(fileBytes: number, inSteps: boolean): Promise<PreallocatedFile> {
    const file = await preallocateFile(this.#disk, PREALLOCATED_NAME, fileBytes, this.#segmentBytes, inSteps)
    return { file, fileBytes }
  }
}
