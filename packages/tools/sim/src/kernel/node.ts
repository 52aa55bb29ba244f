/**
 * A node: its kernel, disk, clock and waiting inputs.
 *
 * Pure.
 */
import {
  type ErrorDetails,
  type Index,
  type NodeId,
  type Term,
  index as toIndex,
  term as toTerm,
  type WallMs
} from '@hivemind/base'
import {
  type Input,
  type JoinPlan,
  type Kernel,
  type Peer,
  readClock,
  type SteadyClock,
  startClock
} from '@hivemind/kernel'
import type { Entry } from '@hivemind/raft'
import { tally } from '../simulation.ts'
import type { Pull } from './log-replication.ts'
import type { KernelSimulation } from './simulation.ts'
import type { Storage } from './storage.ts'

export const NO_TERM = toTerm(0)

export interface KernelNode {
  readonly id: NodeId
  disk: Storage
  plan: JoinPlan | null
  /** The first entries of its log, if it founds the cluster. */
  founding: readonly Entry[]
  /** Null while the node is down or opens its disk. */
  kernel: Kernel | null
  opening: boolean
  /** Where others reach it. */
  address: string
  /** Where an operator told it to look for others. */
  toldAddresses: readonly string[]
  /** Number of process starts. */
  boot: number
  /** The tick at which it starts (again). */
  upAt: number
  /** The error that stopped it for good; null while there is none. */
  fenced: Pick<ErrorDetails, 'code' | 'message'> | null
  /** The last entry that is applied and durable here; others may pull up to it. */
  appliedThrough: Index
  /** Client commands that took effect here, in order. */
  values: string[]
  /** Node ticks per hundred simulated ones, and the remainder. */
  rate: number
  tickRemainder: number
  /** Offset of its wall clock. */
  clockMs: number
  /** A further error of the clock, until a tick. */
  wrongMs: number
  wrongUntil: number
  /** What it makes of that clock since it started; null until then. */
  clock: SteadyClock | null
  /** Ticks that passed without being given to the kernel (node-checks.ts). */
  skippedTicks: number
  /** Ticks of a pause that the next tick reports as missed. */
  missedTicks: number
  /** The power goes after this many more effects; 0 for never. */
  effectsLeft: number
  /** The node's tick since which it has had no connection; infinite while it has one. */
  isolatedFrom: number
  /** Its disk was emptied, and it has not joined again yet. */
  wiped: boolean
  peers: readonly Peer[]
  pull: Pull | null
  /** The last pull that the kernel stopped. */
  lastStoppedPull: number
  readonly inputs: Input[]
  stepping: boolean
}

/** The address of a node that has never moved. */
export const homeOf = (id: NodeId): string => `${id}:1`

export const newNode = (disk: Storage, plan: JoinPlan | null, founding: readonly Entry[]): KernelNode => ({
  id: disk.id,
  address: homeOf(disk.id),
  toldAddresses: [],
  disk,
  plan,
  founding,
  kernel: null,
  opening: false,
  boot: 0,
  upAt: 0,
  fenced: null,
  appliedThrough: toIndex(0),
  values: [],
  rate: 100,
  tickRemainder: 0,
  clockMs: 0,
  wrongMs: 0,
  wrongUntil: 0,
  clock: null,
  skippedTicks: 0,
  missedTicks: 0,
  effectsLeft: 0,
  isolatedFrom: Number.POSITIVE_INFINITY,
  wiped: false,
  peers: [],
  pull: null,
  lastStoppedPull: 0,
  inputs: [],
  stepping: false
})

/** Give a node an input. Inputs that arise while it is busy wait. */
export function deliver(sim: KernelSimulation, node: KernelNode, input: Input): void {
  node.inputs.push(...takeSkippedTicks(sim, node), input)
  if (!node.stepping && sim.tick >= node.disk.pausedUntil) sim.stepInputs(sim, node)
}

/** The term in which the node writes; 0 while it only follows committed entries, since no leader counts it then. */
export const writeTerm = (kernel: Kernel): Term => (kernel.mode === 'raft' ? kernel.raft.term : NO_TERM)

/** The time of the simulation, which no node knows. */
export const trueTime = (tick: number): number => 10_000_000_000 + tick * 20

/** The node's present time, as the runtime reads it. Clocks disagree, and correctness must not depend on them. */
export const timeOf = ({ tick }: KernelSimulation, node: KernelNode): WallMs => {
  const wall = trueTime(tick) + node.clockMs + node.wrongMs
  const monotonic = tick * 20
  node.clock ??= startClock(wall, monotonic)
  return readClock(node.clock, wall, monotonic)
}

/** Skipped ticks are reported before the next input. */
export function takeSkippedTicks(sim: KernelSimulation, node: KernelNode): readonly Input[] {
  const { skippedTicks } = node
  if (skippedTicks === 0) return []
  node.skippedTicks = 0
  tally(sim, 'ticks skipped', skippedTicks)
  return [{ type: 'idle', ticks: skippedTicks, now: timeOf(sim, node) }]
}

export const members = (sim: KernelSimulation): KernelNode[] =>
  [...sim.nodes.values()].filter(({ kernel }) => kernel?.phase === 'member')
