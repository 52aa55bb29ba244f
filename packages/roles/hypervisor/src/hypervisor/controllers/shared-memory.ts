/**
 * Caps the control group of the replicas without a memory limit at what the node has beyond its reserve and its other
 * guests. When these replicas need more, one of them is killed (`memory-pressure.ts`), and no process outside.
 */
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { addMemory, MEMORY_MARGIN, type Memory, type MemoryReport, memoryOf, NO_MEMORY } from '@hivemind/contracts'
import type { Problem } from '@hivemind/role'
import PQueue from 'p-queue'
import { promisedCapMiB } from '../../compat.ts'
import type { GuestFact } from '../../shared/facts.ts'
import { declared, isGuest, isReplica, type Vm } from '../../shared/vm.ts'
import { cgroupOf, guestIdOf, sharedCgroupOf } from '../drivers/container/cgroup-paths.ts'
import type { GuestWorker } from '../guests/guest-worker.ts'
import { countRecentKills, recordedSuspect, recordKill } from '../guests/incidents.ts'
import { cgroupUsage, groupsBelow, killProcesses, limitMemory, memoryLimitOf, removeGroup } from '../os/cgroups.ts'
import { MIB } from '../os/files.ts'
import { memoryKillProblem, memoryPressureProblem, sharedMemoryProblem } from '../problems.ts'
import { type MeasuredReplica, MemoryMeter } from './memory-meter.ts'
import { PressureWatch, suspectAmong } from './memory-pressure.ts'

/** The cap also follows guests that end, and is restored if systemd has removed the group while it was empty. */
export const ADJUST_MS = 1_000

/**
 * How a lower cap is retried. Caches get time to be written out before a replica is killed, and the killed replica gets
 * time to free its memory.
 */
const RELEASE = { killAt: 10, tries: 20, pauseMs: 50 } as const
const HAS_PROCESS: ReadonlySet<GuestFact['state'] | undefined> = new Set(['running', 'restarting', 'stopping'] as const)

/** Functions that read the current state of the node. */
export interface SharedMemoryOptions {
  /** Where each guest has its directory. */
  readonly directory: () => string
  /** The memory of the node without its reserve. */
  readonly offeredMiB: () => number
  /** Whether the log has the capability `MEASURED_MEMORY`. */
  readonly measures: () => boolean
  /** Whether it has `PRESENT_MEMORY`. */
  readonly countsPresentUse: () => boolean
  /** The guests that the log puts on the node. */
  readonly vms: () => readonly Vm[]
  readonly workers: () => Iterable<Pick<GuestWorker, 'id' | 'fact' | 'startedWith'>>
  readonly warn: (message: string) => void
}

const sharesMemory = ({ replica }: Vm): boolean => replica?.sharesMemory === true
const shouldRun = ({ wanted }: Vm): boolean => wanted === 'running'
const sum = (numbers: Iterable<number>): number => [...numbers].reduce((total, one) => total + one, 0)

/**
 * The memory of the guests with a limit.
 *
 * @param runningMiB - by id, the limits that guests still run with, whatever the log says by now
 */
export function limitedMiB(vms: readonly Vm[], runningMiB: ReadonlyMap<string, number>): number {
  const limits = new Map(runningMiB)
  for (const vm of vms.filter(isGuest).filter(shouldRun))
    if (!sharesMemory(vm)) limits.set(vm.id, Math.max(vm.memoryMiB, limits.get(vm.id) ?? 0))
  return sum(limits.values())
}

export interface CapInputs {
  /** What the node has beyond its reserve and the guests with a limit. */
  readonly leftMiB: number
  /** What the replicas without a limit count as. */
  readonly needed: Memory
  /** The present cap, less what guests with a limit have taken since it was set; 0 without a cap. */
  readonly keptMiB: number
  /** Whether the reserve or the guests have changed since the cap was set. */
  readonly hasChanged: boolean
}

/**
 * The cap never grows into the reserve. It may already reach into it, if an admin has raised the reserve or an earlier
 * release has set the cap. It then falls only as far as the replicas allow, so that none is killed for it. It does
 * not follow their use in between, or it would end at the size of their quietest moment.
 */
export const sharedCapMiB = ({ leftMiB, needed, keptMiB, hasChanged }: CapInputs): number =>
  Math.max(
    leftMiB,
    Math.min(keptMiB, needed.estimatedMiB, hasChanged ? needed.measuredMiB : Infinity),
    MEMORY_MARGIN.leastMiB
  )

export class SharedMemory {
  readonly #node: SharedMemoryOptions
  readonly #queue = new PQueue({ concurrency: 1 })
  readonly #meter = new MemoryMeter()
  readonly #pressure = new PressureWatch(this.#meter)
  /** 0 while the group has no cap. */
  #capMiB = 0
  /** What the guests with a limit had when this process last set the cap. */
  #limitedMiB: number | undefined
  #lastInputs: CapInputs | undefined
  #failure = ''

  constructor(node: SharedMemoryOptions) {
    this.#node = node
  }

  /** A replica without a limit waits for the cap, because runc would create a missing group without one. */
  mayStart(vm: Vm): boolean {
    return !sharesMemory(vm) || this.#capMiB > 0
  }

  reportOf(id: string): MemoryReport | undefined {
    return this.#meter.get(id)?.report
  }

