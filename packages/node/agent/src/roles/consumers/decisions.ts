/**
 * The decisions of a durable consumer: where it goes on, how a failing batch is narrowed, and when its checkpoint is
 * written. Pure.
 */
import { backoffMs, type Index, index as toIndex } from '@hivemind/base'
import type { Checkpoint, Consumer } from '@hivemind/control'
import type { ConsumerOutcome } from '@hivemind/role/protocol'
import type { EventBatch } from '../../events/local-events.ts'
import { readPosition } from '../../history/position.ts'
import type { ConsumerStatus } from '../process/local-status.ts'

export const BATCH = { eventsMax: 1_000, bytesMax: 1024 * 1024 } as const
const RETRY_MS = 100
const RETRY_MS_MAX = 10_000
const CHECKPOINT_MS = 3_000
/** A checkpoint is itself an ignored entry, so one for each of those would never let the log rest. */
const IGNORED_ENTRIES_MAX = 1_000

/** What holds a consumer up. */
export interface Obstacle
  extends Pick<ConsumerStatus, 'entry' | 'error' | 'skipTo' | 'offer' | 'unreadFrom' | 'mayRepeat'> {
  readonly state: Exclude<ConsumerStatus['state'], 'starting' | 'running' | 'stalled' | 'unconfirmed'>
}

/** These last until a move, or the role's next start. A repair of the database or a late checkpoint ends the others. */
const FINAL_STATES: ReadonlySet<Obstacle['state']> = new Set(['invalid', 'compacted', 'lost', 'unread'])

export const isRetried = ({ state }: Obstacle): boolean => !FINAL_STATES.has(state)

/** The grant and the code with which a node runs a consumer. */
export interface Tenure {
  readonly fence: Index
  /** Whether the log has given the node another version by now. */
  readonly isOutdated: boolean
}

/** The last entry that a consumer may read. Later ones belong to its successor, next version or next holder. */
export const lastAllowed = (
  { retirement, switchedIndex, formerHolder }: Consumer,
  { fence, isOutdated }: Tenure
): number =>
  Math.min(
    retirement?.index ?? Infinity,
    isOutdated ? (switchedIndex ?? Infinity) : Infinity,
    formerHolder?.fence === fence ? formerHolder.endedIndex - 1 : Infinity
  )

/**
 * Whether a checkpoint says where a retired consumer has ended. A node's own file notes every clean stop, because the
 * node may miss the update that retires the consumer.
 */
export const isFinal = ({ retirement, member }: Consumer, { stoppedAt }: Checkpoint): boolean =>
  retirement !== undefined && stoppedAt !== undefined && (member !== '' || stoppedAt >= retirement.index)

/** What the log says about a position. */
export type PositionStatus =
  | { readonly state: 'kept'; readonly index: Index }
  | { readonly state: 'compacted' | 'lost'; readonly index: Index | null; readonly error: string }

/** How far a consumer has got, according to the log, its checkpoint and its store. */
export interface ConsumerPositions {
  readonly record: Pick<Consumer, 'start' | 'movedIndex' | 'target' | 'skips' | 'skipped' | 'barrier' | 'recoveries'>
  readonly checkpoint: Checkpoint
  readonly resumes: boolean
  /** The last applied event: what `resume` has returned, or without `resume` what the checkpoint says. */
  readonly applied: string | null
}

/** The entry to which an admin has moved a consumer, unless its checkpoint has followed that move. */
export const pendingTarget = ({
  record,
  checkpoint
}: Pick<ConsumerPositions, 'record' | 'checkpoint'>): Index | null =>
  record.movedIndex > checkpoint.movedIndex && !record.skips ? record.target : null

/** To confirm an empty store, an admin moves the consumer to where it once started. */
export const misplacement = ({ start }: ConsumerPositions['record'], error: string): Obstacle => ({
  state: 'misplaced',
  entry: null,
  error,
  skipTo: null,
  ...(start !== null && { offer: start + 1 })
})

/** @param confirmed - the entry that the consumer had reached with its last commit; null if that is unknown */
export function missingRow(
  { record, checkpoint }: Pick<ConsumerPositions, 'record' | 'checkpoint'>,
  confirmed: Index | null,
  found: string
): Obstacle {
  const reached =
    confirmed === null
      ? `its last checkpoint is at entry ${checkpoint.scanned}, and it may have applied later events too`
      : `it has applied the events up to entry ${confirmed}`
  return { ...misplacement(record, `${found}, but ${reached}`), state: 'missing', skipTo: confirmed }
}

