/**
 * How the memory of guests is counted, by `placement` and by the deployer alike. Pure.
 *
 * A guest with a limit always counts as that limit. For replicas without one there are two counts, and a guest must fit
 * by one of them: a fixed estimate for each replica, and what their nodes have measured.
 */
import * as z from 'zod'
import type { ServiceSpec } from '../applications/application.ts'
import { lacksMemoryLimit, memoryMiBOf, REPLICA_DEFAULTS, type ReplicaFields } from './replica.ts'

/** The capability of hypervisors that measure replicas, and that keep the cap of these out of their reserve. */
export const MEASURED_MEMORY = 'hypervisor.measured-memory/1'

/** The capability of hypervisors that report the present use of replicas, and no longer their peaks. */
export const PRESENT_MEMORY = 'hypervisor.present-memory/1'

/** What a replica may grow by before a report says so. */
export const MEMORY_MARGIN = { share: 0.25, leastMiB: 16 } as const

/** A replica that has grown by this much can be blamed, and killed, when the shared memory runs out. */
export const SUSPECT_GROWTH_MIB = 64

/** What a node reports about a replica without a limit. Absent up to release 0.1.5, and until `upgrade finish`. */
export const memoryReport = z.object({
  /** What it is counted by: its use, or more while it starts. Release 0.1.6 reports the peak of two days here. */
  peakMiB: z.int().min(0).max(67_108_864),
  /** What it uses without the page cache, or last used if it does not run. Absent without `PRESENT_MEMORY`. */
  usedMiB: z.int().min(0).max(67_108_864).optional(),
  /** Whether its program has run for long enough to be judged by that. */
  isSettled: z.boolean()
})
export type MemoryReport = z.output<typeof memoryReport>

/** An amount of memory in each count: what guests take, or what a node has free. */
export interface Memory {
  /** Each replica without a limit counts as its estimate. */
  readonly estimatedMiB: number
  /** It counts as its use with the margin. If nothing predicts that, its estimate is the least until it settles. */
  readonly measuredMiB: number
  /** What `measuredMiB` becomes if all replicas settle at their present use. */
  readonly settledMiB: number
  /** It counts as its use without the margin. */
  readonly bareMiB: number
}

export const fixedMemory = (mib: number): Memory => ({
  estimatedMiB: mib,
  measuredMiB: mib,
  settledMiB: mib,
  bareMiB: mib
})

export const NO_MEMORY = fixedMemory(0)

const combine = (one: Memory, other: Memory, sign: number): Memory => ({
  estimatedMiB: one.estimatedMiB + sign * other.estimatedMiB,
  measuredMiB: one.measuredMiB + sign * other.measuredMiB,
  settledMiB: one.settledMiB + sign * other.settledMiB,
  bareMiB: one.bareMiB + sign * other.bareMiB
})

export const addMemory = (one: Memory, other: Memory): Memory => combine(one, other, 1)
export const subtractMemory = (one: Memory, other: Memory): Memory => combine(one, other, -1)

/** The fields of a guest's definition that the count needs. */
export interface MemoryUser {
  /** Its limit, or its estimate. */
  readonly memoryMiB: number
  readonly run?: number
  readonly replica?:
    | (Pick<ReplicaFields, 'sharesMemory' | 'expectedMiB' | 'inheritedMiB' | 'isReturning'> &
        Partial<Pick<ReplicaFields, 'job'>>)
    | undefined
}

/** The fields of a node's fact about that guest. */
const memoryFact = z.object({ run: z.int(), memory: memoryReport.optional() })
type MemoryFact = z.output<typeof memoryFact>

/** The memory in a fact that has not been parsed. */
export const memoryReportIn = (fact: unknown): MemoryReport | undefined => memoryFact.safeParse(fact).data?.memory

export const expectedMiBOf = (replica: MemoryUser['replica']): number | undefined =>
  replica?.expectedMiB ?? replica?.inheritedMiB

