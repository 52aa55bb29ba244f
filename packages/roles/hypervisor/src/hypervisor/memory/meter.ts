/**
 * Measures the memory of the replicas without a limit, by which `placement` counts them. The last measurement is also
 * in a file beside its guest, so that it outlasts a restart of the role and a boot of the node.
 */
import { join } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import { expectedMiBOf, type MemoryReport } from '@hivemind/contracts'
import { steadyNow } from '@hivemind/role'
import { replaceFileSync } from '@hivemind/system'
import * as z from 'zod'
import type { GuestFact } from '../../shared/facts.ts'
import { declared, type Replica } from '../../shared/vm.ts'
import { STORED_PEAKS, withStoredPeaks } from '../../stored.ts'
import { cgroupOf } from '../drivers/container/cgroup-paths.ts'
import { swappedBytes, unreclaimableBytes } from '../os/cgroups.ts'
import { MIB, unlessFull } from '../os/files.ts'
import { jsonReader } from '../os/polled-files.ts'
import type { ServiceName } from '../problem-types/node.ts'
import type { Observation } from './growth.ts'

/** A program has this long to grow to the size that it, or its predecessor, had before. */
const STARTING_MS = 180_000
/** A program has settled when it has run for this long, and its health check has a result. */
const SETTLING_MS = 20_000
/** The use is rounded up to a step, and a fall within the slack is ignored, so a steady replica causes no reports. */
const ROUNDING = { stepMiB: 4, slackShare: 1 / 16 } as const

const memoryUse = z.object({
  /** The replica's counts of restarts, and of kills for memory. */
  restarts: z.int(),
  kills: z.int(),
  /** When its program started, in milliseconds since 1970. */
  startedAt: z.number(),
  /** What it, or its predecessor, last used before that. */
  earlierMiB: z.int(),
  usedMiB: z.int(),
  /** What it used when it had just settled; null until then. */
  settledMiB: z.int().nullable(),
  /** True until one of its programs has lasted for `STARTING_MS`. */
  isNew: z.boolean().default(false)
})
export type MemoryUse = z.output<typeof memoryUse>

type Fact = Pick<GuestFact, 'state' | 'since' | 'health' | 'memoryKills' | 'allRestarts'>

export interface Reading {
  readonly fact: Fact
  /** Null unless its program runs. */
  readonly mib: number | null
  readonly now: number
  /** The lowest settled use of its service in the last hour. */
  readonly lowestMiB?: number
}

export const firstUse = ({ since, allRestarts = 0, memoryKills = 0 }: Fact, earlierMiB = 0): MemoryUse => ({
  restarts: allRestarts,
  kills: memoryKills,
  startedAt: since,
  earlierMiB,
  usedMiB: 0,
  settledMiB: null,
  isNew: true
})

function rounded(mib: number, lastMiB: number): number {
  const { stepMiB, slackShare } = ROUNDING
  const nextMiB = Math.ceil(mib / stepMiB) * stepMiB
  return nextMiB < lastMiB && lastMiB - nextMiB <= Math.max(stepMiB, lastMiB * slackShare) ? lastMiB : nextMiB
}

/**
 * A kill for memory voids the last use, down to the lowest of its service. Otherwise a replica that has allocated
 * without end would keep every other from its node, even its own correction. Pure.
 */
export function nextUse(known: MemoryUse, reading: Reading): MemoryUse {
  const { fact, mib, now, lowestMiB = 0 } = reading
  const { memoryKills: kills = 0, allRestarts: restarts = 0 } = fact
  const last = kills === known.kills ? known : { ...known, kills, earlierMiB: 0, usedMiB: lowestMiB }
  if (mib === null) return last
  const use = restarts === last.restarts ? last : { ...firstUse(fact, last.usedMiB), startedAt: now }
  const usedMiB = rounded(mib, use.usedMiB)
  const ageMs = Math.abs(now - use.startedAt)
  const settles = fact.health !== 'starting' && ageMs >= SETTLING_MS
  return {
    ...use,
    usedMiB,
    settledMiB: use.settledMiB ?? (settles ? usedMiB : null),
    isNew: last.isNew && ageMs < STARTING_MS
  }
}

