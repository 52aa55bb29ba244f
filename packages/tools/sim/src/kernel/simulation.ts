/**
 * A simulated cluster of whole nodes: kernel, log on disk, connections, operator and clients. run.ts starts it.
 *
 * Pure.
 */
import type { NodeId, RandomSource } from '@hivemind/base'
import type { Answer, Framed, Stamp } from '@hivemind/kernel'
import type { Network } from '../network.ts'
import type { Simulation } from '../simulation.ts'
import type { JoinRequest, Link } from './connections.ts'
import type { Forger } from './forged-messages.ts'
import type { KernelNode } from './node.ts'
import type { Client } from './workload/clients.ts'
import type { Operator } from './workload/operator.ts'
import type { Subscriber } from './workload/subscribers.ts'
import type { TaskWorkload } from './workload/task-workload.ts'
import type { Workload } from './workload/workload.ts'

export interface Frame {
  readonly stamp: Stamp
  readonly framed: Framed
  readonly connection: number
}

export interface KernelSimulation extends Simulation {
  readonly net: Network<Frame>
  readonly nodes: Map<NodeId, KernelNode>
  readonly links: Map<string, Link>
  readonly joinRequests: Map<number, JoinRequest>
  readonly clients: readonly Client[]
  readonly subscribers: readonly Subscriber[]
  readonly operator: Operator
  /** All members that were ever removed. Nodes drop the tombstones after an epoch. */
  readonly removed: Set<NodeId>
  /** Actions by the tick in which they happen. */
  readonly scheduled: Map<number, Array<() => void>>
  nextNumber: number
  /** What takes the answers to the requests of a test, by their numbers. */
  readonly awaited: Map<number, (answer: Answer) => void>
  /** The only node whose disk may lose data; null if there is none. */
  readonly faultyDisk: NodeId | null
  /** The operator keeps at least this many voters, so that a damaged one is outvoted. */
  readonly votersMin: number
  /** Nodes that lost their power during a disk operation. */
  readonly withoutPower: Set<NodeId>
  /** The current one-way partition leaves connections open. */
  halfOpen: boolean
  /** Nodes that nobody can dial. */
  readonly dialOnly: Set<NodeId>
  readonly workload: Workload
  /** The release that all nodes run. */
  readonly release: string
  /** Random numbers of clock.ts. */
  readonly wrongClocks: RandomSource
  /** The changed program of a member that does not vote; null in a simulation without one. */
  readonly forger: Forger | null
  /** Roles, tasks and cron jobs; null in a simulation without them. */
  readonly tasks: TaskWorkload | null
  /** The state of workload/shut-outs.ts; null in a simulation that shuts nobody out. */
  readonly shutOuts: Set<string> | null
  /** Whether a node learns how long it was paused. The known seeds were recorded without that. */
  readonly reportsPauses: boolean
  /** Feeds the waiting inputs of a node to its kernel. */
  readonly stepInputs: (sim: KernelSimulation, node: KernelNode) => void
}

/** Do something after this many ticks, at least one. */
export function schedule(sim: KernelSimulation, ticks: number, act: () => void): void {
  const at = sim.tick + Math.max(1, ticks)
  const due = sim.scheduled.get(at)
  if (due === undefined) sim.scheduled.set(at, [act])
  else due.push(act)
}