export function memoryOf({ memoryMiB, run, replica }: MemoryUser, fact?: MemoryFact): Memory {
  if (replica?.sharesMemory !== true) return fixedMemory(memoryMiB)
  const bareMiB = fact?.memory?.peakMiB ?? expectedMiBOf(replica) ?? 0
  const settledMiB = Math.ceil(bareMiB * (1 + MEMORY_MARGIN.share)) + MEMORY_MARGIN.leastMiB
  // A report may be from before a restart.
  const isSettled = fact?.memory?.isSettled === true && fact.run === run
  const measuredMiB = isSettled || replica.expectedMiB !== undefined ? settledMiB : Math.max(memoryMiB, settledMiB)
  return { estimatedMiB: memoryMiB, measuredMiB, settledMiB, bareMiB }
}

type Definition = Readonly<Record<string, unknown>>

/** `memoryOf` for a definition and a fact that have not been parsed. */
export const memoryOfDefinition = (definition: Definition, fact: unknown): Memory =>
  memoryOf(
    { ...definition, memoryMiB: Number(definition['memoryMiB'] ?? REPLICA_DEFAULTS.memoryMiB) },
    memoryFact.safeParse(fact).data
  )

/**
 * What a guest needs to get a node. A returning replica needs only what its predecessor has left, or the margin if
 * that is unknown. Otherwise a full node would never take a small database back, after a stop, an update or a restore.
 * A job needs enough to be the one that is killed if it takes too much.
 */
export function memoryToEnter(counted: Memory, replica: MemoryUser['replica']): Memory {
  if (replica?.isReturning === true) return { ...counted, measuredMiB: counted.settledMiB }
  const isUnlimitedJob = replica?.job === true && replica.sharesMemory === true
  return isUnlimitedJob ? { ...counted, measuredMiB: Math.max(SUSPECT_GROWTH_MIB, counted.settledMiB) } : counted
}

/** What a new replica of a service counts as. */
export const memoryOfSpec = (spec: ServiceSpec, expectedMiB?: number): Memory =>
  memoryOf({
    memoryMiB: memoryMiBOf(spec),
    replica: lacksMemoryLimit(spec) ? { sharesMemory: true, expectedMiB } : {}
  })

interface MemoryHolder {
  readonly wanted?: string
  readonly run?: number
  readonly volumes?: readonly unknown[] | undefined
  readonly replica?: Pick<ReplicaFields, 'runtime'> | undefined
}

/**
 * Whether a guest counts on its node: it should run, or it is a replica that is about to start. One with volumes or
 * with the network of another service does not count before its start, for which its predecessor stops.
 */
export const holdsMemory = ({ wanted, run, volumes = [], replica }: MemoryHolder): boolean =>
  wanted === 'running' ||
  (replica !== undefined && run === 0 && volumes.length === 0 && replica.runtime?.networkOf === undefined)

/**
 * Whether a node with `free` can take a guest. The estimates do not let the successor of a lost replica in where the
 * others leave too little for it: a replica there would be killed, which would spread the outage.
 */
export function fitsMemory(needed: Memory, free: Memory, isFailover = false): boolean {
  const left = subtractMemory(free, needed)
  return left.measuredMiB >= 0 || (left.estimatedMiB >= 0 && (!isFailover || left.bareMiB >= 0))
}

/** What is free if the margins of the replicas count as free. One that starts keeps its estimate. */
export const unusedMiB = (free: Memory): number => free.measuredMiB + free.bareMiB - free.settledMiB

/** Whether there may be enough memory for a guest once the replicas that start have been measured. */
export const fitsOnceSettled = (needed: Memory, free: Memory): boolean => free.settledMiB >= needed.measuredMiB

/** The largest limit that fits. */
export const largestFitMiB = (free: Memory): number => Math.max(free.estimatedMiB, free.measuredMiB)
