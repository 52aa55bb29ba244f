/**
 * The leader's side of replication: the start of its term, proposals, and replies of members. Raft 5.3, 8.
 *
 * Pure.
 *
 * A new leader accepts proposals at once, and assumes that the logs of its voters end where its own does. One that
 * differs rejects the append, and the leader then searches for the last common entry.
 */
import { type Index, index, LIMITS, type NodeId, ticks } from '@hivemind/base'
import { recordLateReply } from '../adaptive-timeout.ts'
import type { Message, Proposal } from '../input.ts'
import { configurationOf, lastIndexOf, lastWithTermAtMost, sliceOf } from '../log.ts'
import { isSoleVoter, membersOf, votesIn } from '../membership/configuration.ts'
import { changeError } from '../membership/membership-change.ts'
import { appendEntries, type Ready, type Reason, reportError, reportNotLeader } from '../ready.ts'
import type { Configuration, Entry, LeaderState, Progress, Raft } from '../state.ts'
import { advanceCommit } from './commit.ts'
import { countProposal } from './commit-rate.ts'
import { endIdle } from './heartbeat-interval.ts'
import { recordLeaseGrant } from './leader-lease.ts'
import { sendTimeoutNow } from './leadership-transfer.ts'
import { assumeLogMatches, newProgress, probe, recordMatch, recordReply, replicate } from './progress.ts'
import { handleRoundReply } from './read-index.ts'
import { broadcastAppends, sendAppends, sendEmptyAppend } from './sender.ts'

const NOTHING = new Uint8Array(0)

/** Begin the term with a no-op: once it is committed, so is everything before it (Raft 5.4.2, 8). */
export function becomeLeader(raft: Raft, ready: Ready): void {
  const firstIndex = index(lastIndexOf(raft.log) + 1)
  const configuration = configurationOf(raft.log)
  let pendingBytes = 0
  for (const entry of sliceOf(raft.log, raft.commit, lastIndexOf(raft.log))) pendingBytes += entry.payload.length
  const leaderState: LeaderState = {
    firstIndex,
    termDurable: !isSoleVoter(configuration, raft.self),
    progress: new Map(),
    ticks: ticks(1),
    heartbeatElapsed: ticks(0),
    heartbeatInterval: raft.times.heartbeatTicks,
    activeAt: ticks(1),
    diskStallTicks: ticks(0),
    commitStallTicks: ticks(0),
    flushTicks: 0,
    replyDelay: 0,
    pendingBytes,
    commitsDrainAt: 0,
    reads: { context: 0, round: null, waiting: [] },
    transfer: null,
    transfers: 0
  }
  raft.role = 'leader'
  raft.leader = raft.self
  raft.leaderState = leaderState
  raft.elections = 0
  appendEntries(raft, ready, [{ index: firstIndex, term: raft.term, kind: 'noop', payload: NOTHING }])
  trackMembers(raft, leaderState, null, firstIndex)
  for (const [id, progress] of leaderState.progress) if (raft.votes.get(id) === true) assumeLogMatches(progress)
  raft.votes.clear()
  broadcastAppends(raft, ready, leaderState)
}

/** Keep progress for exactly the other members of the configuration in force. */
function trackMembers(raft: Raft, leaderState: LeaderState, before: Configuration | null, next: Index): void {
  const configuration = configurationOf(raft.log)
  const members = membersOf(configuration)
  for (const id of members) {
    if (id !== raft.self && !leaderState.progress.has(id)) leaderState.progress.set(id, newProgress(next))
  }
  for (const [id, progress] of leaderState.progress) {
    if (!members.includes(id)) leaderState.progress.delete(id)
    // A new voter gets the whole quorum timeout for its first reply.
    if (before !== null && votesIn(configuration, id) && !votesIn(before, id)) progress.silentTicks = ticks(0)
  }
}

/** Append all proposals or none. */
export function propose(raft: Raft, ready: Ready, id: number, proposals: readonly Proposal[]): void {
  const { leaderState } = raft
  if (leaderState === null) return reportNotLeader(raft, ready, id)
  const error = proposalError(raft, leaderState, proposals)
  if (error !== null) return reportError(ready, id, error.code, error.message)

  endIdle(raft, leaderState)
  const before = configurationOf(raft.log)
  const first = lastIndexOf(raft.log) + 1
  const entries = proposals.map(({ kind, payload, configuration }, at): Entry => {
    leaderState.pendingBytes += payload.length
    const row = { index: index(first + at), term: raft.term, kind, payload }
    return kind === 'configuration' && configuration !== undefined ? { ...row, configuration } : row
  })
  appendEntries(raft, ready, entries)
  if (configurationOf(raft.log) !== before) trackMembers(raft, leaderState, before, index(first))
  ready.effects.push({
    type: 'accepted',
    lane: 'early',
    id,
    firstIndex: index(first),
    lastIndex: lastIndexOf(raft.log),
    term: raft.term
  })
  countProposal(raft, leaderState)
  broadcastAppends(raft, ready, leaderState)
}

