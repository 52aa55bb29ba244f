/**
 * Stalled members: they reply to heartbeats, which needs no disk, but acknowledge none of the entries that they lack.
 * Check-quorum counts them, although they help to commit nothing.
 *
 * When nothing has been committed for as long, every member that lacks the next entry is stalled, whatever the reason.
 * Others may take such a member for healthy, for example if only its link to the leader is broken.
 *
 * Pure. A leader skips no ticks while a member that replies lacks entries (heartbeat-interval.ts), so only `tick`
 * counts. The same holds while entries are not committed.
 */
import { type NodeId, ticks } from '@hivemind/base'
import { lastIndexOf } from '../log.ts'
import type { LeaderState, Raft } from '../state.ts'

export function countStalls({ log, commit, times }: Raft, leaderState: LeaderState): void {
  if (commit < lastIndexOf(log)) leaderState.commitStallTicks = ticks(leaderState.commitStallTicks + 1)
  for (const one of leaderState.progress.values()) {
    const isWaitedFor = one.hasReplied && one.match < lastIndexOf(log) && one.silentTicks < times.electionTicksMin
    if (isWaitedFor) one.stalledTicks = ticks(one.stalledTicks + 1)
  }
}

/** @returns none unless this node leads */
export function stalledMembers({ leaderState, commit, times }: Raft): readonly NodeId[] {
  if (leaderState === null || times.stallTicks === undefined) return []
  const { commitStallTicks, firstIndex, progress } = leaderState
  const awaited = commitStallTicks < times.stallTicks ? 0 : Math.max(commit + 1, firstIndex)
  const stalled: NodeId[] = []
  for (const [id, { stalledTicks, match }] of progress)
    if (stalledTicks >= times.stallTicks || match < awaited) stalled.push(id)
  return stalled
}
