/**
 * One node with little memory. The scheduler, the measurement, the cap and the choice of victims are the real code. The
 * kernel, the programs and the steps of a rollout are simulated.
 */
import { hasMemoryLimit, type MemoryReport, type ReplicaOrder, startedReplica } from '@hivemind/contracts'
import { MEASURE_MS } from '../../../src/hypervisor/guests/usage-meter.ts'
import { type Amounts, groupLimits, limitedMiB } from '../../../src/hypervisor/memory/cap.ts'
import { type Consumer, Growth, lows } from '../../../src/hypervisor/memory/growth.ts'
import {
  beforeStart,
  firstUse,
  type MemoryUse,
  nextUse,
  observationOf,
  reportOf
} from '../../../src/hypervisor/memory/meter.ts'
import { isStalled, nextPressure, type Pressure } from '../../../src/hypervisor/memory/pressure.ts'
import { killScoresOf, victimAmong } from '../../../src/hypervisor/memory/victims.ts'
import { type Replica, restoreVm } from '../../../src/shared/vm.ts'
import { replicaOf } from '../../placement/replica-order.ts'
import { isAdmitted } from './admission.ts'
import { MINUTE, Program, SECOND, type Service } from './programs.ts'

export type Swap = 'none' | 'disk' | 'zram'

/** Above this share of its limit, the group has no room for the code of its programs. */
export const STALLING_SHARE = 0.96
const RESTART_MS = { first: SECOND, most: MINUTE } as const

export interface Guest {
  vm: Replica
  readonly service: Service
  program?: Program | undefined
  /** When its next program starts. */
  startsAt: number
  /** When a run or a job ends, or a successor has taken its place. */
  endsAt: number
  kills: number
  /** Whether one of its programs has lasted for three minutes. */
  hasServed?: boolean
  use?: MemoryUse
  memory?: MemoryReport
  /** What it has really used in the last minute. */
  uses: Array<{ readonly at: number; readonly mib: number }>
}

export interface Kill {
  readonly guest: Guest
  readonly program: Program
  readonly by: 'node' | 'kernel'
}

export const sum = (numbers: readonly number[]): number => numbers.reduce((total, one) => total + one, 0)

export class SmallNode {
  now = 1_800_000_000_000
  guests: Guest[] = []
  isStalled = false
  /** It is called before the program is gone. */
  onKill: (kill: Kill) => void = () => {}
  readonly offeredMiB: number
  readonly #swap: Swap
  readonly #random: () => number
  readonly #dumpsMiB = new Map<string, number>()
  #limits: Amounts = { memoryMiB: Infinity, swapMiB: Infinity }
  #paging = 0
  #count = 0
  #agent = { growth: new Growth({}), returnsAt: 0, measuredAt: 0, consumers: [] as readonly Consumer[] }
  #pressure: Pressure | undefined

  constructor(offeredMiB: number, swap: Swap, random: () => number) {
    this.offeredMiB = offeredMiB
    this.#swap = swap
    this.#random = random
  }

  /** The guests whose programs run in the shared group. */
  get sharing(): ReadonlyArray<Guest & { readonly program: Program }> {
    return this.guests.filter(
      (one): one is Guest & { program: Program } => one.program !== undefined && one.vm.replica.sharesMemory === true
    )
  }

  get capMiB(): number {
    return (
      this.offeredMiB -
      limitedMiB(
        this.guests.map(({ vm }) => vm),
        new Map()
      )
    )
  }

  get usedMiB(): number {
    return sum(this.sharing.map(({ program }) => program.usedMiB))
  }

  get #swappedMiB(): number {
    const excessMiB = Math.max(0, this.usedMiB - (STALLING_SHARE - 0.02) * this.#limits.memoryMiB)
    return this.#swap === 'none' ? 0 : Math.min(excessMiB, this.#limits.swapMiB)
  }

