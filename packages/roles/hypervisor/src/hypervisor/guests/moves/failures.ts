/** Why a move has no chance. */
import { readdirSync } from 'node:fs'
import { DisksBusyError, type GuestPlace, MoveRefusedError } from '../../drivers/driver.ts'

/**
 * A node whose role has ended, or the guest that it was receiving, gets ready again within seconds. Until then, each
 * attempt fails.
 */
const LASTING = { failures: 3, ms: 5_000 } as const
/** Later failures have nothing to do with earlier ones. */
const FORGET_MS = 60_000

export class MoveFailures {
  #last = { move: 0, count: 0, firstMs: 0, atMs: 0 }

  /** @returns whether the next attempt is likely to fail, too */
  add (move: number, error: Error, atMs: number): boolean {
    if (error instanceof DisksBusyError) return false
    const before = this.#last
    const isFirst = move !== before.move || atMs - before.atMs > FORGET_MS
    const [count, firstMs] = isFirst ? [1, atMs] : [before.count + 1, before.firstMs]
    this.#last = { move, count, firstMs, atMs }
    return count >= LASTING.failures && atMs - firstMs >= LASTING.ms
  }
}

/** @throws when files that this node did not make would be deleted: the other node may use the same directory */
export function checkEmpty ({ vm: { storage }, disks }: GuestPlace): void {
  if (readdirSync(disks).length === 0) return
  throw new MoveRefusedError(`${disks} has files that this node did not make. If all nodes have the same ones there, ` +
    `set "shared": true for the storage ${storage}; if nobody needs them, delete them`)
}
