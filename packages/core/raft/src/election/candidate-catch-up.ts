/**
 * Candidate catch-up: a voter with a longer log sends a candidate the entries that it lacks to be elected. The
 * constrained election of Omni-Paxos (Ng, Haridi, Carbone 2023).
 *
 * Pure. In a partial network partition the only node with connections to a quorum may have too short a log to be
 * elected, while nodes with longer logs reach too few voters. Plain Raft has no leader until the network heals. So a
 * voter that denies a pre-vote because of the log sends the end of its own, and the candidate asks again as soon as
 * that is on its disk.
 *
 * Accepting the entries is safe. They equal the log of the leader of their last term, which could have sent them
 * itself. A log that is more up to date than ours has every entry that may be committed (Raft 5.4), so none of those it
 * replaces is. And they are not acknowledged: no leader counts them before one of a later term does.
 */
import { type Index, index, LIMITS, type NodeId } from '@hivemind/base'
import type { Message } from '../input.ts'
import { batchAfter, configurationOf, lastIndexOf, lastTermOf, termIn } from '../log.ts'
import { votersOf } from '../membership/configuration.ts'
import { type Ready, send } from '../ready.ts'
import { mergeEntries } from '../replication/follower.ts'
import type { Raft } from '../state.ts'

type VoteRequest = Message & { type: 'vote-request' }

/** Send a candidate the entries after the last one that both logs certainly have. */
export function sendLogTail(raft: Raft, ready: Ready, to: NodeId, candidate: VoteRequest): void {
  if (!votersOf(configurationOf(raft.log)).includes(to)) return
  const prevIndex = commonIndex(raft, candidate)
  const prevTerm = termIn(raft.log, prevIndex)
  if (prevTerm === null) return // No longer in memory.
  const entries = batchAfter(raft.log, prevIndex, LIMITS.appendEntriesMax, LIMITS.appendBytesMax)
  send(ready, 'log', to, { type: 'log-tail', term: raft.term, prevIndex, prevTerm, entries })
}

/**
 * The candidate's last entry if we have it too, otherwise its commit index: a more up-to-date log has those entries.
 */
const commonIndex = ({ log }: Raft, { lastIndex, lastTerm, commit }: VoteRequest): Index =>
  termIn(log, lastIndex) === lastTerm ? lastIndex : index(Math.min(commit, lastIndex))

/** Accept the entries if they make our log more up to date, and campaign again. */
export function handleLogTail(raft: Raft, ready: Ready, tail: Message & { type: 'log-tail' }): void {
  const { prevIndex, prevTerm, entries } = tail
  const last = entries.at(-1)
  if (last === undefined || raft.leader !== null || raft.role === 'candidate' || last.term > raft.term) return
  const ownTerm = lastTermOf(raft.log)
  const ownIndex = lastIndexOf(raft.log)
  if (last.term < ownTerm || (last.term === ownTerm && last.index <= ownIndex)) return
  if (termIn(raft.log, prevIndex) !== prevTerm || mergeEntries(raft, ready, entries) !== null) return
  raft.electionTimeout = raft.electionElapsed
}