  get #residentMiB(): number {
    return this.usedMiB - this.#swappedMiB
  }

  /** @returns undefined if the scheduler refuses it */
  place(service: Service, order: Partial<ReplicaOrder> = {}, isJob = false): Guest | undefined {
    const id = `${service.name}-${++this.#count}`
    const spec = {
      runtime: {},
      job: isJob,
      container: service.limitMiB === undefined ? {} : { memoryMiB: service.limitMiB },
      volumes: service.hasVolume ? [{ name: `${service.name}-data`, path: '/data' }] : []
    }
    const definition = replicaOf(spec, { application: service.name, revision: id, ...order })
    const vm = restoreVm(id, id, definition) as Replica
    if (!isAdmitted(vm, this.guests, this.offeredMiB)) return undefined
    // The others may grow while its image is fetched.
    const guest = {
      vm,
      service,
      startsAt: this.now + 20 * SECOND * this.#random(),
      endsAt: Infinity,
      kills: 0,
      uses: []
    }
    this.guests.push(guest)
    return guest
  }

  restartAgent(downMs: number): void {
    const growth = new Growth(lows.parse(JSON.parse(JSON.stringify(this.#agent.growth.lows))))
    this.#agent = { growth, returnsAt: this.now + downMs, measuredAt: 0, consumers: [] }
    this.#pressure = undefined
  }

  tick(elapsedMs = SECOND): void {
    this.now += elapsedMs
    this.guests = this.guests.filter(({ endsAt }) => endsAt > this.now)
    const hasAgent = this.now >= this.#agent.returnsAt
    if (hasAgent) this.#startPrograms()
    for (const { program } of this.guests) program?.run(this.now, elapsedMs, this.#random())
    for (const guest of this.sharing) this.#record(guest, guest.program)
    this.#runKernel(elapsedMs)
    if (hasAgent) this.#watch()
  }

  #startPrograms(): void {
    const starting = this.guests.filter(({ program, startsAt }) => program === undefined && startsAt <= this.now)
    for (const guest of starting.filter(({ kills }) => kills === 0))
      guest.vm = { ...guest.vm, ...startedReplica({ ...guest.vm }) }
    this.#limits = groupLimits(this.capMiB, {
      limits: this.#limits,
      used: { memoryMiB: this.#residentMiB, swapMiB: this.#swappedMiB },
      hasZram: this.#swap === 'zram'
    })
    if (starting.length > 0) this.#mark()
    for (const guest of starting) {
      const dumpMiB = this.#dumpsMiB.get(guest.service.name) ?? 0
      guest.program = new Program(guest.service, this.now, dumpMiB)
      guest.uses = [{ at: this.now, mib: 0 }]
    }
  }

  #record(guest: Guest, { service, healthyMiB, usedMiB, startedAt }: Program): void {
    guest.hasServed ||= this.now - startedAt > 3 * MINUTE
    this.#dumpsMiB.set(service.name, Math.max(healthyMiB, this.#dumpsMiB.get(service.name) ?? 0))
    guest.uses.push({ at: this.now, mib: usedMiB })
    while (this.now - (guest.uses[0]?.at ?? this.now) > MINUTE) guest.uses.shift()
  }

  #runKernel(elapsedMs: number): void {
    for (const guest of this.sharing)
      if (hasMemoryLimit(guest.vm.replica) && guest.program.usedMiB > guest.vm.memoryMiB) this.#kill(guest, 'kernel')
    const badness = ({ program }: { program: Program }): number =>
      program.usedMiB + (program.killScore / 1_000) * (this.#limits.memoryMiB + this.#swappedMiB)
    while (this.#residentMiB > this.#limits.memoryMiB)
      this.#kill(
        this.sharing.reduce((one, other) => (badness(one) >= badness(other) ? one : other)),
        'kernel'
      )
    this.isStalled = this.#residentMiB > STALLING_SHARE * this.#limits.memoryMiB
    if (this.isStalled) this.#paging += elapsedMs
  }

  #kill(guest: Guest, by: Kill['by']): void {
    if (guest.program !== undefined) this.onKill({ guest, program: guest.program, by })
    guest.program = undefined
    guest.startsAt = this.now + Math.min(RESTART_MS.most, RESTART_MS.first * 2 ** guest.kills++)
    if (guest.vm.replica.job) guest.endsAt = this.now
  }

  /** The steps of `SharedMemory` and `PressureWatch`, without their I/O. */
  #watch(): void {
    const { now } = this
    const agent = this.#agent
    const share = this.#residentMiB / this.capMiB
    const pressure = nextPressure(this.#pressure, {
      share,
      atMs: now,
      refaults: this.#paging,
      majorFaults: this.#paging
    })
    this.#pressure = pressure
    const measures = now >= agent.measuredAt + MEASURE_MS
    const isStarting = this.sharing.some(({ use, kills }) => use?.settledMiB == null || use.restarts !== kills)
    if (measures || pressure.isNearlyFull || isStarting) agent.consumers = this.#observe(measures)
    if (measures) {
      agent.measuredAt = now
      agent.growth.note(agent.consumers, now)
    }
    this.#mark()
    const victim = isStalled(pressure) ? victimAmong(agent.consumers) : undefined
    const guest = this.sharing.find(({ vm }) => vm.id === victim?.id)
    if (guest === undefined) return
    this.#kill(guest, 'node')
    this.#pressure = { ...pressure, thrashingMs: 0 }
  }

  #mark(): void {
    const { consumers } = this.#agent
    const coming = this.guests
      .filter(
        ({ vm }) => vm.replica.sharesMemory && vm.wanted === 'running' && !consumers.some(({ id }) => id === vm.id)
      )
      .map(({ vm, use }) => this.#agent.growth.of(beforeStart(vm, use), this.now))
    const marked = killScoresOf([...consumers, ...coming], this.#pressure?.isNearlyFull === true)
    for (const { vm, program } of this.sharing)
      if (consumers.some(({ id, startedAt }) => id === vm.id && startedAt >= program.startedAt))
        program.killScore = marked.get(vm.id) ?? 0
  }

  #observe(keeps: boolean): readonly Consumer[] {
    const swappedShare = this.#swappedMiB / this.usedMiB || 0
    return this.sharing.map(guest => {
      const { vm, program, kills } = guest
      const fact = { state: 'running', since: program.startedAt, allRestarts: kills, memoryKills: kills } as const
      const lowestMiB = this.#agent.growth.lowestMiBOf(vm.replica) ?? 0
      const reading = { fact, mib: program.usedMiB * (1 - swappedShare), now: this.now, lowestMiB }
      const use = nextUse(guest.use ?? firstUse(fact, vm.replica.expectedMiB), reading)
      if (keeps) Object.assign(guest, { use, memory: reportOf(use, reading) })
      return this.#agent.growth.of(observationOf(vm, use, program.usedMiB), this.now)
    })
  }
}
