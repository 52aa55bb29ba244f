/** Whether something still uses kept disks, and what they take. */
import { readdirSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { MIB } from '../../os/files.ts'
import type { Driver, GuestPlace } from '../../own-driver.ts'
import { REST_MS } from '../rounds.ts'

export interface Use {
  /** Number of the start that the guest runs for; null if it does not run. */
  readonly run: number | null
  readonly isMounted: boolean
}

const UNUSED: Use = { run: null, isMounted: false }

/**
 * To see that a file has no loop device, all devices must be read. But only what the log has is started or mounted, so
 * kept disks stay unused, and are not checked again at each change of the log. A deletion checks them by itself.
 */
export class DiskUse {
  #unusedUntilMs = 0

  /** Call this whenever the log has the guest. */
  forget(): void {
    this.#unusedUntilMs = 0
  }

  /** @param wasDefined - whether the driver has ever had the guest */
  async check(place: GuestPlace, driver: Driver, wasDefined: boolean): Promise<Use> {
    const beganMs = performance.now()
    if (beganMs < this.#unusedUntilMs) return UNUSED
    const { process = 'none', run = null } = wasDefined ? await driver.status(place) : {}
    const isMounted = driver.isInUse?.(place) === true
    if (process === 'none' && !isMounted) this.#unusedUntilMs = beganMs + REST_MS
    return { run: process === 'running' ? run : null, isMounted }
  }
}

/** What the disk files of a guest take, without the folders beside them, which may have any number of files. */
export const bytesOfDisks = ({ disks }: GuestPlace): number =>
  readdirSync(disks, { withFileTypes: true })
    .filter(entry => entry.isFile())
    .reduce((sum, { name }) => sum + (statSync(join(disks, name), { throwIfNoEntry: false })?.blocks ?? 0) * 512, 0)

/** Undefined for a container without a limit on its disk, whose changes are in a folder. */
export const sizeOfDisks = (place: GuestPlace): number | undefined => Math.round(bytesOfDisks(place) / MIB) || undefined
