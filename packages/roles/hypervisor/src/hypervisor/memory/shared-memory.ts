/**
 * Caps the control group of the replicas without a memory limit at what the node has beyond its reserve and its other
 * guests. When these replicas need more, one of them is killed (`watch.ts`), and no process outside.
 */
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { addMemory, type MemoryReport, memoryOf, NO_MEMORY } from '@hivemind/contracts'
import type { Problem } from '@hivemind/role'
import PQueue from 'p-queue'
import type { GuestFact } from '../../shared/facts.ts'
import { isGuest, isReplica, type Replica, type Vm } from '../../shared/vm.ts'
import { promisedCapMiB } from '../../stored.ts'
import { guestIdOf, sharedCgroupOf } from '../drivers/container/cgroup-paths.ts'
import type { GuestWorker } from '../guests/guest-worker.ts'
import { countRecentKills, recordedSuspect } from '../guests/incidents.ts'
import {
  groupsBelow,
  hasZram,
  limitMemory,
  memoryLimitOf,
  removeGroup,
  swapLimitOf,
  swappedBytes,
  unreclaimableBytes
} from '../os/cgroups.ts'
import { MIB } from '../os/files.ts'
import type { LimitAdvice, ServiceName } from '../problem-types/node.ts'
import { memoryKillProblem, memoryPressureProblem, sharedMemoryProblem } from '../problems.ts'
import { adviseLimit } from './advice.ts'
import {
  type CapInputs,
  type GroupState,
  groupLimits,
  limitedMiB,
  sharedCapMiB,
  sharesMemory,
  shouldRun
} from './cap.ts'
import { type MeasuredReplica, MemoryMeter } from './meter.ts'
import { mostGrownAmong, suspectAmong, victimAmong } from './victims.ts'
import { PressureWatch } from './watch.ts'

/** The cap also follows guests that end, and is restored if systemd has removed the group while it was empty. */
export const ADJUST_MS = 1_000

/** How a lower cap is retried, while caches are written out. */
const RELEASE = { tries: 20, pauseMs: 50 } as const
const HAS_PROCESS: ReadonlySet<GuestFact['state'] | undefined> = new Set(['running', 'restarting', 'stopping'] as const)

/** Functions that read the current state of the node. */
export interface SharedMemoryOptions {
  /** Where each guest has its directory. */
  readonly directory: () => string
  /** Where the lowest use of each service is kept. */
  readonly lowsFile: () => string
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

const stateOf = (group: string): GroupState => ({
  limits: { memoryMiB: memoryLimitOf(group) / MIB || Infinity, swapMiB: swapLimitOf(group) / MIB },
  used: { memoryMiB: (unreclaimableBytes(group) ?? 0) / MIB, swapMiB: swappedBytes(group) / MIB },
  hasZram: hasZram()
})

export class SharedMemory {
  readonly #node: SharedMemoryOptions
  readonly #queue = new PQueue({ concurrency: 1 })
  readonly #meter: MemoryMeter = new MemoryMeter(service => this.#watch.lowestMiBOf(service))
  #startedWatch: PressureWatch | undefined
  /** 0 while the group has no cap. */
  #capMiB = 0
  /** What the guests with a limit had when this process last set the cap. */
  #limitedMiB: number | undefined
  #lastInputs: CapInputs | undefined
  #failure = ''

  constructor(node: SharedMemoryOptions) {
    this.#node = node
  }

  /** It begins late, because the directory of its file is unknown until the role runs. */
  get #watch(): PressureWatch {
    this.#startedWatch ??= new PressureWatch(this.#meter, this.#node.lowsFile())
    return this.#startedWatch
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
    const replicas = this.#measuredReplicas()
    const hasChanged = this.#meter.measure(replicas, this.#node.countsPresentUse())
    this.#watch.noteGrowth(replicas)
    return hasChanged
  }

