/**
 * The two timeouts that follow slow disks: a candidate's wait for votes, and a leader's wait for its own disk.
 *
 * Pure. Heartbeats need no disk, so no other timeout changes, and a silent leader is noticed as fast as ever.
 */
import { backoffMs, ticks } from '@hivemind/base'
import { DELAY_FACTOR } from './adaptive-timeout.ts'
import { lastIndexOf } from './log.ts'
import { randomElectionTimeout } from './role.ts'
import type { LeaderState, Raft } from './state.ts'

/**
 * A vote arrives after two flushes, the candidate's and the voter's, so a candidate doubles its wait after each failed
 * election. The elections of other candidates count too, because the voters take turns, and all need the same disks.
 */
export function backOff(raft: Raft): void {
  const { backoff } = raft.times
  const failed = raft.elections - 1
  if (backoff === undefined || failed === 0) return
  raft.electionTimeout = ticks(backoffMs(failed, backoff.firstTicks, backoff.ticksMax))
}

/** A denied vote shows a rival rather than a slow disk, so a split vote is repeated as soon as ever. */
export function endBackoff(raft: Raft): void {
  if (raft.times.backoff === undefined || raft.elections === 1) return
  raft.electionTimeout = ticks(Math.min(raft.electionTimeout, raft.electionElapsed + randomElectionTimeout(raft)))
}

/**
 * Whether the candidate that this node voted for may still win. A voter with a slow disk sends its vote and the
 * pre-votes that waited behind it at the same moment. A node that campaigned on them at once would depose the winner,
 * in every election, so it first waits for one heartbeat interval.
 */
export const awaitsOtherCandidate = ({ times, elections, votedFor, self }: Raft): boolean =>
  times.backoff !== undefined && elections > 0 && votedFor !== null && votedFor !== self

/**
 * A tick has passed. While no quorum is ahead of this node's disk, another leader would be no faster, so the wait
 * counts like a slow flush. Otherwise the first flush after all disks have become slow would depose the leader.
 */
export function countDiskStall({ persisted, commit, log }: Raft, leaderState: LeaderState): void {
  leaderState.diskStallTicks = ticks(persisted < lastIndexOf(log) ? leaderState.diskStallTicks + 1 : 0)
  if (commit <= persisted) leaderState.flushTicks = Math.max(leaderState.flushTicks, leaderState.diskStallTicks)
}

export function recordFlush(leaderState: LeaderState): void {
  leaderState.flushTicks = Math.max(leaderState.flushTicks, leaderState.diskStallTicks)
  leaderState.diskStallTicks = ticks(0)
}

/** For so long a leader waits for its disk, going by its flushes alone. */
export const slowDiskTimeout = ({ leaderState, times }: Raft): number =>
  Math.min(DELAY_FACTOR * (leaderState?.flushTicks ?? 0), times.diskTimeoutTicksMax ?? 0)
