/**
 * Measures the memory of the replicas without a limit, by which `placement` counts them. The last measurement is also
 * in a file beside its guest, so that it outlasts a restart of the role and a boot of the node.
 */
import { join } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import { expectedMiBOf, type MemoryReport, SUSPECT_GROWTH_MIB } from '@hivemind/contracts'
import { steadyNow } from '@hivemind/role'
import { replaceFileSync } from '@hivemind/system'
import * as z from 'zod'
import { STORED_PEAKS, withStoredPeaks } from '../../compat.ts'
import type { GuestFact } from '../../shared/facts.ts'
import { declared, type Replica } from '../../shared/vm.ts'
import { cgroupOf } from '../drivers/container/cgroup-paths.ts'
import { unreclaimableBytes } from '../os/cgroups.ts'
import { MIB, unlessFull } from '../os/files.ts'
import { jsonReader } from '../os/polled-files.ts'

/** A program has this long to grow to the size that it, or its predecessor, had before. */
const STARTING_MS = 180_000
/** A program has settled when it has run for this long, and its health check has a result. */
const SETTLING_MS = 20_000
/** A burst of growth has ended when the replica has set no new high for this long. */
const STEADY_MS = 60_000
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
  /** The same before its last kill for memory. A culprit that regains its size at once must not pass for innocent. */
  baselineMiB: z.int().optional(),
  /** The growth that is under way: where it began, its highest use, and when it reached that. */
  burst: z.object({ fromMiB: z.int(), highMiB: z.int(), at: z.number() }).optional(),
  /** What it has gained in bursts that ended without harm, as when a database fills its buffers. */
  acceptedMiB: z.int().optional()
})
export type MemoryUse = z.output<typeof memoryUse>

type Fact = Pick<GuestFact, 'state' | 'since' | 'health' | 'memoryKills' | 'allRestarts'>

export interface Reading {
  readonly fact: Fact
  /** Null unless its program runs. */
  readonly mib: number | null
  readonly now: number
  /** Whether the memory that the replicas share is nearly full. */
  readonly isNearlyFull?: boolean
}

export const firstUse = ({ since, allRestarts = 0, memoryKills = 0 }: Fact, earlierMiB = 0): MemoryUse => ({
  restarts: allRestarts,
  kills: memoryKills,
  startedAt: since,
  earlierMiB,
  usedMiB: 0,
  settledMiB: null
})

function rounded(mib: number, lastMiB: number): number {
  const { stepMiB, slackShare } = ROUNDING
  const nextMiB = Math.ceil(mib / stepMiB) * stepMiB
  return nextMiB < lastMiB && lastMiB - nextMiB <= Math.max(stepMiB, lastMiB * slackShare) ? lastMiB : nextMiB
}

type Bursts = Pick<MemoryUse, 'burst' | 'acceptedMiB'>

/**
 * A large burst is accepted once it has ended, unless it has left the node nearly full. A fast leak never ends, and a
 * slow one has no large bursts, so both stay growth.
 */
function nextBursts(last: MemoryUse, usedMiB: number, { now, isNearlyFull = false }: Reading): Bursts {
  const { burst, settledMiB } = last
  if (settledMiB === null) return {}
  const accepting = (mib: number): Bursts => ({
    acceptedMiB: Math.max(0, Math.min((last.acceptedMiB ?? 0) + mib, usedMiB - settledMiB))
  })
  if (usedMiB > (burst?.highMiB ?? last.usedMiB))
    return { ...accepting(0), burst: { fromMiB: burst?.fromMiB ?? last.usedMiB, highMiB: usedMiB, at: now } }
  if (burst === undefined) return accepting(0)
  if (Math.abs(now - burst.at) < STEADY_MS) return { ...accepting(0), burst }
  const gainedMiB = usedMiB - burst.fromMiB
  return accepting(gainedMiB >= SUSPECT_GROWTH_MIB && !isNearlyFull ? gainedMiB : 0)
}

/** The size beyond which a replica has grown. One that has not settled has grown from zero. */
export const normalMiBOf = ({ settledMiB, acceptedMiB = 0 }: MemoryUse): number =>
  settledMiB === null ? 0 : settledMiB + acceptedMiB

/**
 * A kill for memory voids the last use. Otherwise a replica that has allocated without end would keep every other from
 * its node, even its own correction. Pure.
 */
export function nextUse(known: MemoryUse, reading: Reading): MemoryUse {
  const { fact, mib, now } = reading
  const { memoryKills: kills = 0, allRestarts: restarts = 0 } = fact
  const baseline = known.settledMiB !== null && { baselineMiB: known.settledMiB }
  const last = kills === known.kills ? known : { ...known, kills, earlierMiB: 0, usedMiB: 0, ...baseline }
  if (mib === null) return last
  const use = restarts === last.restarts ? last : { ...last, ...firstUse(fact, last.usedMiB), startedAt: now }
  const usedMiB = rounded(mib, use.usedMiB)
  const settles = fact.health !== 'starting' && Math.abs(now - use.startedAt) >= SETTLING_MS
  const { burst: _burst, acceptedMiB: _accepted, ...others } = use
  return {
    ...others,
    ...nextBursts(use, usedMiB, reading),
    usedMiB,
    settledMiB: use.settledMiB ?? (settles ? Math.min(usedMiB, use.baselineMiB ?? Infinity) : null)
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

const readUse = jsonReader(memoryUse)
const readPeaks = jsonReader(STORED_PEAKS.schema)

export interface MeasuredReplica {
  readonly vm: Replica
  readonly directory: string
  readonly fact: Fact
}

export const groupOf = ({ vm, directory }: MeasuredReplica): string => cgroupOf({ vm: declared(vm), directory })

export function presentMiBOf(replica: MeasuredReplica): number | null {
  const bytes = replica.fact.state === 'running' ? unreclaimableBytes(groupOf(replica)) : null
  return bytes === null ? null : bytes / MIB
}

interface Measurement {
  readonly use: MemoryUse
  readonly report: MemoryReport
}

export class MemoryMeter {
  #last: ReadonlyMap<string, Measurement | undefined> = new Map()

  get(id: string): Measurement | undefined {
    return this.#last.get(id)
  }

  /**
   * @param isUpgraded - whether the log has the capability `PRESENT_MEMORY`
   * @returns whether a measurement has changed
   */
  measure(replicas: readonly MeasuredReplica[], isUpgraded: boolean, isNearlyFull: boolean): boolean {
    const before = this.#last
    this.#last = new Map(replicas.map(replica => [replica.vm.id, this.#measure(replica, isUpgraded, isNearlyFull)]))
    return !isDeepStrictEqual(this.#last, before)
  }

  #measure(replica: MeasuredReplica, isUpgraded: boolean, isNearlyFull: boolean): Measurement | undefined {
    const { vm, directory, fact } = replica
    const path = join(directory, 'memory-use.json')
    const known = this.get(vm.id)?.use ?? readUse(path)
    const reading = { fact, mib: presentMiBOf(replica), now: steadyNow(), isNearlyFull }
    if (reading.mib === null && known === null) return undefined
    const use = nextUse(known ?? firstUse(fact, expectedMiBOf(vm.replica)), reading)
    if (!isDeepStrictEqual(use, known)) unlessFull(() => replaceFileSync(path, JSON.stringify(use), { durable: false }))
    const report = reportOf(use, reading)
    if (isUpgraded) return { use, report }
    return { use, report: withStoredPeaks(report, readPeaks(join(directory, STORED_PEAKS.file)), reading.now) }
  }
}