/** What a checkpoint has scanned or skipped counts only for a store that has the same last event. */
const trustedScan = ({ checkpoint, applied }: ConsumerPositions): Index | null =>
  applied === checkpoint.applied ? checkpoint.scanned : null

/** The position on which `startOf` depends, if any. One that a checkpoint vouches for may be long compacted. */
export function positionToCheck(positions: ConsumerPositions): string | null {
  const matters = pendingTarget(positions) === null ? trustedScan(positions) === null : positions.resumes
  return matters ? positions.applied : null
}

/**
 * The entry after which a consumer goes on, or why it cannot.
 *
 * @param status - of `positionToCheck`; null if there is none
 */
export function startOf(positions: ConsumerPositions, status: PositionStatus | null): Index | 'oldest' | Obstacle {
  const target = pendingTarget(positions)
  // A store that is beyond the target wins. A holder may have followed the move, and crashed before its checkpoint.
  if (target !== null && status?.state === 'kept' && status.index > target)
    return toIndex(Math.max(status.index, trustedScan(positions) ?? 0))
  if (target !== null) return target
  if (status === null) return trustedScan(positions) ?? positions.record.start ?? 'oldest'
  if (status.state === 'kept') return status.index
  const { state, index: entry, error } = status
  return { state, entry, error, skipTo: state === 'lost' ? forkOf(positions) : null }
}

/** Whether only the store says where the consumer is, and neither a checkpoint nor an admin. */
export const reliesOnStore = (positions: ConsumerPositions): boolean =>
  pendingTarget(positions) === null && trustedScan(positions) === null

/** The stored position has survived a restore, but events that were appended for that work have not. */
export const lostFollowUps = (stored: Index, followUp: string): Obstacle => ({
  state: 'lost',
  entry: null,
  skipTo: stored,
  error: `the events that it has appended, up to position ${followUp}, are not all in this log`
})

/**
 * The entries that are repeated because the store has gone back; null if it has not, or if a move explains that.
 *
 * @param after - the entry after which the consumer goes on
 */
export function rewindOf(positions: ConsumerPositions, after: number): string | null {
  const { applied, checkpoint } = positions
  const [stored = 0, reached = 0] = [applied, checkpoint.applied].map(position => readPosition(position ?? '')?.index)
  if (!reliesOnStore(positions) || stored >= reached) return null
  return (
    `its store was rolled back, so it repeats ${after + 1 >= reached ? 'entry' : `entries ${after + 1} to`} ` +
    `${reached}`
  )
}

/**
 * A store that has gone back replays by itself, except across its barrier. There the consumer would do work that was
 * another's at the time, or apply events that an admin has skipped. `role seek --to stored` allows it.
 *
 * @param after - the entry after which the consumer would go on
 */
export function barredRewind(positions: ConsumerPositions, after: number): Obstacle | null {
  const { record, checkpoint } = positions
  const { barrier = 0 } = record
  const isAllowed = record.movedIndex > checkpoint.movedIndex && record.target === null
  if (!reliesOnStore(positions) || after >= barrier || (checkpoint.scanned ?? 0) < barrier || isAllowed) return null
  const error = `its store has gone back to entry ${after}, which is before a split, a merge or a forgotten skip at entry ${barrier}`
  return { state: 'rewound', entry: null, skipTo: null, error }
}

/**
 * A consumer that starts with the oldest event accepts what was compacted before it existed, and nothing since. The log
 * does not record when it was compacted, so a second start counts every compacted entry as missing.
 *
 * @param first - the last entry that the log no longer has
 * @param isLatecomer - whether other nodes had this consumer before this one
 */
export function startAtOldest({ checkpoint }: ConsumerPositions, first: Index, isLatecomer: boolean): Index | Obstacle {
  const isFirstStart = !isLatecomer && checkpoint.applied === null && first <= checkpoint.movedIndex
  if (first === 0 || isFirstStart) return first
  const missed = isLatecomer ? 'that other nodes have applied' : 'that it needs'
  const error = `the log now begins at entry ${first + 1}, so the consumer may be missing events ${missed}`
  return { state: 'compacted', entry: null, skipTo: null, error }
}

/** The entry that an admin has told the consumer to leave out; null for none. */
export const skippedEntry = ({ skips, target }: ConsumerPositions['record']): Index | null => (skips ? target : null)

export const isSkipped = (record: ConsumerPositions['record'], index: number): boolean =>
  index === skippedEntry(record) || record.skipped?.includes(toIndex(index)) === true

