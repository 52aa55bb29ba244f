/**
 * Log compaction: deletes the entries that are older than `retainEntries`, unless a snapshot does not cover them or a
 * consumer has yet to read them (roles/unread-entries.ts).
 *
 * It runs after each snapshot, and with each check of the monitor. A nearly full disk stops events and therefore
 * snapshots, so only those checks can free the entries that a consumer has read in the meantime.
 */
import { type Index, LIMITS, index as toIndex } from '@hivemind/base'
import type { Wal } from '@hivemind/wal'

export interface UnreadEntries {
  readonly role: string
  readonly consumer: string
  /** The last entry that the consumer no longer needs. */
  readonly after: number
  /** For a disabled consumer, the time at which the wait for it ends; null for an enabled one. */
  readonly keptUntil: number | null
}

export interface LogRetentionOptions {
  readonly wal: Pick<Wal, 'first' | 'last' | 'dropBefore'>
  readonly kernel: { readonly now: number }
  readonly unreadEntries: () => Promise<readonly UnreadEntries[]>
  readonly retainEntries: number
  /** The snapshot from which the agent has started; 0 for none. */
  readonly snapshotIndex: Index
  readonly onDiskFailure: (error: unknown) => void
}

/** A consumer that lags by this share of `retainEntries` is reported, so that an admin can act before it matters. */
const REPORTED_SHARE = 0.75

export class LogRetention {
  readonly #options: LogRetentionOptions
  #snapshotIndex: Index
  #isSpaceShort = false

  constructor(options: LogRetentionOptions) {
    this.#options = options
    this.#snapshotIndex = options.snapshotIndex
  }

  /** Compact the log after a snapshot was saved. If the place of a consumer cannot be read, the next check says so. */
  async afterSnapshot(index: Index): Promise<void> {
    this.#snapshotIndex = index
    await this.#compact().catch(() => null)
  }

  /**
   * Compact the log.
   *
   * @returns the consumers that hold back compaction, or soon will
   * @throws if the checkpoint of a consumer cannot be read; nothing was deleted
   */
  async check(isSpaceShort: boolean): Promise<readonly UnreadEntries[]> {
    this.#isSpaceShort = isSpaceShort
    return await this.#compact()
  }

  async #compact(): Promise<readonly UnreadEntries[]> {
    const { wal, retainEntries, unreadEntries, onDiskFailure } = this.#options
    const reportedBefore = wal.last().index - retainEntries * REPORTED_SHARE
    if (reportedBefore < wal.first()) return []
    const unread = await unreadEntries()
    // The entries just before a snapshot stay, so that a peer that is slightly behind needs no snapshot.
    const limit = Math.min(this.#snapshotIndex - LIMITS.logTrailingEntries, wal.last().index - retainEntries)
    const kept = unread.filter(({ keptUntil }) => keptUntil === null || !this.#mayGiveUp(keptUntil))
    const first = kept.reduce((least, { after }) => Math.min(least, after), limit)
    if (first > wal.first()) await wal.dropBefore(toIndex(first)).catch(onDiskFailure)
    return unread.filter(({ after, keptUntil }) => after < reportedBefore && (keptUntil === null || this.#has(after)))
  }

  #mayGiveUp(keptUntil: number): boolean {
    return this.#isSpaceShort || this.#options.kernel.now >= keptUntil
  }

  /** Whether the log has all entries after this one. */
  #has(after: number): boolean {
    return after + 1 >= this.#options.wal.first()
  }
}