  #measuredReplicas(): readonly MeasuredReplica[] {
    const facts = new Map([...this.#node.workers()].map(({ id, fact }) => [id, fact]))
    const replicas = this.#node.measures() ? this.#node.vms().filter(isReplica).filter(sharesMemory) : []
    return replicas.flatMap(vm => {
      const fact = facts.get(vm.id)
      return fact == null ? [] : { vm, fact, directory: this.#directoryOf(vm.id) }
    })
  }

  /** Bring the cap and the kernel's first victims up to date. A failure is not thrown, but reported by `problems`. */
  async adjust(): Promise<void> {
    this.#failure = await this.#queue
      .add(async () => await this.#adjust())
      .then(
        () => '',
        (error: Error) => error.message
      )
    this.#mark()
  }

  #mark(): void {
    if (this.#node.countsPresentUse()) this.#watch.mark(this.#measuredReplicas(), this.#wantedReplicas())
  }

  #wantedReplicas(): readonly Replica[] {
    return this.#node.vms().filter(isReplica).filter(sharesMemory).filter(shouldRun)
  }

  watchPressure(): void {
    if (!this.#node.countsPresentUse()) return
    const killed = this.#watch.round(sharedCgroupOf(this.#node.directory()), this.#capMiB, this.#measuredReplicas())
    this.#mark()
    if (killed === undefined) return
    this.#node.warn(
      `the services without mem_limit stalled for lack of memory, so a replica of ${killed.application}/` +
        `${killed.service} was killed while using ${killed.usedMiB} MiB`
    )
  }

  problems(node: string): readonly Problem[] {
    const replicas = this.#node.vms().filter(isReplica)
    return [
      ...replicas.flatMap(vm => this.#killProblems(vm, node)),
      ...this.#pressureProblems(node),
      ...(this.#failure === '' ? [] : [sharedMemoryProblem(node, this.#failure)])
    ]
  }

  #killProblems(vm: Replica, node: string): readonly Problem[] {
    const directory = this.#directoryOf(vm.id)
    const kills = countRecentKills(directory)
    if (kills === 0) return []
    const suspect = recordedSuspect(directory)
    const advice = this.#adviseLimit(suspect ?? vm.replica)
    return [memoryKillProblem({ vm, node, kills, sharedMiB: this.#capMiB, suspect, advice })]
  }

  #pressureProblems(node: string): readonly Problem[] {
    const { consumers } = this.#watch
    if (consumers.length === 0) return []
    const lasting = consumers.filter(({ isTransient }) => !isTransient)
    const growing = suspectAmong(lasting)
    const suspect = growing ?? mostGrownAmong(lasting)
    const isVictim = suspect === victimAmong(consumers)
    // One that has stopped growing may be a cache that needs all it has.
    const advice = suspect && this.#adviseLimit(suspect, growing === undefined ? suspect.usedMiB : undefined)
    return [memoryPressureProblem({ node, consumers, capMiB: this.#capMiB, suspect, isVictim, advice })]
  }

  #adviseLimit(service: ServiceName, leastMiB = this.#watch.lowestMiBOf(service)): LimitAdvice | undefined {
    const tenants = this.#wantedReplicas().map(vm => ({ vm, memory: this.reportOf(vm.id) }))
    return adviseLimit(service, tenants, this.#capMiB, leastMiB)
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
    for (let tries = 0; ; tries++) {
      const { memoryMiB, swapMiB } = groupLimits(capMiB, stateOf(group))
      if (await limitMemory(group, memoryMiB * MIB, swapMiB * MIB)) break
      if (tries === RELEASE.tries) throw new Error(`they still use more than ${memoryMiB} MiB`)
      await delay(RELEASE.pauseMs)
    }
    this.#capMiB = capMiB
    this.#limitedMiB = limited
    this.#lastInputs = inputs
  }

  #capInputs(group: string, vms: readonly Vm[], limited: number): CapInputs {
    // The limit of the group may still be above its cap.
    const presentMiB = Math.min(this.#capMiB || Infinity, Math.floor(memoryLimitOf(group) / MIB))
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
}
