/**
 * Watches the control group of the replicas without a limit, and kills the replica that makes it stall.
 *
 * The kernel evicts the code of all programs before it kills one, which can take minutes, and then it chooses the
 * largest process. That is usually a database, so the suspect here is the replica that has grown most.
 */
import { SUSPECT_GROWTH_MIB } from '@hivemind/contracts'
import { recordKill, recordSuspect } from '../guests/incidents.ts'
import { killProcesses, markAsFirstVictim, type Paging, pagingOf, unreclaimableBytes } from '../os/cgroups.ts'
import { MIB } from '../os/files.ts'
import type { Suspect } from '../problem-types/node.ts'
import { groupOf, type MeasuredReplica, type MemoryMeter, normalMiBOf, presentMiBOf } from './memory-meter.ts'

/** Shares of the cap. `placement` fills a node to at most four fifths by the measured count. */
const SHARES = { relieved: 0.8, nearlyFull: 0.85, stalling: 0.9 } as const
/** A program that reads large files again also causes refaults, but no major faults. */
const STALL = { refaultsPerSecond: 500, majorFaultsPerSecond: 10, ms: 5_000 } as const
/** A kill is noticed only after it has freed the memory, so a suspect is remembered for this long. */
const SUSPICION_MS = 10_000
/** A database that filled its buffers long ago must not be the kernel's victim when another service has a spike. */
const RECENT_GROWTH_MS = 60_000

export interface Sample extends Paging {
  readonly atMs: number
  /** The unreclaimable memory, as a share of the cap. */
  readonly share: number
}

export interface Pressure extends Sample {
  readonly isNearlyFull: boolean
  /** How long the group has been thrashing without a break. */
  readonly thrashingMs: number
}

/** Pure. */
export function nextPressure(last: Pressure | undefined, sample: Sample): Pressure {
  const isNearlyFull = sample.share > (last?.isNearlyFull ? SHARES.relieved : SHARES.nearlyFull)
  if (last === undefined) return { ...sample, isNearlyFull, thrashingMs: 0 }
  const elapsedMs = sample.atMs - last.atMs
  const rateOf = (counter: keyof Paging): number => (1_000 * (sample[counter] - last[counter])) / elapsedMs
  const isThrashing =
    Math.min(last.share, sample.share) > SHARES.stalling &&
    rateOf('refaults') >= STALL.refaultsPerSecond &&
    rateOf('majorFaults') >= STALL.majorFaultsPerSecond
  return { ...sample, isNearlyFull, thrashingMs: isThrashing ? last.thrashingMs + elapsedMs : 0 }
}

export const isStalled = ({ thrashingMs }: Pressure): boolean => thrashingMs >= STALL.ms

export interface Consumer extends Suspect {
  readonly usedMiB: number
}

/** Pure. */
export const suspectAmong = (consumers: readonly Consumer[]): Consumer | undefined =>
  consumers
    .filter(({ grownMiB }) => grownMiB >= SUSPECT_GROWTH_MIB)
    .sort((one, other) => other.grownMiB - one.grownMiB)[0]

/** The largest size of the present suspect, and when it reached that. */
export interface Growth {
  readonly id: string
  readonly usedMiB: number
  readonly atMs: number
}

/** Pure. */
export function nextGrowth(last: Growth | undefined, suspect: Consumer | undefined, atMs: number): Growth | undefined {
  if (suspect === undefined) return undefined
  const { id, usedMiB } = suspect
  return last?.id === id && usedMiB <= last.usedMiB ? last : { id, usedMiB, atMs }
}

export const firstVictimOf = (growth: Growth | undefined, nowMs: number): string | undefined =>
  growth !== undefined && nowMs - growth.atMs < RECENT_GROWTH_MS ? growth.id : undefined

function kill(replica: MeasuredReplica): void {
  killProcesses(groupOf(replica))
  recordKill(replica)
}

export class PressureWatch {
  readonly #meter: Pick<MemoryMeter, 'get'>
  #pressure: Pressure | undefined
  #growth: Growth | undefined
  #consumers: readonly Consumer[] = []
  /** The suspects of the last rounds. */
  #suspicions: ReadonlyArray<Consumer & { readonly atMs: number }> = []
  /** What each replica had in the last round. */
  #before: ReadonlyMap<string, { readonly kills: number; readonly usedMiB: number }> = new Map()
  /** The ID of the kernel's first victim. It is null at first, because an earlier process may have marked any. */
  #marked: string | undefined | null = null

