/**
 * Leader election, the candidate's side: request votes and count them. Raft 5.2; pre-vote after thesis 9.6.
 *
 * Pure. A candidate counts its own vote at once, before its disk has it. With other voters that is safe, since its
 * requests leave in the log lane, after the write. A sole voter wins at once, so no other node may see anything of its
 * term before the write is done: its no-op is in the same write and commits only when that is acknowledged, and until
 * then the leader sends in the log lane (`termDurable`). Otherwise it could lead the same term twice after a crash,
 * with different entries at one index and term.
 */
import { type NodeId, ticks, term as toTerm } from '@hivemind/base'
import { ownSlack } from '../adaptive-timeout.ts'
import type { Message } from '../input.ts'
import { configurationOf, lastIndexOf, lastTermOf } from '../log.ts'
import { isSoleVoter, votersOf } from '../membership/configuration.ts'
import { hasQuorum } from '../membership/quorum.ts'
import { type Ready, send } from '../ready.ts'
import { becomeLeader } from '../replication/leader.ts'
import { becomeFollower, enterTerm, extendElectionTimeout, resetElectionTimer } from '../role.ts'
import { awaitsOtherCandidate, backOff, endBackoff } from '../slow-disks.ts'
import type { Raft } from '../state.ts'

/** Ask whether an election could be won, without a new term. Thesis 9.6. */
function preCampaign(raft: Raft, ready: Ready): void {
  raft.role = 'pre-candidate'
  raft.leader = null
  raft.startupPeers = null
  awaitVotes(raft)
  requestVotes(raft, ready, false)
}

/** Start an election in the next term. Raft 5.2. */
export function campaign(raft: Raft, ready: Ready, transfer: boolean): void {
  raft.role = 'candidate'
  raft.leader = null
  enterTerm(raft, toTerm(raft.term + 1))
  raft.votedFor = raft.self
  awaitVotes(raft)
  backOff(raft)
  requestVotes(raft, ready, transfer)
}

/** Ask again after an election timeout, or later on a busy machine. */
function awaitVotes(raft: Raft): void {
  resetElectionTimer(raft)
  extendElectionTimeout(raft, ownSlack(raft))
}

function requestVotes(raft: Raft, ready: Ready, transfer: boolean): void {
  const configuration = configurationOf(raft.log)
  raft.votes.clear()
  raft.votes.set(raft.self, true)
  if (isSoleVoter(configuration, raft.self)) return winElection(raft, ready)
  for (const to of votersOf(configuration)) if (to !== raft.self) requestVote(raft, ready, to, transfer)
}

/** Ask one voter for a vote, or as a pre-candidate for a pre-vote. */
export function requestVote(raft: Raft, ready: Ready, to: NodeId, transfer: boolean): void {
  const pre = raft.role === 'pre-candidate'
  send(ready, 'log', to, {
    type: 'vote-request',
    term: pre ? toTerm(raft.term + 1) : raft.term,
    lastIndex: lastIndexOf(raft.log),
    lastTerm: lastTermOf(raft.log),
    pre,
    transfer,
    commit: raft.commit
  })
}

function winElection(raft: Raft, ready: Ready): void {
  if (raft.role === 'pre-candidate') campaign(raft, ready, false)
  else becomeLeader(raft, ready)
}

const hasWon = ({ log, votes }: Raft): boolean => hasQuorum(configurationOf(log), id => votes.get(id) === true)

/** The election timeout has passed. A pre-candidate that has won was only waiting for another candidate. */
export function campaignOnTimeout(raft: Raft, ready: Ready): void {
  if (raft.role === 'pre-candidate' && awaitsOtherCandidate(raft) && hasWon(raft)) campaign(raft, ready, false)
  else preCampaign(raft, ready)
}

/** Count a reply. Each voter counts once, even if the network repeats its reply. */
export function countVote(
  raft: Raft,
  ready: Ready,
  from: NodeId,
  { term, granted, pre }: Message & { type: 'vote-reply' }
): void {
  // A pre-vote counts only for the term that it was requested for, not for a later pre-campaign.
  if (pre && granted && term !== raft.term + 1) return
  if (raft.role !== (pre ? 'pre-candidate' : 'candidate')) return
  const configuration = configurationOf(raft.log)
  const hadWon = hasWon(raft)
  raft.votes.set(from, granted)
  if (hasWon(raft)) {
    if (!pre || !awaitsOtherCandidate(raft)) return winElection(raft, ready)
    if (!hadWon) raft.electionTimeout = ticks(raft.electionElapsed + raft.times.heartbeatTicks)
    return
  }
  if (!pre && !granted) endBackoff(raft)
  const canWin = hasQuorum(configuration, id => raft.votes.get(id) !== false)
  if (!canWin) becomeFollower(raft, ready, raft.term, null)
}
