/**
 * The follower's side of replication: appends, heartbeats and the commit index. Raft 5.3.
 *
 * Pure. Replies to appends leave in the log lane, so they report only what is durable. Replies to heartbeats leave
 * early: they only say that this node knows no later leader. A crash cannot make that untrue, since a later leader
 * needs a quorum of durable votes.
 */
import { type Index, index, type NodeId, term } from '@hivemind/base'
import type { Message } from '../input.ts'
import { entryAt, lastIndexOf, lastWithTermAtMost, termIn } from '../log.ts'
import { appendEntries, type Ready, send, truncateEntries } from '../ready.ts'
import type { Entry, Raft } from '../state.ts'
import { commitThrough } from './commit.ts'
import { awaitNextHeartbeat } from './heartbeat-interval.ts'
import { grantLease } from './leader-lease.ts'

type AppendRequest = Message & { type: 'append-request' }

/** @param ownHash - hash of this node's log through the previous entry */
export function handleAppendRequest(
  raft: Raft,
  ready: Ready,
  from: NodeId,
  request: AppendRequest,
  ownHash: number | undefined
): void {
  const { prevIndex, prevTerm, prevHash, entries } = request
  const differs = prevHash !== undefined && ownHash !== undefined && prevHash !== ownHash
  // Entries before our memory are committed, and a leader has all committed entries: the logs are equal that far.
  if (prevIndex < raft.log.base.index)
    return differs ? reportDivergence(ready, from, prevIndex) : acceptAppend(raft, ready, from, raft.commit)
  if (termIn(raft.log, prevIndex) !== prevTerm) return rejectAppend(raft, ready, from, request)
  // Logs with an equal entry are equal up to there (Raft 5.3), unless a disk went back in time and its node voted
  // again.
  if (differs) return reportDivergence(ready, from, prevIndex)

  const conflict = mergeEntries(raft, ready, entries)
  if (conflict !== null) return reportDivergence(ready, from, conflict)
  const last = index(prevIndex + entries.length)
  raft.leaderMatch = index(Math.max(raft.leaderMatch, last))
  commitThrough(raft, ready, index(Math.min(request.commit, last)))
  acceptAppend(raft, ready, from, last)
}

/**
 * Add entries whose predecessor is in the log; conflicting entries are replaced. Raft 5.3.
 *
 * @returns null, or the first index at which no correct node has another entry: it is committed, or of the same term.
 *   The log is unchanged then
 */
export function mergeEntries(raft: Raft, ready: Ready, entries: readonly Entry[]): Index | null {
  let known = 0
  for (const entry of entries) {
    if (termIn(raft.log, entry.index) !== entry.term) break
    if (!hasSameContent(entryAt(raft.log, entry.index), entry)) return entry.index
    known++
  }
  const added = known === 0 ? entries : entries.slice(known)
  const first = added[0]?.index
  if (first === undefined) return null
  if (first <= raft.commit) return first
  if (first <= lastIndexOf(raft.log)) truncateEntries(raft, ready, first)
  appendEntries(raft, ready, added)
  return null
}

/** @param own - undefined for an entry that is no longer in memory */
const hasSameContent = (own: Entry | undefined, { kind, payload }: Entry): boolean =>
  own === undefined ||
  own.payload === payload ||
  (own.kind === kind && own.payload.length === payload.length && own.payload.every((byte, at) => byte === payload[at]))

/** Tell the leader that our log equals its own through an index. */
export function acceptAppend(raft: Raft, ready: Ready, to: NodeId, through: Index): void {
  send(ready, 'log', to, {
    type: 'append-reply',
    term: raft.term,
    success: true,
    index: through,
    rejected: index(0),
    hintTerm: term(0)
  })
}

function reportDivergence(ready: Ready, from: NodeId, at: Index): void {
  ready.effects.push({ type: 'diverged', lane: 'early', from, index: at })
}

/** Tell the leader where the logs may still be equal: our last entry whose term is at most the leader's `prevTerm`. */
function rejectAppend(raft: Raft, ready: Ready, to: NodeId, { prevIndex, prevTerm }: AppendRequest): void {
  if (prevIndex <= raft.commit) return reportDivergence(ready, to, prevIndex) // A leader has all committed entries.
  const hint = index(Math.max(lastWithTermAtMost(raft.log, prevIndex, prevTerm), raft.commit))
  const hintTerm = termIn(raft.log, hint) ?? raft.log.base.term
  send(ready, 'log', to, {
    type: 'append-reply',
    term: raft.term,
    success: false,
    index: hint,
    rejected: prevIndex,
    hintTerm
  })
}

/**
 * A leader sends no higher commit index than the entries that it knows us to have. Under repair that knowledge may be
 * older than the damage, so only entries that a leader has confirmed since the start are committed.
 */
export function handleHeartbeat(
  raft: Raft,
  ready: Ready,
  from: NodeId,
  heartbeat: Message & { type: 'heartbeat' }
): void {
  awaitNextHeartbeat(raft, heartbeat.next ?? 0)
  const through = raft.repair === null ? lastIndexOf(raft.log) : Math.min(raft.leaderMatch, lastIndexOf(raft.log))
  commitThrough(raft, ready, index(Math.min(heartbeat.commit, through)))
  raft.transfersOver = Math.max(raft.transfersOver, heartbeat.transfersOver)
  const lease = grantLease(raft, heartbeat.lease)
  send(ready, 'early', from, { type: 'heartbeat-reply', term: raft.term, context: heartbeat.context, lease })
}
