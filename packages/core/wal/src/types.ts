/**
 * The interface of the write-ahead log.
 *
 * Pure. `LogEntry` has the same fields as Raft's entry, but neither package depends on the other.
 */
import type { HivemindError, Index, NodeId, Term } from '@hivemind/base'
import type { Disk } from './disk.ts'

export type EntryKind = 'noop' | 'command' | 'configuration'

export interface LogEntry {
  readonly index: Index
  readonly term: Term
  readonly kind: EntryKind
  readonly payload: Uint8Array
}

/** An entry with the chain hash over all entries up to it (32 bytes). */
export interface StoredEntry extends LogEntry {
  readonly chain: Uint8Array
}

/** Consecutive entries, and the chain hash after each of them in one buffer (32 bytes each). */
export interface ChainedEntries {
  readonly entries: readonly LogEntry[]
  readonly chains: Buffer
}

/** Term and vote: the persistent state of a Raft node besides its log (Raft, figure 2). */
export interface HardState {
  readonly term: Term
  readonly votedFor: NodeId | null
}

/** The position before the first stored entry: index 0, term 0 and 32 zero bytes for a complete log. */
export interface Base {
  readonly index: Index
  readonly term: Term
  readonly chain: Uint8Array
}

/** The log must be repaired from peers up to here before this node may vote or acknowledge entries. */
export interface Repair {
  readonly index: Index
  readonly term: Term
}

/** One append. It makes durable, in this order: hard state, truncation, entries. */
export interface Batch {
  /** New term and vote, or null if unchanged. */
  readonly hard: HardState | null
  /** The first index to delete after a conflict (Raft 5.3), or null. */
  readonly truncateFrom: Index | null
  /** Entries that follow the last remaining one. */
  readonly entries: readonly LogEntry[]
  /** Chain hashes of the entries, if the caller has computed them already. */
  readonly chains?: Buffer
  /** Highest index known to be committed. It is stored with the next write, but never causes one. */
  readonly commit: Index
  /** Nothing waits for this append: it may be delayed by up to 100 ms and share its sync with later ones. */
  readonly delayable?: boolean
}

/**
 * A fault found while opening the log.
 *
 * - `torn-tail`: part of a write that was never acknowledged; it was erased.
 * - `healed`: corrupt data was restored from its second copy. Nothing is lost, but check the disk.
 * - `damaged`: acknowledged entries up to `through` may be lost; the log ends before them.
 * - `amnesia`: term or vote may be lost. This identity must never vote again; the log stores that permanently.
 */
export type Damage =
  | { readonly type: 'torn-tail'; readonly segment: string; readonly offset: number; readonly bytes: number }
  | { readonly type: 'healed'; readonly where: string }
  | { readonly type: 'damaged'; readonly through: Index; readonly term: Term; readonly where: string }
  | { readonly type: 'amnesia'; readonly reason: string }

/** What the log held when it was opened. */
export interface RestoredLog {
  readonly hard: HardState
  readonly base: Base
  readonly lastIndex: Index
  readonly lastTerm: Term
  /** Highest stored commit index, between the base and `lastIndex`. */
  readonly commit: Index
  /** Set after damage, now or at an earlier start, until `setRepaired`. */
  readonly repair: Repair | null
  /** All faults in the order found; empty for an intact log. */
  readonly damage: readonly Damage[]
}

export interface Wal {
  readonly restored: RestoredLog
  /**
   * Make a batch durable; resolves after fdatasync. Batches are written in order, and waiting ones share a sync.
   * Payloads are not copied: do not change them before it resolves.
   *
   * On a full disk this append and all later ones wait for space; `full` has the reason.
   *
   * @throws {HIVE_WAL_FAILED} outcome unknown; all later calls reject too
   * @throws {HIVE_WAL_FULL} not written: the log was closed while it waited for space
   * @throws {HIVE_WAL_ORDER} nothing written: the batch does not continue the log
   * @throws {HIVE_WAL_LIMIT} nothing written: an entry or the vote is too long
   */
  append(batch: Batch): Promise<void>
  /** Index of the first stored entry; one more than the last index if the log is empty. */
  first(): Index
  /** The last appended entry, durable or not; the base if the log is empty. */
  last(): Base
  /**
   * Read entries `from`..`through` and verify their checksums and chain hashes.
   *
   * @param bytesMax - limit for the records returned (88 bytes each plus payload); at least one entry is returned
   * @returns entries in order; empty if `from` is after the last one
   * @throws {HIVE_WAL_COMPACTED} `from` is below `first()`
   * @throws {HIVE_WAL_DAMAGED} the disk returned other bytes than were written
   */
  read(from: Index, through: Index, bytesMax: number): Promise<readonly StoredEntry[]>
  /** Entries `from`..`through` from memory, durable or not; null unless all of them are cached. */
  readCached(from: Index, through: Index): readonly StoredEntry[] | null
  /**
   * The first 48 bits of the chain hash through an entry, durable or not, as a number: enough to compare two logs, as
   * every entry changes it. Reads the disk if the entry is not cached.
   *
   * @returns 0 if the log does not have the entry or cannot read it
   */
  hashAt(index: Index): number
  /**
   * Delete all entries and continue after `base`, the position of a snapshot from another node. Durable. Term, vote
   * and repair mark are kept.
   */
  startAt(base: Base): Promise<void>
  /** Delete sealed segments that are completely below `index`; resolves to the new first index. */
  dropBefore(index: Index): Promise<Index>
  /** Clear the repair mark, after the log matches a majority's up to it. Durable. */
  setRepaired(): Promise<void>
  /** Why appends wait for space; null unless the disk is full. */
  full(): HivemindError | null
  /** Disk usage in bytes, including the preallocated segment. */
  sizeBytes(): number
  /** How much more the log can take if its disk has this many bytes free. It allocates only whole segments. */
  roomBytes(freeBytes: number): number
  close(): Promise<void>
}

export interface WalOptions {
  readonly directory: string
  /** Size of a segment file; a larger batch gets a larger file. Default 16 MiB, less on a small disk. */
  readonly segmentBytes?: number
  /** Slots of the header ring in each segment, at least 4. Default 512. */
  readonly ringSlots?: number
  /** The node that owns the log. Segments of another identity are rejected. */
  readonly identity: string
  /** Called when the disk becomes full and appends wait, and with null when there is space again. */
  readonly onFull?: (error: HivemindError | null) => void
  /** Called after each successful flush, with the time that it took. An append needs one, or several. */
  readonly onFlush?: (ms: number) => void
  /** Whether appends wait for space on a full disk (default) or fail with HIVE_WAL_FULL. */
  readonly waitsForRoom?: boolean
  /** The file system; by default the real one, where `directory` is created if missing. */
  readonly fs?: Disk
}
