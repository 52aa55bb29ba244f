/**
 * The entry point: `step` takes one input and returns the effects. Dispatches by the type of the input or message.
 *
 * Pure. Time is the input `tick`, randomness a generator in the state, and I/O the list of effects.
 */
import { type Index, index, type NodeId, type Term, term as toTerm } from '@hivemind/base'
import type { Effect } from './effect.ts'
import { campaign, countVote } from './election/campaign.ts'
import { handleLogTail } from './election/candidate-catch-up.ts'
import { handlePeerClosed, handlePeerEmptied, handlePeerGone, handlePeerOpened } from './election/leader-failure.ts'
import { handleVoteRequest } from './election/vote.ts'
import type { Input, Message } from './input.ts'
import { termIn } from './log.ts'
import { isWellFormed } from './message-validation.ts'
import { finishReady, newReady, type Ready, send } from './ready.ts'
import { advanceCommit } from './replication/commit.ts'
import { handleAppendRequest, handleHeartbeat } from './replication/follower.ts'
import { handleAppendReply, handleHeartbeatReply, propose } from './replication/leader.ts'
import { expireLease } from './replication/leader-lease.ts'
import { transferLeadership } from './replication/leadership-transfer.ts'
import { finishRepair } from './replication/log-repair.ts'
import { readIndex } from './replication/read-index.ts'
import { compactLog, handleSnapshotInstalled, handleSnapshotOffer } from './replication/snapshot.ts'
import { becomeFollower, isElectable, isSticky } from './role.ts'
import { recordFlush } from './slow-disks.ts'
import type { Raft } from './state.ts'
import { checkElectionTimeout, tick } from './tick.ts'

/**
 * Give a node an input.
 *
 * @param raft - changed in place
 * @returns effects in order; see effect.ts for the lanes
 */
export function step(raft: Raft, input: Input): Effect[] {
  const ready = newReady(raft)
  perform(raft, ready, input)
  finishRepair(raft, ready)
  return finishReady(raft, ready)
}

function perform(raft: Raft, ready: Ready, input: Input): void {
  switch (input.type) {
    case 'tick':
      return tick(raft, ready, input.missed ?? 0, input.awake === true)
    case 'clock-jumped':
      return raft.leaderState === null ? undefined : expireLease(raft, raft.leaderState)
    case 'message':
      return receive(raft, ready, input)
    case 'propose':
      return propose(raft, ready, input.id, input.proposals)
    case 'read':
      return readIndex(raft, ready, input.id)
    case 'transfer':
      return transferLeadership(raft, ready, input.to, input.id)
    case 'persisted':
      return handlePersisted(raft, ready, input.index, input.term)
    case 'flushed':
      return raft.leaderState === null ? undefined : recordFlush(raft.leaderState)
    case 'peer-closed':
      return handlePeerClosed(raft, input.peer)
    case 'peer-opened':
      return handlePeerOpened(raft, ready, input.peer)
    case 'peer-gone':
      return handlePeerGone(raft, ready, input.peer)
    case 'peer-emptied':
      return handlePeerEmptied(raft, input.peer)
    case 'compact':
      return compactLog(raft, input.index, input.trailing)
    case 'snapshot-installed':
      return handleSnapshotInstalled(raft, ready, input.from, input.point)
  }
}

/**
 * Validate a message and compare terms (Raft 5.1): after a message of a later term this node is a follower, and a
 * sender with an earlier term gets ours.
 */
function receive(raft: Raft, ready: Ready, { from, message, ownHash }: Input & { type: 'message' }): void {
  if (from === raft.self || !isWellFormed(message)) return
  // A removed member must not depose the leader with its term. Thesis 4.2.3.
  if (raft.leaderState !== null && !raft.leaderState.progress.has(from) && message.type.endsWith('-reply')) return
  if (message.term > raft.term) {
    if (message.type === 'vote-request' && !message.pre && !message.transfer && isSticky(raft)) return
    if (!isPreVote(message)) becomeFollower(raft, ready, message.term, null)
  } else if (message.term < raft.term && message.type !== 'log-tail') {
    return replyToStale(raft, ready, from, message)
  }
  deliver(raft, ready, from, message, ownHash)
}

/** A pre-vote request and its grant name a term that has not begun. Thesis 9.6. */
const isPreVote = (message: Message): boolean =>
  (message.type === 'vote-request' && message.pre) || (message.type === 'vote-reply' && message.pre && message.granted)

/** Tell a stale leader or candidate our term. Raft 5.1. */
function replyToStale(raft: Raft, ready: Ready, from: NodeId, message: Message): void {
  switch (message.type) {
    case 'vote-request':
      return send(ready, 'log', from, { type: 'vote-reply', term: raft.term, granted: false, pre: message.pre })
    case 'append-request':
      return send(ready, 'log', from, {
        type: 'append-reply',
        term: raft.term,
        success: false,
        index: index(0),
        rejected: message.prevIndex,
        hintTerm: toTerm(0)
      })
    case 'snapshot-offer':
    case 'heartbeat':
      return send(ready, 'log', from, { type: 'heartbeat-reply', term: raft.term, context: 0, lease: 0 })
    case 'vote-reply':
    case 'append-reply':
    case 'heartbeat-reply':
    case 'log-tail':
    case 'timeout-now':
      return
  }
}

function deliver(raft: Raft, ready: Ready, from: NodeId, message: Message, ownHash: number | undefined): void {
  const progress = raft.leaderState?.progress.get(from)
  switch (message.type) {
    case 'vote-request':
      return handleVoteRequest(raft, ready, from, message)
    case 'vote-reply':
      return countVote(raft, ready, from, message)
    case 'log-tail':
      return handleLogTail(raft, ready, message)
    case 'append-request':
      if (followSender(raft, ready, from, message)) handleAppendRequest(raft, ready, from, message, ownHash)
      return
    case 'heartbeat':
      if (followSender(raft, ready, from, message)) handleHeartbeat(raft, ready, from, message)
      return
    case 'snapshot-offer':
      if (followSender(raft, ready, from, message)) handleSnapshotOffer(raft, ready, from, message)
      return
    case 'append-reply':
      if (raft.leaderState !== null && progress !== undefined)
        handleAppendReply(raft, ready, raft.leaderState, from, progress, message)
      return
    case 'heartbeat-reply':
      if (raft.leaderState !== null && progress !== undefined)
        handleHeartbeatReply(raft, ready, raft.leaderState, from, progress, message)
      return
    case 'timeout-now':
      if (raft.leader === from && message.number > raft.transfersOver && isElectable(raft)) campaign(raft, ready, true)
  }
}

/** Follow the leader of our term. A term has one leader (Raft 5.2), so messages of a second one are dropped. */
function followSender(raft: Raft, ready: Ready, from: NodeId, message: Message): boolean {
  if (raft.leader !== null && raft.leader !== from) return false
  becomeFollower(raft, ready, message.term, from)
  return true
}

/**
 * Our disk has the log through an entry. The acknowledgement may be late, after another leader replaced the entry, so
 * its term is compared. If the log still has the entry, it has all entries before it too (Raft 5.3).
 */
function handlePersisted(raft: Raft, ready: Ready, through: Index, term: Term): void {
  if (through <= raft.persisted || termIn(raft.log, through) !== term) return
  raft.persisted = through
  const { leaderState } = raft
  if (leaderState === null) return checkElectionTimeout(raft, ready) // A campaign may have waited for the disk alone.
  recordFlush(leaderState)
  if (term === raft.term) leaderState.termDurable = true
  advanceCommit(raft, ready, leaderState)
}
