/**
 * The node's next deadline, so that the caller can sleep until then instead of delivering every tick.
 *
 * Pure. `idleTicks` may be lower than the real number, never higher. `advance` counts the same as so many ticks would:
 * a new counter in tick.ts needs a line here too.
 */
import { ticks } from '@hivemind/base'
import { fadeDelays } from './adaptive-timeout.ts'
import { lastIndexOf } from './log.ts'
import { countSilence, hasPendingWork, isReplyExpected } from './replication/heartbeat-interval.ts'
import { hasUnsentCommitIndex } from './replication/sender.ts'
import type { LeaderState, Progress, Raft } from './state.ts'
import { checkQuorumTicks, isQuorumActive } from './tick.ts'

/** The timeout for replies fades by less than this before the next deadline. */
const SHRINKS_MAX = 8

/** @returns how many of the next ticks have no effect if the node gets no other input; 0 if the next one may have */
export function idleTicks(raft: Raft): number {
  if (raft.leaderState !== null) return Math.max(0, leaderIdleTicks(raft, raft.leaderState))
  return Math.max(0, raft.electionTimeout - raft.electionElapsed - 1)
}

function leaderIdleTicks(raft: Raft, leaderState: LeaderState): number {
  if (raft.persisted < lastIndexOf(raft.log) || !isQuorumActive(raft, leaderState)) return 0
  if (hasUnsentCommitIndex(raft, leaderState) || hasPendingWork(raft, leaderState)) return 0
  let idle = leaderState.heartbeatInterval - leaderState.heartbeatElapsed - 1
  for (const progress of leaderState.progress.values()) {
    if (progress.state === 'snapshot') return 0
    if (isReplyExpected(raft, progress)) idle = Math.min(idle, ticksUntilSilent(raft, leaderState, progress) - 1)
  }
  return idle
}

/** When a member without a reply will count as silent. One that already does changes nothing by staying so. */
function ticksUntilSilent(raft: Raft, leaderState: LeaderState, { silentTicks }: Progress): number {
  const left = checkQuorumTicks(raft, leaderState) - silentTicks
  if (left <= 0) return Infinity
  let after = Math.max(1, left - SHRINKS_MAX)
  while (silentTicks + after < checkQuorumTicks(raft, leaderState, after)) after++
  return after
}

/** Let `count` ticks pass at once, at most `idleTicks`. */
export function advance(raft: Raft, count: number): void {
  raft.leaseGrantTicks = ticks(Math.max(0, raft.leaseGrantTicks - count))
  fadeDelays(raft, count)
  const { leaderState } = raft
  if (leaderState === null) {
    raft.electionElapsed = ticks(raft.electionElapsed + count)
    return
  }
  leaderState.ticks = ticks(leaderState.ticks + count)
  countSilence(raft, leaderState, count)
  leaderState.diskStallTicks = ticks(0)
  leaderState.heartbeatElapsed = ticks(leaderState.heartbeatElapsed + count)
}
