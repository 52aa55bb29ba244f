/**
 * Tells a stream of writes from sparse ones, with a leaky bucket of committed entries.
 *
 * Pure. The bucket is kept as the tick at which it will be empty, so an idle leader has nothing to count.
 */
import type { LeaderState, Raft } from '../state.ts'

/** Writes are sparse while the bucket empties within this time, so that a short burst is not taken for a stream. */
const BURST_TICKS = 3
/** The size of the bucket. It limits how long a stream is remembered after its end. */
const FULL_TICKS = 8

/** What a proposal adds to the bucket if it follows an announcement so closely that this is still unanswered. */
const OVERTAKING_ENTRIES = 8

export function countCommitted({ times }: Raft, leaderState: LeaderState, entries: number): void {
  if (times.sparseEntriesPerTick === undefined) return
  const { ticks, commitsDrainAt } = leaderState
  const drainAt = Math.max(ticks, commitsDrainAt) + entries / times.sparseEntriesPerTick
  leaderState.commitsDrainAt = Math.min(drainAt, ticks + FULL_TICKS)
}

/**
 * Count a proposal before it is sent. A client that writes again as soon as it has its answer is a stream at any rate,
 * because its next append arrives about as early as an announcement, which would only slow it down.
 */
export function countProposal(raft: Raft, leaderState: LeaderState): void {
  for (const { commitSentAt, inFlight, awaitingReply } of leaderState.progress.values()) {
    if (commitSentAt === leaderState.ticks && inFlight.length === 0 && awaitingReply)
      return countCommitted(raft, leaderState, OVERTAKING_ENTRIES)
  }
}

export const areWritesSparse = ({ times }: Raft, { ticks, commitsDrainAt }: LeaderState): boolean =>
  times.sparseEntriesPerTick !== undefined && commitsDrainAt <= ticks + BURST_TICKS
