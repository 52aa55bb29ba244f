/**
 * Leader election, the voter's side: grant votes and pre-votes. Raft 5.2, 5.4.1; thesis 4.2.3 and 9.6.
 *
 * Pure. A node votes even if its own configuration has neither itself nor the candidate: it may not have received the
 * change yet (thesis 4.1).
 *
 * A node whose log is under repair votes as if it still had the lost entries: only for a log that reaches the last of
 * them. Raft 5.4.1 compares no more than the index and term of the last entry, and those are known.
 */
import { type Index, type NodeId, type Term, ticks } from '@hivemind/base'
import type { Message } from '../input.ts'
import { lastIndexOf, lastTermOf } from '../log.ts'
import { type Ready, send } from '../ready.ts'
import { isSticky, resetElectionTimer } from '../role.ts'
import type { Raft } from '../state.ts'
import { requestVote } from './campaign.ts'
import { sendLogTail } from './candidate-catch-up.ts'

type VoteRequest = Message & { type: 'vote-request' }

/** Reply to a candidate. The reply leaves after the vote is durable. */
export function handleVoteRequest(raft: Raft, ready: Ready, from: NodeId, request: VoteRequest): void {
  const granted = request.pre ? mayPreGrant(raft, from, request) : mayGrant(raft, from, request)
  if (granted && !request.pre) {
    raft.votedFor = from
    resetElectionTimer(raft)
  }
  if (granted && request.pre && goesFirst(raft, from, request)) postponeCampaign(raft)
  const term = granted && request.pre ? request.term : raft.term
  send(ready, 'log', from, { type: 'vote-reply', term, granted, pre: request.pre })
  if (request.pre && !isSticky(raft) && !isAtLeast(request, lastTermOf(raft.log), lastIndexOf(raft.log)))
    sendLogTail(raft, ready, from, request)
  if (!granted && request.pre) requestVoteAgain(raft, ready, from)
}

/**
 * Whether the candidate campaigns before this node. All followers notice a crashed leader at the same moment and would
 * otherwise split the vote. Of two pre-candidates that grant each other a pre-vote, the longer log goes first, then the
 * lower id.
 */
const goesFirst = (raft: Raft, from: NodeId, { lastIndex, lastTerm }: VoteRequest): boolean =>
  raft.role === 'follower' ||
  (raft.role === 'pre-candidate' &&
    (from < raft.self || lastIndex !== lastIndexOf(raft.log) || lastTerm !== lastTermOf(raft.log)))

/**
 * Give the candidate one heartbeat interval to win. It may be unable to, so a node that was a pre-candidate itself asks
 * again right after that.
 */
function postponeCampaign(raft: Raft): void {
  const earliest = raft.electionElapsed + raft.times.heartbeatTicks
  raft.electionTimeout = ticks(raft.role === 'follower' ? Math.max(raft.electionTimeout, earliest) : earliest)
  raft.role = 'follower'
  raft.leader = null
  raft.votes.clear()
}

/**
 * The voter denied our pre-vote while it still had a leader. Its own request shows that it has none now, so ask again.
 * Of two nodes at most one denies the other because of its log, so this ends.
 */
function requestVoteAgain(raft: Raft, ready: Ready, voter: NodeId): void {
  if (raft.role !== 'pre-candidate' || raft.votes.get(voter) !== false) return
  raft.votes.delete(voter)
  requestVote(raft, ready, voter, false)
}

/** One vote per term, first come first served, and only for a log with every committed entry. */
function mayGrant(raft: Raft, from: NodeId, request: VoteRequest): boolean {
  const free = raft.votedFor === from || (raft.votedFor === null && raft.leader === null)
  return free && (request.transfer || raft.leaseGrantTicks === 0) && isUpToDate(raft, request)
}

/** A pre-vote binds nothing: every node that could get the real vote gets it. */
function mayPreGrant(raft: Raft, from: NodeId, request: VoteRequest): boolean {
  if (isSticky(raft)) return false
  return request.term > raft.term ? isUpToDate(raft, request) : mayGrant(raft, from, request)
}

/** Raft 5.4.1: the log with the later last term, or with equal terms the longer log. */
const isUpToDate = ({ log, repair }: Raft, candidate: VoteRequest): boolean =>
  isAtLeast(candidate, lastTermOf(log), lastIndexOf(log)) &&
  (repair === null || isAtLeast(candidate, repair.term, repair.index))

const isAtLeast = ({ lastIndex, lastTerm }: VoteRequest, term: Term, index: Index): boolean =>
  lastTerm > term || (lastTerm === term && lastIndex >= index)
