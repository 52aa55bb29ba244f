/**
 * Leader failure detection by closed connections, faster than the election timeout.
 *
 * Pure. A closed connection alone may be the network's fault, and a reset must not depose a running leader: it only
 * lets this node grant pre-votes to others. If nothing listens at the leader's address any more, its process has ended.
 * Then the voters start a pre-campaign at once, one tick apart in the order of their ids, so that they do not split the
 * vote. If only this node lost its leader, the others deny the pre-vote, and it follows again after the next heartbeat.
 */
import { index, type NodeId, ticks } from '@hivemind/base'
import { configurationOf, lastIndexOf } from '../log.ts'
import { votersOf, votesIn } from '../membership/configuration.ts'
import type { Ready } from '../ready.ts'
import { handleReconnect } from '../replication/leader.ts'
import { probe } from '../replication/progress.ts'
import { randomElectionTimeout } from '../role.ts'
import type { Raft } from '../state.ts'
import { checkElectionTimeout } from '../tick.ts'
import { startupPeerConnected } from './first-election.ts'

export function handlePeerClosed(raft: Raft, peer: NodeId): void {
  raft.closedPeers.add(peer)
  raft.startupPeers?.delete(peer)
}

export function handlePeerGone(raft: Raft, ready: Ready, peer: NodeId): void {
  raft.closedPeers.add(peer)
  if (!isOurLeader(raft, peer) || raft.leaseGrantTicks > 0) return
  raft.electionTimeout = ticks(Math.min(raft.electionTimeout, raft.electionElapsed + votersBefore(raft)))
  checkElectionTimeout(raft, ready)
}

export function handlePeerOpened(raft: Raft, ready: Ready, peer: NodeId): void {
  startupPeerConnected(raft, peer)
  const wasClosed = raft.closedPeers.delete(peer)
  if (wasClosed && isOurLeader(raft, peer))
    raft.electionTimeout = ticks(randomElectionTimeout(raft) + raft.timeoutExtension)
  if (raft.leaderState !== null) handleReconnect(raft, ready, raft.leaderState, peer)
}

/**
 * A learner lost its disk, so what it acknowledged counts no more: probe its log again before it may become a voter.
 * The acknowledgements of a voter stay, since entries were committed because of them.
 */
export function handlePeerEmptied({ log, leaderState }: Raft, peer: NodeId): void {
  const progress = leaderState?.progress.get(peer)
  if (progress === undefined || votesIn(configurationOf(log), peer)) return
  progress.match = index(0)
  probe(progress, index(lastIndexOf(log) + 1))
}

const isOurLeader = (raft: Raft, peer: NodeId): boolean => raft.leader === peer && raft.role === 'follower'

/** How many connected voters have a lower id than this node. */
const votersBefore = ({ self, log, closedPeers }: Raft): number =>
  votersOf(configurationOf(log)).filter(id => id < self && !closedPeers.has(id)).length
