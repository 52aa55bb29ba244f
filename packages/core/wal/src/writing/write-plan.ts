/**
 * Decides which records a write holds, and how many bytes they need.
 *
 * Pure.
 */
import { CHAIN_BYTES, recordBytes, type State, stateBytes, VOTE_BYTES_MAX } from '../format/format.ts'
import {
  type Cursor,
  entryRecord,
  type LogRecord,
  recordBytesOf,
  stateRecord,
  truncateRecord
} from '../format/record-encoder.ts'
import { CHECKSUM_BYTES } from '../format/segment-checksum.ts'
import type { Base, ChainedEntries, HardState, LogEntry, StoredEntry } from '../types.ts'

/** End of a segment that entries leave free for states and the seal, so that a node with a full disk can still vote. */
export const RESERVE_BYTES = 4096
/** Limit for one write, unless a single batch is larger. It bounds memory and the delay of the next append. */
const GROUP_BYTES_MAX = 4 * 1024 * 1024

/** Size of the seal, the last record of a segment that has a successor. */
export const SEAL_BYTES = recordBytes(CHECKSUM_BYTES)
/**
 * A checksum after the longest votes takes 8 bytes more, which fit into the space that each append counts for a seal.
 */
const STATE_BYTES_MAX = recordBytes(
  stateBytes({ term: 0 as State['term'], votedFor: null, repair: null, amnesia: false }) + VOTE_BYTES_MAX
)

/** An append in the queue of the writer. */
export interface PendingAppend extends ChainedEntries {
  readonly type: 'append'
  hard: HardState | null
  /** The last entry to keep, if the append truncates the log. */
  truncateTo: Base | null
  readonly commit: number
  /** True to clear the repair mark. */
  repaired: boolean
  /** Last entry of the log after this append. */
  readonly last: Base
}

/** Other work that must run in order with the appends. */
export interface MaintenanceJob {
  readonly type: 'maintenance'
  readonly perform: () => Promise<void>
  /** It only deletes files, so it may overtake appends that wait for space. */
  readonly freesSpace?: boolean
}

export interface QueuedJob {
  readonly job: PendingAppend | MaintenanceJob
  readonly resolve: () => void
  readonly reject: (error: Error) => void
}

/** The log before or after a write. */
export interface LogState {
  readonly state: State
  readonly last: Base
  readonly commit: number
}

/** The state after an append; the same object if it does not change. */
export function stateAfter(state: State, job: PendingAppend): State {
  const hard = job.hard ?? state
  const repair = job.repaired ? null : state.repair
  const same = hard.term === state.term && hard.votedFor === state.votedFor && repair === state.repair
  return same ? state : { term: hard.term, votedFor: hard.votedFor, repair, amnesia: state.amnesia }
}

/** Whether an append changes more than the state. */
export const changesLog = (job: PendingAppend): boolean => job.truncateTo !== null || job.entries.length > 0

/** Upper bound for the size of an append, including copies of the state between its entries. */
export function bytesOf(entries: readonly LogEntry[], ringSlots: number): number {
  let bytes = SEAL_BYTES + (2 + Math.ceil(entries.length / (stateCopyInterval(ringSlots) - 1))) * STATE_BYTES_MAX
  for (const { payload } of entries) bytes += recordBytesOf(payload)
  return bytes
}

/** The state is written again after so many records, so that the ring always has a slot with it. */
const stateCopyInterval = (ringSlots: number): number => Math.max(2, Math.floor(ringSlots / 2))

/**
 * Plan the records of a write. Their order within an append is state, truncation, entries: a torn write loses the last
 * ones first.
 */
export function planWrite(
  jobs: readonly PendingAppend[],
  from: LogState,
  cursor: Cursor,
  ringSlots: number
): LogState & { readonly records: LogRecord[] } {
  const records: LogRecord[] = []
  let { state, last, commit } = from
  let sinceCopy = cursor.ordinal - cursor.stateRecord
  const copyInterval = stateCopyInterval(ringSlots)
  const copyState = (): void => {
    records.push(stateRecord(last, state, commit, false))
    sinceCopy = 1
  }
  for (const job of jobs) {
    if (job.truncateTo === null) commit = Math.max(commit, job.commit)
    const next = stateAfter(state, job)
    if (next !== state) {
      state = next
      records.push(stateRecord(last, state, commit, true))
      sinceCopy = 1
    }
    if (job.truncateTo !== null) {
      if (sinceCopy >= copyInterval) copyState()
      last = job.truncateTo
      // Not earlier: in a record before the truncation it would cover the deleted entries.
      commit = Math.max(commit, job.commit)
      records.push(truncateRecord(last, commit))
      sinceCopy++
    }
    for (let nth = 0; nth < job.entries.length; nth++) {
      if (sinceCopy >= copyInterval) copyState()
      records.push(entryRecord(job, nth, commit))
      sinceCopy++
      last = pointAt(job, nth)
    }
  }
  return { records, state, last, commit }
}

/**
 * Number of jobs that the next write can hold.
 *
 * @param available - free bytes of the segment
 * @param base - base of the segment
 */
export function countFitting(
  jobs: ReadonlyArray<QueuedJob['job']>,
  available: number,
  base: Base,
  current: State,
  ringSlots: number
): number {
  let bytes = 0
  let count = 0
  let state = current
  for (const job of jobs) {
    if (job.type !== 'append') break
    if (count > 0 && job.truncateTo !== null && job.truncateTo.index < base.index) break
    state = stateAfter(state, job)
    if (changesLog(job) && state !== current) break
    bytes += bytesOf(job.entries, ringSlots)
    if (bytes > available - (changesLog(job) ? RESERVE_BYTES : SEAL_BYTES)) break
    if (count > 0 && bytes > GROUP_BYTES_MAX) break
    count++
  }
  return count
}

/** Index, term and chain hash of the nth entry. */
export function pointAt({ entries, chains }: ChainedEntries, nth: number): Base {
  const { index, term } = entries[nth] as LogEntry
  return { index, term, chain: chains.subarray(nth * CHAIN_BYTES, (nth + 1) * CHAIN_BYTES) }
}

/** The nth entry with its chain hash. */
export function storedAt(batch: ChainedEntries, nth: number): StoredEntry {
  const { index, term, kind, payload } = batch.entries[nth] as LogEntry
  return { index, term, kind, payload, chain: pointAt(batch, nth).chain }
}
