/**
 * Stalled members: they reply to heartbeats, which needs no disk, but acknowledge none of the entries that they lack.
 * Check-quorum counts them, although they help to commit nothing.
 *
 * Pure. A leader skips no ticks while a member that replies lacks entries (heartbeat-interval.ts), so only `tick`
 * counts.
 */
import { type NodeId, ticks } from '@hivemind/base'
import { lastIndexOf } from '../log.ts'
import type { LeaderState, Raft } from '../state.ts'

export function countStalls({ log, times }: Raft, { progress }: LeaderState): void {
  for (const one of progress.values()) {
    const isWaitedFor = one.hasReplied && one.match < lastIndexOf(log) && one.silentTicks < times.electionTicksMin
    if (isWaitedFor) one.stalledTicks = ticks(one.stalledTicks + 1)
  }
}

/** @returns none unless this node leads */
export function stalledMembers({ leaderState, times }: Raft): readonly NodeId[] {
  const stalled: NodeId[] = []
  for (const [id, { stalledTicks }] of leaderState?.progress ?? [])
    if (stalledTicks >= (times.stallTicks ?? Infinity)) stalled.push(id)
  return stalled
}