/** End a batch at its first skipped entry, without those events. Passing that entry then depends on no later event. */
export function withoutSkipped(batch: EventBatch, record: ConsumerPositions['record']): EventBatch {
  if (record.skips === undefined && record.skipped === undefined) return batch
  const skipped = batch.events.find(event => isSkipped(record, event.index))
  if (skipped === undefined) return batch
  const { index, position } = skipped
  return { events: batch.events.filter(event => event.index < index), scanned: { index: toIndex(index), position } }
}

/** End a batch before the first event that the consumer owes and its code does not read, or else stop at that event. */
export function untilUnread(batch: EventBatch, types: readonly string[]): EventBatch | Obstacle {
  const unread = batch.events.find(({ type }) => !types.includes(type))
  if (unread === undefined) return batch
  const { index: entry, type } = unread
  const events = batch.events.filter(({ index }) => index < entry)
  const last = events.at(-1)
  if (last !== undefined) return { events, scanned: { index: toIndex(last.index), position: last.position } }
  return {
    state: 'unread',
    entry,
    skipTo: entry,
    error: `this version does not read ${type}, and no other consumer has taken that over`
  }
}

/** Where this history has parted from that of a lost position. The store has all events before it, and none after. */
function forkOf({ record: { recoveries }, checkpoint: { scanned } }: ConsumerPositions): Index | null {
  if (scanned === null) return recoveries.at(-1) ?? null
  return recoveries.find(recovery => recovery > scanned) ?? scanned
}

/** Batches have at most `limit` events, until the consumer has passed the entry `through`. */
export interface Narrowing {
  readonly limit: number
  readonly through: number
}

export const batchLimit = (narrowing: Narrowing | null, scanned: number): number =>
  narrowing !== null && scanned < narrowing.through ? narrowing.limit : BATCH.eventsMax

export type BatchFailure =
  | { readonly type: 'failed' | 'crashed'; readonly error: string; readonly stack?: string | undefined }
  | { readonly type: 'invalid'; readonly offset: number; readonly error: string }

export type CallOutcome = ConsumerOutcome | BatchFailure

export interface Setback {
  readonly narrowing: Narrowing
  /** Null if the events before an invalid one are still to be applied. */
  readonly obstacle: Obstacle | null
}

/**
 * Narrow a batch down to the event that fails, by halving it. Each crash costs a restart, so after one the events go
 * singly at once.
 *
 * @param indexes - of the events in the batch. Events about nodes may share one, and cannot be separated then.
 */
export function setbackOf(indexes: readonly number[], failure: BatchFailure): Setback {
  const { error } = failure
  const [first = 0] = indexes
  if (failure.type === 'invalid') {
    const valid = indexes.indexOf(indexes[failure.offset] ?? first)
    const narrowing = { limit: Math.max(1, valid), through: first }
    return { narrowing, obstacle: valid > 0 ? null : { state: 'invalid', entry: first, error, skipTo: first } }
  }
  const entries = new Set(indexes).size
  const limit = failure.type === 'crashed' ? 1 : Math.ceil(entries / 2)
  const entry = entries === 1 ? first : null
  return {
    narrowing: { limit, through: indexes.at(-1) ?? first },
    obstacle: { state: 'failing', entry, error, skipTo: entry }
  }
}

/** The entry that all events of a batch come from; null if there are several. */
export const onlyEntryOf = (events: ReadonlyArray<{ readonly index: number }>): number | null =>
  events[0]?.index === events.at(-1)?.index ? (events[0]?.index ?? null) : null

export const retryDelayMs = (failures: number): number => backoffMs(failures, RETRY_MS, RETRY_MS_MAX)

/** How long progress may stay unwritten; null if it is not worth a checkpoint. */
export function checkpointDelayMs(written: Checkpoint, present: Checkpoint): number | null {
  if (present.scanned === null) return null
  // Until these are written, the next holder would make the decision again, perhaps with another result.
  if (written.scanned === null || present.movedIndex !== written.movedIndex) return 0
  // A successor relies on the note of a stop, so it must neither be late nor outlast the stop.
  if (present.stoppedAt !== written.stoppedAt) return 0
  // Until this is written, the next holder takes the consumer for a new one, and accepts a store without its position.
  if (written.applied === null && present.applied !== null) return 0
  const hasProgressed = present.applied !== written.applied || present.scanned - written.scanned >= IGNORED_ENTRIES_MAX
  return hasProgressed ? CHECKPOINT_MS : null
}
