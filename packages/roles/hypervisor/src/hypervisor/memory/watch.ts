/** Watches the replicas that share memory, kills the one that makes them stall, and records who is to blame. */
import { NEARLY_FULL_SHARE } from '@hivemind/contracts'
import { steadyNow } from '@hivemind/role'
import { replaceFileSync } from '@hivemind/system'
import type { Replica } from '../../shared/vm.ts'
import { recordKill, recordSuspect } from '../guests/incidents.ts'
import { killProcesses, pagingOf, setKillScore, unreclaimableBytes } from '../os/cgroups.ts'
import { MIB, unlessFull } from '../os/files.ts'
import { jsonReader } from '../os/polled-files.ts'
import type { ServiceName } from '../problem-types/node.ts'
import { type Consumer, Growth, lows } from './growth.ts'
import { beforeStart, groupOf, type MeasuredReplica, type MemoryMeter } from './meter.ts'
import { isStalled, nextPressure, type Pressure } from './pressure.ts'
import { killScoresOf, suspectAmong, victimAmong } from './victims.ts'

/** A kill is noticed only after it has freed the memory, so a suspect is remembered for this long. */
const SUSPICION_MS = 10_000

const readLows = jsonReader(lows)

export class PressureWatch {
  readonly #meter: Pick<MemoryMeter, 'get' | 'observe'>
  readonly #lowsFile: string
  readonly #growth: Growth
  #storedLows: string
  #pressure: Pressure | undefined
  #consumers: readonly Consumer[] = []
  /** The suspects of the last rounds. */
  #suspicions: ReadonlyArray<Consumer & { readonly atMs: number }> = []
  /** What each replica had in the last round. */
  #before: ReadonlyMap<string, { readonly kills: number; readonly usedMiB: number }> = new Map()
  /** By replica: the start of the program whose mark as the kernel's first victim has been cleared. */
  #unmarked: ReadonlyMap<string, number> = new Map()

  constructor(meter: Pick<MemoryMeter, 'get' | 'observe'>, lowsFile: string) {
    this.#meter = meter
    this.#lowsFile = lowsFile
    this.#growth = new Growth(readLows(lowsFile) ?? {})
    this.#storedLows = JSON.stringify(this.#growth.lows)
  }

  /** The replicas with their use; none unless the group is nearly full. */
  get consumers(): readonly Consumer[] {
    return this.#pressure?.isNearlyFull ? this.#consumers : []
  }

  lowestMiBOf(service: ServiceName): number {
    return this.#growth.lowestMiBOf(service) ?? 0
  }

  /** Call this after each measurement. */
  noteGrowth(replicas: readonly MeasuredReplica[]): void {
    this.#consumers = this.#observe(replicas)
    this.#growth.note(this.#consumers, steadyNow())
    const text = JSON.stringify(this.#growth.lows)
    if (text !== this.#storedLows) unlessFull(() => replaceFileSync(this.#lowsFile, text, { durable: false }))
    this.#storedLows = text
  }

  /** @returns the replica that this round has killed */
  round(group: string, capMiB: number, replicas: readonly MeasuredReplica[]): Consumer | undefined {
    const share = capMiB === 0 ? 0 : (unreclaimableBytes(group) ?? 0) / MIB / capMiB
    const pressure = nextPressure(this.#pressure, { ...pagingOf(group), share, atMs: performance.now() })
    this.#pressure = pressure
    if (pressure.isNearlyFull || replicas.some(one => this.#isStarting(one))) this.#consumers = this.#observe(replicas)
    const suspect = suspectAmong(this.consumers)
    const recent = this.#suspicions.filter(({ atMs }) => pressure.atMs - atMs < SUSPICION_MS)
    this.#suspicions = suspect === undefined ? recent : [...recent, { ...suspect, atMs: pressure.atMs }]
    this.#explainKills(replicas, (NEARLY_FULL_SHARE - share) * capMiB)

    const victim = isStalled(pressure) ? victimAmong(this.#consumers) : undefined
    const replica = replicas.find(({ vm }) => vm.id === victim?.id)
    if (replica === undefined) return undefined
    killProcesses(groupOf(replica))
    recordKill(replica)
    this.#pressure = { ...pressure, thrashingMs: 0 }
    return victim
  }

  #observe(replicas: readonly MeasuredReplica[]): readonly Consumer[] {
    const now = steadyNow()
    return replicas.flatMap(one => this.#meter.observe(one, now) ?? []).map(one => this.#growth.of(one, now))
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
    const candidates = [...this.#suspicions, ...this.#observe(survivors)].filter(({ isTransient }) => !isTransient)
    const suspect = suspectAmong(candidates)
    for (const { directory } of killed) recordSuspect(directory, suspect)
  }

  #isStarting({ vm, fact }: MeasuredReplica): boolean {
    const use = this.#meter.get(vm.id)?.use
    return fact.state === 'running' && (use?.settledMiB == null || use.restarts !== (fact.allRestarts ?? 0))
  }

  /**
   * Tell the kernel whom to kill first. A program may fork while its mark changes, so all marks are checked again as
   * long as they matter.
   *
   * @param wanted - the replicas that should run
   */
  mark(replicas: readonly MeasuredReplica[], wanted: readonly Replica[]): void {
    const isNearlyFull = this.#pressure?.isNearlyFull === true
    const isUnseen = (id: string): boolean => !this.#consumers.some(one => one.id === id)
    this.#consumers = [...this.#consumers, ...this.#observe(replicas.filter(({ vm }) => isUnseen(vm.id)))]
    const coming = wanted
      .filter(({ id }) => isUnseen(id))
      .map(vm => this.#growth.of(beforeStart(vm, this.#meter.get(vm.id)?.use), steadyNow()))
    const marked = killScoresOf([...this.#consumers, ...coming], isNearlyFull)
    const unmarked = new Map(this.#consumers.filter(({ id }) => !marked.has(id)).map(one => [one.id, one.startedAt]))
    for (const replica of replicas) {
      const { id } = replica.vm
      const needsClearing = unmarked.has(id) && (isNearlyFull || unmarked.get(id) !== this.#unmarked.get(id))
      if (marked.has(id) || needsClearing) setKillScore(groupOf(replica), marked.get(id) ?? 0)
    }
    this.#unmarked = unmarked
  }
}
