/**
 * Leadership transfer to a chosen voter. Thesis 3.10.
 *
 * Pure. The leader stops accepting proposals, sends the target all entries, and then TimeoutNow, which makes the target
 * campaign at once. TimeoutNow may be lost, so each heartbeat repeats it. After `quorumTimeoutTicks` the leader gives
 * up and accepts proposals again. Its heartbeats then carry the number of the ended transfer, so that followers ignore
 * a late TimeoutNow. One that arrives before such a heartbeat costs an election and nothing else, since a leader that
 * ever started a transfer relies on no lease (replication/leader-lease.ts).
 */
import { type NodeId, ticks } from '@hivemind/base'
import { configurationOf, lastIndexOf } from '../log.ts'
import { type Ready, reportError, reportNotLeader, send } from '../ready.ts'
import type { LeaderState, Progress, Raft } from '../state.ts'
import { endIdle } from './heartbeat-interval.ts'
import { laneOf, sendAppends } from './sender.ts'

/** Start a transfer. Without a target, a running transfer continues. */
export function transferLeadership(raft: Raft, ready: Ready, to: NodeId | null, id: number | undefined): void {
  const { leaderState } = raft
  if (leaderState === null) return id === undefined ? undefined : reportNotLeader(raft, ready, id)
  if (to === raft.self || (leaderState.transfer !== null && (to === null || to === leaderState.transfer.to))) return
  const target = to ?? bestTransferTarget(raft, leaderState)
  const progress = target === null ? undefined : leaderState.progress.get(target)
  if (target === null || progress === undefined || !configurationOf(raft.log).voters.includes(target)) {
    const message = to === null ? 'no other voter has replied recently' : `${to} is not a voter of this cluster`
    return id === undefined ? undefined : reportError(ready, id, 'HIVE_RAFT_TRANSFER_TARGET', message)
  }
  leaderState.transfer = { to: target, number: ++leaderState.transfers, elapsedTicks: ticks(0) }
  endIdle(raft, leaderState)
  sendAppends(raft, ready, leaderState, target, progress)
  sendTimeoutNow(raft, ready, leaderState)
}

/** Tell the target to campaign, if it has the whole log. */
export function sendTimeoutNow(raft: Raft, ready: Ready, leaderState: LeaderState): void {
  if (leaderState.transfer === null) return
  const { to, number } = leaderState.transfer
  if (leaderState.progress.get(to)?.match !== lastIndexOf(raft.log)) return
  send(ready, laneOf(leaderState), to, { type: 'timeout-now', term: raft.term, number })
}

/** The recently active voter with the longest log; the first by id among equals. */
export function bestTransferTarget(raft: Raft, leaderState: LeaderState): NodeId | null {
  let best: NodeId | null = null
  for (const id of configurationOf(raft.log).voters) {
    const progress = leaderState.progress.get(id)
    if (progress === undefined || !isRecentlyActive(raft, progress)) continue
    if (best === null || progress.match > (leaderState.progress.get(best)?.match ?? 0)) best = id
  }
  return best
}

export const isRecentlyActive = (raft: Raft, progress: Progress): boolean =>
  progress.hasReplied && progress.silentTicks < raft.times.electionTicksMin
