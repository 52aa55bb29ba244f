/**
 * A cluster on a network of one-way links, some of them cut for good. Pure.
 *
 * A message takes one tick, a write none.
 */
import { index, type NodeId, nodeId, type Prng, prng, term, ticks } from '@hivemind/base'
import {
  type Effect, type Input, type Message, type Proposal, type Raft, type RaftTimes, start, step
} from '../src/index.ts'

export const TIMES = { heartbeatTicks: ticks(3), electionTicksMin: ticks(20) }
/** Two seconds, with ticks of 20 ms. */
export const PROGRESS_TICKS = 100

const COMMAND: Proposal = { kind: 'command', payload: new Uint8Array(1) }

interface Packet { readonly from: NodeId, readonly to: NodeId, readonly message: Message }
export type Link = (from: NodeId, to: NodeId) => boolean

export interface Cluster {
  readonly ids: readonly NodeId[]
  readonly nodes: Map<NodeId, Raft>
  isConnected: Link
  network: Packet[]
  nextId: number
  commit: number
  /** Terms and leaders, in the order of their elections. */
  readonly elected: string[]
}

export function newCluster (size: number, seed: Prng, times: RaftTimes = TIMES): Cluster {
  const ids = ['a', 'b', 'c', 'd', 'e'].slice(0, size).map(nodeId)
  const configuration = { voters: ids, learners: [] }
  const nodes = new Map(ids.map((self, at): [NodeId, Raft] => [self, start({
    self, seed: prng(Math.imul(Number(seed) + at, 0x9e3779b1)), times,
    hard: { term: term(0), votedFor: null }, snapshot: { index: index(0), term: term(0), configuration },
    entries: [], commit: index(0), repair: null
  })]))
  return { ids, nodes, isConnected: () => true, network: [], nextId: 1, commit: 0, elected: [] }
}

export function give (cluster: Cluster, id: NodeId, input: Input): void {
  const raft = cluster.nodes.get(id)
  if (raft === undefined) return
  const lane: Effect[] = [...step(raft, input)]
  for (const effect of lane) {
    if (effect.type === 'send') cluster.network.push({ from: id, to: effect.to, message: effect.message })
    if (effect.type === 'role-changed' && effect.role === 'leader') cluster.elected.push(`${effect.term}${id}`)
    const last = effect.type === 'persist' ? effect.entries.at(-1) : undefined
    if (last !== undefined) give(cluster, id, { type: 'persisted', index: last.index, term: last.term })
  }
  cluster.commit = Math.max(cluster.commit, raft.commit)
}

/** One tick: messages of the last tick arrive, all clocks advance, and every leader gets a proposal. */
export function tick (cluster: Cluster): void {
  for (const { from, to, message } of cluster.network.splice(0))
    if (cluster.isConnected(from, to)) give(cluster, to, { type: 'message', from, message })
  for (const id of cluster.ids) {
    give(cluster, id, { type: 'tick' })
    if (cluster.nodes.get(id)?.role === 'leader')
      give(cluster, id, { type: 'propose', id: cluster.nextId++, proposals: [COMMAND] })
  }
}

export const leaderOf = (cluster: Cluster): NodeId | undefined =>
  cluster.ids.filter(id => cluster.nodes.get(id)?.role === 'leader')
    .sort((a, b) => (cluster.nodes.get(b)?.term ?? 0) - (cluster.nodes.get(a)?.term ?? 0))[0]

/** Whether a node has links to and from a quorum. */
export const isQuorumConnected = ({ ids, isConnected: carries }: Cluster, id: NodeId): boolean =>
  ids.filter(other => other === id || (carries(id, other) && carries(other, id))).length > ids.length / 2

export interface Outcome { readonly slowest: number, readonly changes: readonly string[] }

/** @returns the longest time without a new commit, and the leaders elected */
export function run (cluster: Cluster, rounds: number): Outcome {
  const before = cluster.elected.length
  let [slowest, waited, commit] = [0, 0, cluster.commit]
  for (let round = 0; round < rounds; round++) {
    tick(cluster)
    waited = cluster.commit > commit ? 0 : waited + 1
    commit = cluster.commit
    slowest = Math.max(slowest, waited)
  }
  return { slowest, changes: cluster.elected.slice(before) }
}
