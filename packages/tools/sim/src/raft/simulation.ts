/**
 * A simulated cluster of Raft nodes with their disks, a network and clients.
 *
 * Pure.
 */
import { index, type NodeId, nodeId, term } from '@hivemind/base'
import type { Entry, Message } from '@hivemind/raft'
import { arrivals, type Network, network } from '../network.ts'
import type { Simulation } from '../simulation.ts'
import { answered, type Client, type NodeAnswer, newClient, runClient } from './clients.ts'
import { type Disk, newDisk, sync } from './disk.ts'
import { deliver, isPaused, type RaftNode, resume, startNode } from './node.ts'
import { continueFetch } from './snapshot-fetch.ts'
import type { StateMachine } from './state-machine.ts'
import type { Workload } from './workload.ts'

export interface RaftSimulation extends Simulation {
  readonly net: Network<Message>
  readonly nodes: Map<NodeId, RaftNode>
  readonly clients: readonly Client[]
  /** Numbers for all requests of clients. */
  nextNumber: number
  /** The operator keeps at least this many voters: three when disks lose data, so that a damaged one is outvoted. */
  readonly votersMin: number
  readonly workload: Workload
  /** A leader was elected since the operator last looked. */
  hasNewLeader: boolean
  /** Gives clients the answers of a node. */
  readonly onAnswer: (sim: RaftSimulation, node: RaftNode, answer: NodeAnswer) => void
}

const NAMES = ['a', 'b', 'c', 'd', 'e', 'f', 'g']

/** A cluster of running voters and spare nodes, with clients. */
export function newRaftSimulation(
  base: Simulation,
  workload: Workload,
  spares: number,
  votersMin: number
): RaftSimulation {
  const voters = NAMES.slice(0, workload.voters).map(nodeId)
  const sim: RaftSimulation = {
    ...base,
    net: network(),
    nodes: new Map(),
    nextNumber: 1,
    votersMin,
    workload,
    hasNewLeader: false,
    onAnswer: answered,
    clients: Array.from({ length: workload.clients }, (_, at) => newClient(`c${at + 1}`))
  }
  for (const name of NAMES.slice(0, workload.voters + spares)) {
    const id = nodeId(name)
    const log = voters.includes(id) ? [firstEntry(voters)] : []
    startNode(sim, id, newDisk<StateMachine>(log))
  }
  return sim
}

function firstEntry(voters: readonly NodeId[]): Entry {
  const configuration = { voters, learners: [] }
  return { index: index(1), term: term(1), kind: 'configuration', payload: new Uint8Array(0), configuration }
}

/** One tick: network, disks, clocks of the nodes, clients. */
export function runTick(sim: RaftSimulation): void {
  sim.tick++
  arrivals(sim, sim.net, (from, to, message) => {
    const node = sim.nodes.get(to)
    if (node?.raft != null) deliver(sim, node, { type: 'message', from, message })
  })
  for (const node of sim.nodes.values()) if (node.raft !== null && !isPaused(sim, node)) advanceNode(sim, node)
  for (const one of sim.clients) runClient(sim, one)
}

/** Let the time of a node pass; its clock may be fast or slow. */
function advanceNode(sim: RaftSimulation, node: RaftNode): void {
  resume(sim, node)
  sync(sim, node.disk as Disk<unknown>)
  continueFetch(sim, node)
  for (node.tickRemainder += node.rate; node.tickRemainder >= 100; node.tickRemainder -= 100)
    deliver(sim, node, { type: 'tick' })
}
