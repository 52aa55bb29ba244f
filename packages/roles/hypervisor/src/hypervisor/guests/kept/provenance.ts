/** Where the disks of a guest come from: the log that they belong to, and their resource as it was there. */
import { readFileSync, rmSync } from 'node:fs'
import { replaceFileSync } from '@hivemind/system'
import * as z from 'zod'
import { savedGuest } from '../../../shared/kept.ts'

const provenance = z.object({
  binding: z.object({
    log: z.string(),
    version: z.int(),
    stamp: z.string(),
    isInstalled: z.boolean(),
    disks: z.array(z.string()).readonly()
  }),
  saved: savedGuest,
  /** When the resource was found removed by an order, and until when its disks were promised to stay. */
  removal: z.object({ at: z.int(), until: z.int() }).optional(),
  /** Whether the refresh of a copy has replaced these disks. The log forgets that when the volume is removed. */
  isDisposable: z.literal(true).optional()
})
export type Provenance = z.output<typeof provenance>

export class ProvenanceFile {
  readonly path: string
  readonly #isShared: boolean
  /** Undefined until the file was read. */
  #present: Provenance | null | undefined
  #isSaved = true

  /** @param isShared - whether other nodes write it, too */
  constructor(path: string, isShared: boolean) {
    this.path = path
    this.#isShared = isShared
  }

  /** Whether the last write has reached the disk. */
  get isSaved(): boolean {
    return this.#isSaved
  }

  /** Null when there is none. @throws when it cannot be read */
  read(): Provenance | null {
    if (this.#present === undefined || this.#isShared) this.#present = readProvenance(this.path)
    return this.#present
  }

  /**
   * A full disk is no error, because the guest must still be stoppable. An old file is safe: it only keeps more disks.
   */
  write(next: Provenance): void {
    this.#present = next
    try {
      replaceFileSync(this.path, JSON.stringify(next), { mode: 0o600 })
      this.#isSaved = true
    } catch (error) {
      this.#isSaved = false
      if (!['ENOSPC', 'EDQUOT'].includes((error as NodeJS.ErrnoException).code ?? '')) throw error
    }
  }

  remove(): void {
    rmSync(this.path, { force: true })
    this.#present = null
  }
}

function readProvenance(path: string): Provenance | null {
  try {
    return provenance.parse(JSON.parse(readFileSync(path, 'utf8')))
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return null
    throw new Error(`cannot read ${path}: ${(error as Error).message}. Delete it if it is damaged; the disks stay`)
  }
}