  constructor(meter: Pick<MemoryMeter, 'get'>) {
    this.#meter = meter
  }

  get isNearlyFull(): boolean {
    return this.#pressure?.isNearlyFull === true
  }

  /** The replicas with their use; none unless the group is nearly full. */
  get consumers(): readonly Consumer[] {
    return this.#consumers
  }

  /** @returns the replica that this round has killed */
  round(group: string, capMiB: number, replicas: readonly MeasuredReplica[]): Suspect | undefined {
    const share = capMiB === 0 ? 0 : (unreclaimableBytes(group) ?? 0) / MIB / capMiB
    const pressure = nextPressure(this.#pressure, { ...pagingOf(group), share, atMs: performance.now() })
    this.#pressure = pressure
    this.#consumers = pressure.isNearlyFull ? replicas.map(one => this.#consumerOf(one)) : []
    const suspect = suspectAmong(this.#consumers)
    const recent = this.#suspicions.filter(({ atMs }) => pressure.atMs - atMs < SUSPICION_MS)
    this.#suspicions = suspect === undefined ? recent : [...recent, { ...suspect, atMs: pressure.atMs }]
    this.#explainKills(replicas, (SHARES.nearlyFull - share) * capMiB)
    this.#growth = nextGrowth(this.#growth, suspect, pressure.atMs)
    this.#mark(firstVictimOf(this.#growth, pressure.atMs), replicas)

    const victim = replicas.find(({ vm }) => vm.id === suspect?.id)
    if (victim === undefined || !isStalled(pressure)) return undefined
    kill(victim)
    this.#pressure = { ...pressure, thrashingMs: 0 }
    return suspect
  }

  /**
   * Make room for a lower cap, by killing the suspect.
   *
   * @returns false if no replica has grown enough to be one
   */
  killSuspect(replicas: readonly MeasuredReplica[]): boolean {
    const suspect = suspectAmong(replicas.map(one => this.#consumerOf(one)))
    const victim = replicas.find(({ vm }) => vm.id === suspect?.id)
    if (victim !== undefined) kill(victim)
    return victim !== undefined
  }

  #consumerOf(measured: MeasuredReplica): Consumer {
    const {
      id,
      replica: { application, service }
    } = measured.vm
    const usedMiB = Math.ceil(presentMiBOf(measured) ?? 0)
    const use = this.#meter.get(id)?.use
    return { id, application, service, usedMiB, grownMiB: usedMiB - (use === undefined ? 0 : normalMiBOf(use)) }
  }

  /** @param spareMiB - how far the group now is from being nearly full */
  #explainKills(replicas: readonly MeasuredReplica[], spareMiB: number): void {
    const before = this.#before
    this.#before = new Map(
      replicas.map(({ vm: { id }, fact }) => [
        id,
        { kills: fact.memoryKills ?? 0, usedMiB: this.#meter.get(id)?.use.usedMiB ?? 0 }
      ])
    )
    const killed = replicas.filter(({ vm, fact }) => (fact.memoryKills ?? 0) > (before.get(vm.id)?.kills ?? Infinity))
    if (killed.length === 0) return
    // A rush can fill the group between two rounds. A survivor is to blame only if its victims no longer fit beside it.
    const freedMiB = killed.reduce((sum, { vm }) => sum + (before.get(vm.id)?.usedMiB ?? 0), 0)
    const survivors = freedMiB > spareMiB ? replicas.filter(one => !killed.includes(one)) : []
    const suspect = suspectAmong([...this.#suspicions, ...survivors.map(one => this.#consumerOf(one))])
    for (const { directory } of killed) recordSuspect(directory, suspect)
  }

  /** Memory may run out before a stall has lasted, and then the kernel should choose as we would. */
  #mark(id: string | undefined, replicas: readonly MeasuredReplica[]): void {
    const affected = replicas.filter(({ vm }) => this.#marked === null || [id, this.#marked].includes(vm.id))
    for (const replica of affected) markAsFirstVictim(groupOf(replica), replica.vm.id === id)
    if (replicas.length > 0) this.#marked = id
  }
}
