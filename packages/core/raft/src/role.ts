/**
 * The follower's role: its election timeout, how leadership and campaigns end, and who may campaign. Raft 5.1, 5.2.
 *
 * Pure.
 */
import { draw, type NodeId, type Term, type Ticks, ticks } from '@hivemind/base'
import { configurationAt, lastIndexOf } from './log.ts'
import { votesIn } from './membership/configuration.ts'
import { type Ready, reportError } from './ready.ts'
import type { Raft } from './state.ts'

export function resetElectionTimer(raft: Raft): void {
  raft.electionElapsed = ticks(0)
  raft.timeoutExtension = ticks(0)
  raft.electionTimeout = randomElectionTimeout(raft)
}

/**
 * A random timeout, so that votes are rarely split (Raft 5.2). The range is half as wide as its shortest value. A wider
 * one is not needed, since nodes that campaign at the same time yield to the lowest id (election/vote.ts).
 */
export function randomElectionTimeout(raft: Raft): Ticks {
  const { electionTicksMin } = raft.times
  return ticks(electionTicksMin + draw(raft, Math.floor(electionTicksMin / 2) + 1))
}

/** Wait for so much longer than the random election timeout. */
export function extendElectionTimeout(raft: Raft, extension: number): void {
  raft.electionTimeout = ticks(raft.electionTimeout - raft.timeoutExtension + extension)
  raft.timeoutExtension = ticks(extension)
}

/** A new term has no vote and no transfers yet. Raft 5.1. */
export function enterTerm(raft: Raft, term: Term): void {
  raft.term = term
  raft.votedFor = null
  raft.transfersOver = 0
  raft.elections++
}

/**
 * Become or stay a follower.
 *
 * A higher term alone does not restart the election timer, only a message of the leader and a granted vote do
 * (thesis 3.4). Otherwise a node that cannot win could keep the others from campaigning.
 */
export function becomeFollower(raft: Raft, ready: Ready, term: Term, leader: NodeId | null): void {
  const before = raft.role
  // Only heartbeats say how long to wait for the leader, and that holds until the next one.
  const extension = leader !== null && leader === raft.leader ? raft.timeoutExtension : 0
  if (term > raft.term) enterTerm(raft, term)
  raft.role = 'follower'
  raft.leader = leader
  raft.votes.clear()
  stopLeading(raft, ready)
  if (leader !== null || before !== 'follower') resetElectionTimer(raft)
  if (leader === null) return
  extendElectionTimeout(raft, extension)
  raft.closedPeers.delete(leader) // Its message arrived, so there is a connection.
  raft.startupPeers = null
  raft.elections = 0
}

function stopLeading(raft: Raft, ready: Ready): void {
  const { leaderState } = raft
  if (leaderState === null) return
  raft.leaderState = null
  for (const id of [...(leaderState.reads.round?.ids ?? []), ...leaderState.reads.waiting]) {
    reportError(ready, id, 'HIVE_RAFT_NOT_LEADER', `${raft.self} lost leadership before the read was confirmed`)
  }
}

/**
 * Whether this node may start a campaign. Its disk must have all of its log: a node with a hanging disk would win,
 * hang, step down and start again. And a node that granted a lease must not vote, not even for itself.
 */
export const mayCampaign = (raft: Raft): boolean =>
  raft.leaseGrantTicks === 0 && raft.persisted >= lastIndexOf(raft.log) && isElectable(raft)

/**
 * Whether this node can be a leader: its log is complete, and it is a voter in the last configuration that it knows to
 * be committed or in any later one. The last configuration alone would be wrong: if only this node's log has the entry
 * that removes it, no other log is as complete, and nobody else can be elected (thesis 4.2.2, figure 4.6). It does not
 * count its own vote then.
 */
export function isElectable({ self, repair, log, commit }: Raft): boolean {
  if (repair !== null) return false
  return (
    votesIn(configurationAt(log, commit), self) ||
    log.configurations.some(({ index, configuration }) => index > commit && votesIn(configuration, self))
  )
}

/**
 * Leader stickiness: whether this node ignores other candidates since its leader is alive. Thesis 4.2.3, 6.4.1, 9.6.
 */
export function isSticky(raft: Raft): boolean {
  if (raft.leaseGrantTicks > 0) return true
  if (raft.leader === null) return false
  if (raft.role === 'leader') return true
  if (raft.closedPeers.has(raft.leader)) return false
  return raft.electionElapsed < raft.times.electionTicksMin + raft.timeoutExtension
}
