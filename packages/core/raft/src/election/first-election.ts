/**
 * The first election after a start: a shorter election timeout once a quorum is connected.
 *
 * Pure. A follower waits for its leader since that may only be slow. A node that has just started never had a leader,
 * and when all voters start together there is none. So once it is connected to a quorum, it gives a leader among them
 * time for one heartbeat and then starts a pre-campaign, after a few random ticks so that one of several nodes is
 * first. A voter that hears a leader denies the pre-vote, so a running leader is not deposed (thesis 9.6). This saves
 * most of the time that a restarted cluster has no leader.
 *
 * It happens once: a node that had a leader, a quorum or a campaign uses the normal timeout.
 */
import { draw, type NodeId, ticks } from '@hivemind/base'
import { configurationOf } from '../log.ts'
import { hasQuorum } from '../membership/quorum.ts'
import type { Raft } from '../state.ts'

export function startupPeerConnected(raft: Raft, peer: NodeId): void {
  const { startupPeers } = raft
  if (startupPeers === null) return
  startupPeers.add(peer)
  if (!hasQuorum(configurationOf(raft.log), id => id === raft.self || startupPeers.has(id))) return
  raft.startupPeers = null
  const { heartbeatTicks } = raft.times
  const wait = heartbeatTicks + 1 + draw(raft, 2 * heartbeatTicks)
  raft.electionTimeout = ticks(Math.min(raft.electionTimeout, raft.electionElapsed + wait))
}