/** Pure. */
export function reportOf({ usedMiB, earlierMiB, startedAt, settledMiB }: MemoryUse, reading: Reading): MemoryReport {
  const isStarting = Math.abs(reading.now - startedAt) < STARTING_MS
  return {
    peakMiB: Math.max(usedMiB, isStarting ? earlierMiB : 0),
    usedMiB,
    isSettled: reading.mib !== null && settledMiB !== null
  }
}

/** Pure. */
export const observationOf = (
  { id, replica }: Replica,
  { startedAt, settledMiB, isNew }: Pick<MemoryUse, 'startedAt' | 'settledMiB' | 'isNew'>,
  usedMiB: number
): Observation => ({
  id,
  application: replica.application,
  service: replica.service,
  usedMiB: Math.ceil(usedMiB),
  startedAt,
  isSettled: settledMiB !== null,
  isTransient: replica.isTransient === true,
  admittedMiB: isNew ? (expectedMiBOf(replica) ?? (replica.isReturning ? Infinity : 0)) : undefined
})

/** A replica whose program is about to start, for the first time unless it has a `use`. Pure. */
export const beforeStart = (vm: Replica, use: MemoryUse | undefined): Observation =>
  observationOf(vm, { startedAt: 0, settledMiB: null, isNew: use?.isNew ?? true }, 0)

const readUse = jsonReader(memoryUse)
const readPeaks = jsonReader(STORED_PEAKS.schema)

export interface MeasuredReplica {
  readonly vm: Replica
  readonly directory: string
  readonly fact: Fact
}

const fileOf = ({ directory }: MeasuredReplica): string => join(directory, 'memory-use.json')

export const groupOf = ({ vm, directory }: MeasuredReplica): string => cgroupOf({ vm: declared(vm), directory })

function residentMiBOf(replica: MeasuredReplica): number | null {
  const bytes = replica.fact.state === 'running' ? unreclaimableBytes(groupOf(replica)) : null
  return bytes === null ? null : bytes / MIB
}

interface Measurement {
  readonly use: MemoryUse
  readonly report: MemoryReport
}

export class MemoryMeter {
  readonly #lowestMiBOf: (service: ServiceName) => number
  #last: ReadonlyMap<string, Measurement | undefined> = new Map()

  constructor(lowestMiBOf: (service: ServiceName) => number) {
    this.#lowestMiBOf = lowestMiBOf
  }

  get(id: string): Measurement | undefined {
    return this.#last.get(id)
  }

  /** A look at a replica between two measurements. Undefined unless its program runs. */
  observe(replica: MeasuredReplica, now: number): Observation | undefined {
    const { vm, fact } = replica
    const mib = residentMiBOf(replica)
    if (mib === null) return undefined
    const use = nextUse(this.#knownUse(replica) ?? firstUse(fact), { fact, mib, now })
    return observationOf(vm, use, mib + swappedBytes(groupOf(replica)) / MIB)
  }

  /**
   * @param isUpgraded - whether the log has the capability `PRESENT_MEMORY`
   * @returns whether a measurement has changed
   */
  measure(replicas: readonly MeasuredReplica[], isUpgraded: boolean): boolean {
    const before = this.#last
    this.#last = new Map(replicas.map(replica => [replica.vm.id, this.#measure(replica, isUpgraded)]))
    return !isDeepStrictEqual(this.#last, before)
  }

  #knownUse(replica: MeasuredReplica): MemoryUse | null {
    return this.get(replica.vm.id)?.use ?? readUse(fileOf(replica))
  }

  #measure(replica: MeasuredReplica, isUpgraded: boolean): Measurement | undefined {
    const { vm, directory, fact } = replica
    const known = this.#knownUse(replica)
    const reading = { fact, mib: residentMiBOf(replica), now: steadyNow(), lowestMiB: this.#lowestMiBOf(vm.replica) }
    if (reading.mib === null && known === null) return undefined
    const use = nextUse(known ?? firstUse(fact, expectedMiBOf(vm.replica)), reading)
    if (!isDeepStrictEqual(use, known))
      unlessFull(() => replaceFileSync(fileOf(replica), JSON.stringify(use), { durable: false }))
    const report = reportOf(use, reading)
    if (isUpgraded) return { use, report }
    return { use, report: withStoredPeaks(report, readPeaks(join(directory, STORED_PEAKS.file)), reading.now) }
  }
}
