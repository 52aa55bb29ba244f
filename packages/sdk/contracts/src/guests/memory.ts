/**
 * How the memory of guests is counted, by `placement` and by the deployer alike. Pure.
 *
 * A guest with a limit always counts as that limit. For replicas without one there are two counts, and a guest must fit
 * by one of them: a fixed estimate for each replica, and what their nodes have measured. The estimates never admit a
 * guest for which the replicas really leave too little.
 */
import * as z from 'zod'
import type { ServiceSpec } from '../applications/application.ts'
import { lacksMemoryLimit, MEMORY_ESTIMATE_MIB, memoryMiBOf, REPLICA_DEFAULTS, type ReplicaFields } from './replica.ts'

/** The capability of hypervisors that measure replicas, and that keep the cap of these out of their reserve. */
export const MEASURED_MEMORY = 'hypervisor.measured-memory/1'

/** The capability of hypervisors that report the present use of replicas, and no longer their peaks. */
export const PRESENT_MEMORY = 'hypervisor.present-memory/1'

/** The capability of hypervisors that know the field `isTransient` of a replica. */
export const TRANSIENT_MEMORY = 'hypervisor.transient-memory/1'

/** Above this share of their cap, the replicas that share memory are short of it. No start may bring them there. */
export const NEARLY_FULL_SHARE = 0.85

/** What a replica may grow by before a report says so. */
export const MEMORY_MARGIN = { share: 0.25, leastMiB: 16 } as const

/** What must be free for a program whose use is unknown. */
const FIRST_USE_MIB = 64

/** What a node reports about a replica without a limit. Absent under the stored manifest of release 0.1.5. */
export const memoryReport = z.object({
  /** What it is counted by: its use, or more while it starts. */
  peakMiB: z.int().min(0).max(67_108_864),
  /** What it uses without page cache and swap, or last used if it does not run. Absent without `PRESENT_MEMORY`. */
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
  /** It counts as nothing. What a node has free in this count is the cap that such replicas share. */
  readonly limitsMiB: number
}

export const fixedMemory = (mib: number): Memory => ({
  estimatedMiB: mib,
  measuredMiB: mib,
  settledMiB: mib,
  bareMiB: mib,
  limitsMiB: mib
})

export const NO_MEMORY = fixedMemory(0)

const combine = (one: Memory, other: Memory, sign: number): Memory => ({
  estimatedMiB: one.estimatedMiB + sign * other.estimatedMiB,
  measuredMiB: one.measuredMiB + sign * other.measuredMiB,
  settledMiB: one.settledMiB + sign * other.settledMiB,
  bareMiB: one.bareMiB + sign * other.bareMiB,
  limitsMiB: one.limitsMiB + sign * other.limitsMiB
})

export const addMemory = (one: Memory, other: Memory): Memory => combine(one, other, 1)
export const subtractMemory = (one: Memory, other: Memory): Memory => combine(one, other, -1)

/** The fields of a guest's definition that the count needs. */
export interface MemoryUser {
  /** Its limit, or its estimate. */
  readonly memoryMiB: number
  readonly run?: number
  readonly replica?:
    | (Pick<ReplicaFields, 'sharesMemory' | 'expectedMiB' | 'inheritedMiB' | 'isReturning' | 'isTransient'> &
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
  const estimatedMiB = replica.isTransient ? Math.min(memoryMiB, MEMORY_ESTIMATE_MIB) : memoryMiB
  const measuredMiB = isSettled || replica.expectedMiB !== undefined ? settledMiB : Math.max(estimatedMiB, settledMiB)
  return { estimatedMiB, measuredMiB, settledMiB, bareMiB, limitsMiB: 0 }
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
 * A job, or a replica whose use nothing predicts, needs a small amount that is really free.
 */
export function memoryToEnter(counted: Memory, replica: MemoryUser['replica']): Memory {
  if (replica?.isReturning === true) return { ...counted, measuredMiB: counted.settledMiB }
  if (replica?.sharesMemory !== true) return counted
  const leastMiB = Math.min(FIRST_USE_MIB, counted.estimatedMiB)
  const measuredMiB = replica.job ? Math.max(leastMiB, counted.settledMiB) : counted.measuredMiB
  return { ...counted, measuredMiB, bareMiB: counted.bareMiB || leastMiB }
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

/** The largest limit with which the replicas that share memory, and use `sharedMiB`, are not nearly full. */
export const limitBesideMiB = (sharedMiB: number, capMiB: number): number =>
  capMiB - Math.ceil(sharedMiB / NEARLY_FULL_SHARE)

/** What a guest can have without harm to the replicas that share memory. A limit lowers their cap in full. */
const harmlessMiB = ({ bareMiB, limitsMiB }: Memory, isLimit: boolean): number =>
  isLimit ? limitBesideMiB(limitsMiB - bareMiB, limitsMiB) : bareMiB

/** Whether a node with `free` can take a guest. */
export const fitsMemory = (needed: Memory, free: Memory): boolean =>
  needed.measuredMiB <= free.measuredMiB ||
  (needed.estimatedMiB <= free.estimatedMiB && needed.bareMiB <= harmlessMiB(free, needed.limitsMiB > 0))

/** What is free if the margins of the replicas count as free. One that starts keeps its estimate. */
export const unusedMiB = (free: Memory): number => free.measuredMiB + free.bareMiB - free.settledMiB

/** Whether there may be enough memory for a guest once the replicas that start have been measured. */
export const fitsOnceSettled = (needed: Memory, free: Memory): boolean => free.settledMiB >= needed.measuredMiB

/** The largest limit that fits. */
export const largestFitMiB = (free: Memory): number =>
  Math.max(free.measuredMiB, Math.min(free.estimatedMiB, harmlessMiB(free, true)))
