/**
 * ReadIndex: linearizable reads without a log entry. One round of heartbeats proves that the leader still leads. Thesis
 * 6.4.
 *
 * Pure. There is one round at a time; reads that arrive meanwhile share the next. Rounds are numbered and only their
 * own replies count, so a late reply cannot confirm a newer read. The read index is the commit index at the start of
 * the round. No round starts before the leader has committed an entry of its own term: until then it may not know what
 * earlier leaders committed.
 */
import { LIMITS, type NodeId } from '@hivemind/base'
import { configurationOf } from '../log.ts'
import { hasQuorum } from '../membership/quorum.ts'
import { type Ready, reportError, reportNotLeader } from '../ready.ts'
import type { LeaderState, Raft } from '../state.ts'
import { endIdle } from './heartbeat-interval.ts'
import { holdsLease } from './leader-lease.ts'
import { broadcastHeartbeat } from './sender.ts'

export function readIndex(raft: Raft, ready: Ready, id: number): void {
  const { leaderState } = raft
  if (leaderState === null) return reportNotLeader(raft, ready, id)
  if (leaderState.reads.waiting.length >= LIMITS.requestsPendingMax)
    return reportError(ready, id, 'HIVE_BUSY', `too many pending reads; the limit is ${LIMITS.requestsPendingMax}`)
  endIdle(raft, leaderState)
  if (holdsLease(raft, leaderState)) {
    ready.effects.push({ type: 'read-ready', lane: 'early', id, index: raft.commit })
    return
  }
  leaderState.reads.waiting.push(id)
  startReadRound(raft, ready, leaderState)
}

export function startReadRound(raft: Raft, ready: Ready, leaderState: LeaderState): void {
  const { reads } = leaderState
  if (reads.round !== null || reads.waiting.length === 0 || raft.commit < leaderState.firstIndex) return
  reads.context++
  reads.round = { index: raft.commit, ids: reads.waiting, replied: new Set([raft.self]) }
  reads.waiting = []
  if (!confirmReads(raft, ready, leaderState)) broadcastHeartbeat(raft, ready, leaderState)
}

export function handleRoundReply(
  raft: Raft,
  ready: Ready,
  leaderState: LeaderState,
  from: NodeId,
  context: number
): void {
  const { round } = leaderState.reads
  if (round === null || context !== leaderState.reads.context) return
  round.replied.add(from)
  if (confirmReads(raft, ready, leaderState)) startReadRound(raft, ready, leaderState)
}

function confirmReads(raft: Raft, ready: Ready, leaderState: LeaderState): boolean {
  const { round } = leaderState.reads
  if (round === null || !hasQuorum(configurationOf(raft.log), id => round.replied.has(id))) return false
  leaderState.reads.round = null
  for (const id of round.ids) ready.effects.push({ type: 'read-ready', lane: 'early', id, index: round.index })
  return true
}
