/**
 * Appended entries that are not durable yet.
 *
 * Pure. A truncated batch stays until its write is done, but its entries no longer count.
 */
import type { Index } from '@hivemind/base'
import type { ChainedEntries, StoredEntry } from '../types.ts'
import { storedAt } from './write-plan.ts'

/** A batch, and how many of its entries are not truncated. */
interface UnsyncedBatch {
  readonly batch: ChainedEntries
  readonly first: number
  count: number
}

export class UnsyncedEntries {
  /** In order of their first index, apart from batches without remaining entries. */
  #batches: UnsyncedBatch[] = []

  add(batch: ChainedEntries): void {
    const [first] = batch.entries
    if (first !== undefined) this.#batches.push({ batch, first: first.index, count: batch.entries.length })
  }

  markDurable(batch: ChainedEntries): void {
    const at = this.#batches.findIndex(unsynced => unsynced.batch.chains === batch.chains)
    if (at >= 0) this.#batches.splice(at, 1)
  }

  /** Remove all entries after an index. */
  truncateTo(last: number): void {
    for (const unsynced of this.#batches)
      unsynced.count = Math.max(0, Math.min(unsynced.count, last - unsynced.first + 1))
  }

  clear(): void {
    this.#batches = []
  }

  /** Index of the first entry that is not durable; null if all are. */
  first(): number | null {
    return this.#batches.find(({ count }) => count > 0)?.first ?? null
  }

  find(index: Index): StoredEntry | null {
    const unsynced = this.#batches.find(({ first, count }) => index >= first && index < first + count)
    return unsynced === undefined ? null : storedAt(unsynced.batch, index - unsynced.first)
  }
}