function proposalError(raft: Raft, leaderState: LeaderState, proposals: readonly Proposal[]): Reason | null {
  if (leaderState.transfer !== null) {
    const message = `${raft.self} is transferring leadership to ${leaderState.transfer.to}`
    return { code: 'HIVE_RAFT_NOT_LEADER', message }
  }
  let bytes = 0
  for (const { kind, payload, configuration } of proposals) {
    if (payload.length > LIMITS.entryBytesMax) {
      const message = `an entry has ${payload.length} bytes; at most ${LIMITS.entryBytesMax} are allowed`
      return { code: 'HIVE_RAFT_ENTRY_TOO_LARGE', message }
    }
    bytes += payload.length
    const change = kind === 'configuration' ? changeError(raft, configuration) : null
    if (change !== null) return change
  }
  if (proposals.filter(({ kind }) => kind === 'configuration').length > 1) {
    return {
      code: 'HIVE_RAFT_CHANGE_PENDING',
      message: 'a proposal has two configuration changes; propose the second once the first is committed'
    }
  }
  const count = lastIndexOf(raft.log) - raft.commit + proposals.length
  bytes += leaderState.pendingBytes
  const { proposalsPendingMax, proposalBytesPendingMax } = LIMITS
  if (count <= proposalsPendingMax && bytes <= proposalBytesPendingMax) return null
  const limit = `at most ${proposalsPendingMax} entries and ${proposalBytesPendingMax} bytes may be uncommitted`
  return { code: 'HIVE_BUSY', message: `${limit}; with this proposal there would be ${count} and ${bytes}` }
}

export function handleAppendReply(
  raft: Raft,
  ready: Ready,
  leaderState: LeaderState,
  from: NodeId,
  progress: Progress,
  reply: Message & { type: 'append-reply' }
): void {
  recordLateReply(raft, leaderState, progress)
  recordReply(progress)
  if (!reply.success) return handleRejection(raft, ready, leaderState, from, progress, reply)
  // It has committed more than its leader, so their histories differ. The next append lets it compare the end of ours.
  if (reply.index > lastIndexOf(raft.log)) return probeEnd(raft, progress)
  const before = progress.match
  recordMatch(progress, reply.index)
  if (progress.state === 'probe' && reply.index >= progress.next - 1) replicate(progress)
  if (progress.state === 'snapshot' && progress.match >= raft.log.base.index) replicate(progress)
  advanceCommit(raft, ready, leaderState)
  if (raft.leaderState !== leaderState) return
  sendAppends(raft, ready, leaderState, from, progress)
  if (leaderState.transfer?.to === from && progress.match > before) sendTimeoutNow(raft, ready, leaderState)
}

/** Probe the end of the log, but only after the next heartbeat: releases that do not compare would answer the same. */
function probeEnd(raft: Raft, progress: Progress): void {
  probe(progress, index(lastIndexOf(raft.log) + 1))
  progress.waiting = true
}

/** The logs differ before the append: go back one term at a time. Raft 5.3. */
function handleRejection(
  raft: Raft,
  ready: Ready,
  leaderState: LeaderState,
  from: NodeId,
  progress: Progress,
  reply: Message & { type: 'append-reply' }
): void {
  if (progress.state === 'snapshot') return
  // The member once had `match`. If it denies that, its disk lost entries; at worst some are sent again.
  if (reply.rejected <= progress.match) {
    if (reply.index >= progress.match) return
    progress.match = reply.index
  } else if (progress.state === 'probe' && reply.rejected !== progress.next - 1) {
    return
  }
  const lastCommon = lastWithTermAtMost(raft.log, reply.index, reply.hintTerm)
  // A hint before our memory is used as it is, and the next append becomes a snapshot offer.
  const next = reply.index < raft.log.base.index ? reply.index + 1 : Math.min(reply.rejected, lastCommon + 1)
  probe(progress, index(Math.max(progress.match + 1, next)))
  sendAppends(raft, ready, leaderState, from, progress)
}

export function handleHeartbeatReply(
  raft: Raft,
  ready: Ready,
  leaderState: LeaderState,
  from: NodeId,
  progress: Progress,
  { context, lease }: Message & { type: 'heartbeat-reply' }
): void {
  recordLateReply(raft, leaderState, progress)
  recordReply(progress)
  recordLeaseGrant(leaderState, progress, lease)
  progress.waiting = false
  if (progress.state === 'replicate' && progress.match < progress.next - 1)
    sendEmptyAppend(raft, ready, leaderState, from, progress)
  else sendAppends(raft, ready, leaderState, from, progress)
  handleRoundReply(raft, ready, leaderState, from, context)
}

/** A member has a new connection: messages in flight on the old one are lost. */
export function handleReconnect(raft: Raft, ready: Ready, leaderState: LeaderState, peer: NodeId): void {
  const progress = leaderState.progress.get(peer)
  if (progress === undefined) return
  if (progress.state !== 'snapshot') probe(progress, index(progress.match + 1))
  sendAppends(raft, ready, leaderState, peer, progress)
}