  /** @returns whether a report has changed */
  measure(): boolean {
    return this.#meter.measure(this.#measuredReplicas(), this.#node.countsPresentUse(), this.#pressure.isNearlyFull)
  }

  #measuredReplicas(): readonly MeasuredReplica[] {
    const facts = new Map([...this.#node.workers()].map(({ id, fact }) => [id, fact]))
    const replicas = this.#node.measures() ? this.#node.vms().filter(isReplica).filter(sharesMemory) : []
    return replicas.flatMap(vm => {
      const fact = facts.get(vm.id)
      return fact == null ? [] : { vm, fact, directory: this.#directoryOf(vm.id) }
    })
  }

  /** Bring the cap up to date. A failure is not thrown, but reported by `problems`. */
  async adjust(): Promise<void> {
    this.#failure = await this.#queue
      .add(async () => await this.#adjust())
      .then(
        () => '',
        (error: Error) => error.message
      )
  }

  watchPressure(): void {
    if (!this.#node.countsPresentUse()) return
    const killed = this.#pressure.round(sharedCgroupOf(this.#node.directory()), this.#capMiB, this.#measuredReplicas())
    if (killed === undefined) return
    this.#node.warn(
      `the services without mem_limit stall for lack of memory, so a replica of ${killed.application}/` +
        `${killed.service} was killed, which had grown by ${killed.grownMiB} MiB`
    )
  }

  problems(node: string): readonly Problem[] {
    const kills = this.#node
      .vms()
      .filter(isReplica)
      .flatMap(vm => {
        const directory = this.#directoryOf(vm.id)
        const count = countRecentKills(directory)
        return count === 0 ? [] : memoryKillProblem(vm, node, count, this.#capMiB, recordedSuspect(directory))
      })
    const { consumers } = this.#pressure
    const shortage = { node, consumers, capMiB: this.#capMiB, suspect: suspectAmong(consumers) }
    return [
      ...kills,
      ...(consumers.length === 0 ? [] : [memoryPressureProblem(shortage)]),
      ...(this.#failure === '' ? [] : [sharedMemoryProblem(node, this.#failure)])
    ]
  }

  #directoryOf(id: string): string {
    return join(this.#node.directory(), id)
  }

  async #adjust(): Promise<void> {
    const group = sharedCgroupOf(this.#node.directory())
    const vms = this.#node.vms()
    if (!vms.some(sharesMemory)) {
      this.#capMiB = 0
      return removeGroup(group)
    }
    const limited = limitedMiB(vms, this.#runningLimits(group))
    const inputs = this.#capInputs(group, vms, limited)
    // If no such replica should run, those that still shut down keep their cap.
    if (inputs.leftMiB <= 0 && inputs.needed.estimatedMiB === 0) return
    const capMiB = this.#node.measures() ? sharedCapMiB(inputs) : promisedCapMiB(inputs.leftMiB, inputs.needed)
    for (let tries = 0; !(await limitMemory(group, capMiB * MIB)); tries++) {
      if (tries === RELEASE.tries) throw new Error(`they still use more than ${capMiB} MiB`)
      if (tries === RELEASE.killAt) this.#makeRoom(group, vms)
      await delay(RELEASE.pauseMs)
    }
    this.#capMiB = capMiB
    this.#limitedMiB = limited
    this.#lastInputs = inputs
  }

  #capInputs(group: string, vms: readonly Vm[], limited: number): CapInputs {
    const presentMiB = Math.floor(memoryLimitOf(group) / MIB)
    const leftMiB = this.#node.offeredMiB() - limited
    const needed = vms
      .filter(isGuest)
      .filter(shouldRun)
      .filter(sharesMemory)
      .map(vm => memoryOf(vm, { run: vm.run, memory: this.reportOf(vm.id) }))
      .reduce(addMemory, NO_MEMORY)
    const last = this.#lastInputs ?? { leftMiB, needed }
    return {
      leftMiB,
      needed,
      hasChanged: last.leftMiB !== leftMiB || last.needed.estimatedMiB !== needed.estimatedMiB,
      keptMiB: presentMiB && presentMiB + (this.#limitedMiB ?? limited) - limited
    }
  }

  #runningLimits(group: string): ReadonlyMap<string, number> {
    // The log no longer says whether a removed replica shares memory.
    const members = new Set(groupsBelow(group).map(guestIdOf))
    return new Map(
      [...this.#node.workers()]
        .filter(({ id, fact }) => HAS_PROCESS.has(fact?.state) && !members.has(id))
        .map(({ id, startedWith }) => [id, Number(startedWith['memoryMiB'] ?? 0)])
    )
  }

  /** Version 1 of control groups leaves it to us to make room for a lower cap. */
  #makeRoom(group: string, vms: readonly Vm[]): void {
    if (this.#node.countsPresentUse() && this.#pressure.killSuspect(this.#measuredReplicas())) return
    const bytesOf = (member: string): number => cgroupUsage(member)?.memoryBytes ?? 0
    const [largest] = groupsBelow(group).toSorted((one, other) => bytesOf(other) - bytesOf(one))
    if (largest === undefined) return
    const place = vms
      .map(vm => ({ vm: declared(vm), directory: this.#directoryOf(vm.id) }))
      .find(one => cgroupOf(one) === largest)
    if (place !== undefined) recordKill(place)
    killProcesses(largest)
  }
}
