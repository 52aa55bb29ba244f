/**
 * What a leader sends: appends, heartbeats, snapshot offers. Raft 5.3; thesis 10.2 for batching and pipelining.
 *
 * Pure. Messages leave in the early lane, while the leader's own disk is still writing: it is only one of the disks
 * that must have an entry (thesis 10.2.1).
 */
import { index, LIMITS, type NodeId } from '@hivemind/base'
import { batchAfter, lastIndexOf, termIn } from '../log.ts'
import { type Ready, send } from '../ready.ts'
import type { Entry, LeaderState, Progress, Raft } from '../state.ts'
import { areWritesSparse } from './commit-rate.ts'
import { endIdle, nextHeartbeatTicks } from './heartbeat-interval.ts'
import { leaseRequest } from './leader-lease.ts'
import { awaitSnapshot, maySend, recordSent } from './progress.ts'
import { stalledMembers } from './stalled-members.ts'

const NO_ENTRIES: readonly Entry[] = []

/** The lane for a leader's messages. election/campaign.ts explains why a sole voter must first write its term. */
export const laneOf = (leaderState: LeaderState): 'log' | 'early' => (leaderState.termDurable ? 'early' : 'log')

/** Send a member the entries that it lacks, as many as may be in flight. A probe is sent even without new entries. */
export function sendAppends(raft: Raft, ready: Ready, leaderState: LeaderState, to: NodeId, progress: Progress): void {
  const last = lastIndexOf(raft.log)
  while (maySend(progress) && (progress.next <= last || progress.state === 'probe')) {
    const entries = batchAfter(raft.log, index(progress.next - 1), LIMITS.appendEntriesMax, LIMITS.appendBytesMax)
    if (!sendAppend(raft, ready, leaderState, to, progress, entries)) return
    recordSent(progress, index(progress.next + entries.length - 1))
  }
}

/**
 * Send one append from `next` on, or offer a snapshot if the entry before it is no longer in memory.
 *
 * @returns whether an append was sent
 */
function sendAppend(
  raft: Raft,
  ready: Ready,
  leaderState: LeaderState,
  to: NodeId,
  progress: Progress,
  entries: readonly Entry[]
): boolean {
  const prevIndex = index(progress.next - 1)
  const prevTerm = termIn(raft.log, prevIndex)
  if (prevTerm === null) {
    offerSnapshot(raft, ready, leaderState, to, progress)
    return false
  }
  send(ready, laneOf(leaderState), to, {
    type: 'append-request',
    term: raft.term,
    prevIndex,
    prevTerm,
    commit: raft.commit,
    entries
  })
  progress.commitSent = raft.commit
  progress.awaitingReply = true
  endIdle(raft, leaderState) // An append has no `next`, so the follower expects a heartbeat soon.
  return true
}

/** Ask a member whether it received everything, with an empty append at the end of the stream. */
export function sendEmptyAppend(
  raft: Raft,
  ready: Ready,
  leaderState: LeaderState,
  to: NodeId,
  progress: Progress
): void {
  sendAppend(raft, ready, leaderState, to, progress, NO_ENTRIES)
}

/** Tell a member that lacks entries which are no longer in memory to fetch committed history. Raft 7. */
export function offerSnapshot(
  raft: Raft,
  ready: Ready,
  leaderState: LeaderState,
  to: NodeId,
  progress: Progress
): void {
  awaitSnapshot(progress)
  progress.awaitingReply = true
  endIdle(raft, leaderState)
  const lastTerm = termIn(raft.log, raft.commit) ?? raft.log.base.term
  send(ready, laneOf(leaderState), to, { type: 'snapshot-offer', term: raft.term, index: raft.commit, lastTerm })
}

function sendHeartbeat(raft: Raft, ready: Ready, leaderState: LeaderState, to: NodeId, progress: Progress): void {
  // At most what the member is known to have: entries after that may differ from ours.
  const commit = index(Math.min(raft.commit, progress.match))
  progress.commitSent = commit
  progress.awaitingReply = true
  const { reads, transfer, transfers } = leaderState
  const next = nextHeartbeatTicks(raft, leaderState)
  const stalled = stalledMembers(raft)
  send(ready, laneOf(leaderState), to, {
    type: 'heartbeat',
    term: raft.term,
    commit,
    context: reads.round === null ? 0 : reads.context,
    transfersOver: transfer === null ? transfers : transfer.number - 1,
    lease: leaseRequest(raft, leaderState),
    // Until the first entry of its term is committed, a leader does not know what earlier leaders have committed.
    leaderCommit: index(Math.max(raft.commit, leaderState.firstIndex)),
    ...(next > raft.times.heartbeatTicks ? { next } : {}),
    ...(stalled.length > 0 ? { stalled } : {})
  })
}

export function broadcastHeartbeat(raft: Raft, ready: Ready, leaderState: LeaderState): void {
  for (const [to, progress] of leaderState.progress) sendHeartbeat(raft, ready, leaderState, to, progress)
}

export function broadcastAppends(raft: Raft, ready: Ready, leaderState: LeaderState): void {
  for (const [to, progress] of leaderState.progress) sendAppends(raft, ready, leaderState, to, progress)
}

/**
 * Send the new commit index to members without an append in flight; to the others the next append brings it. Under a
 * stream of writes a heartbeat for each commit would be half of all messages, so `commitTicks` limits them: the next
 * append or a later tick brings the commit index then. Sparse writes are exempt, because readers on the members would
 * wait long for that append, and then for its write to disk.
 */
export function sendCommitIndex(raft: Raft, ready: Ready, leaderState: LeaderState): void {
  const intervalTicks = areWritesSparse(raft, leaderState) ? 0 : (raft.times.commitTicks ?? 0)
  for (const [to, progress] of leaderState.progress) {
    const elapsed = leaderState.ticks - progress.commitSentAt
    if (!needsCommitIndex(raft, progress) || elapsed < intervalTicks) continue
    progress.commitSentAt = leaderState.ticks
    sendHeartbeat(raft, ready, leaderState, to, progress)
  }
}

/** Whether `sendCommitIndex` has something to send, now or at a later tick. */
export function hasUnsentCommitIndex(raft: Raft, { progress }: LeaderState): boolean {
  for (const one of progress.values()) if (needsCommitIndex(raft, one)) return true
  return false
}

const needsCommitIndex = ({ commit }: Raft, { state, inFlight, commitSent, match }: Progress): boolean =>
  state === 'replicate' && inFlight.length === 0 && commitSent < Math.min(commit, match)
