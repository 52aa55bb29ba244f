/** Liveness after the faults of cluster.ts: without faults every node must make progress. Pure. */
import type { NodeId } from '@hivemind/base'
import { membersOf, type Raft, status } from '../src/index.ts'
import { type Cluster, completeWrite, fetchSnapshot, give, propose } from './cluster.ts'

/** Run without faults until a leader commits something new. @throws {Error} after `rounds` ticks */
export function recover (cluster: Cluster, rounds: number): void {
  const goal = cluster.committedLast
  cluster.links = () => true
  for (let round = 0; round < rounds; round++) {
    for (const node of cluster.nodes.values()) give(cluster, node, { type: 'tick' })
    for (let hop = 0; hop < 8; hop++) {
      for (const packet of cluster.network.splice(0)) {
        const node = cluster.nodes.get(packet.to)
        if (node !== undefined) give(cluster, node, { type: 'message', from: packet.from, message: packet.message })
      }
      for (const node of cluster.nodes.values()) {
        fetchSnapshot(cluster, node)
        while (node.lane.length > 0) completeWrite(cluster, node)
      }
    }
    const leader = [...cluster.nodes.values()].find(node => node.raft.role === 'leader')
    if (leader !== undefined) propose(cluster, leader)
    const everywhere = [...cluster.nodes.values()].every(({ id, reportedCommit }) =>
      reportedCommit > goal || !isMember(leader?.raft, id))
    if (leader !== undefined && everywhere && cluster.committedLast > goal) return
  }
  throw new Error(`no progress past ${goal} in ${rounds} ticks without faults`)
}

const isMember = (leader: Raft | undefined, id: NodeId): boolean => {
  if (leader === undefined) return true
  const { configuration } = status(leader)
  return membersOf(configuration).includes(id)
}
