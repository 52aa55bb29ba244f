/** All guests of this node: those that the log puts here, and those that were left by a crash or a removed resource. */

import { mkdirSync, readdirSync } from 'node:fs'
import { join } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import { isLoopback, isMoving, LISTENERS_MAX, lifeOf, nodesOf } from '@hivemind/contracts'
import { factName, type GuestFact, type MoveFact } from '../../shared/facts.ts'
import { declared, type Vm } from '../../shared/vm.ts'
import type { Usage } from '../driver.ts'
import { countAllKills } from '../os/cgroups.ts'
import type { Guest } from '../own-driver.ts'
import type { View } from '../view.ts'
import { GuestWorker } from './guest-worker.ts'
import { Rounds } from './rounds.ts'
import type { NodeServices } from './services.ts'
import { UsageHistory, UsageMeter } from './usage-meter.ts'

const OBSERVED_MAX = 64

export class Guests {
  readonly history = new UsageHistory()
  readonly #directory: string
  readonly #node: NodeServices
  readonly #signal: AbortSignal
  readonly #workers = new Map<string, GuestWorker>()
  readonly #rounds = new Rounds({
    inputs: () => [...this.#node.orders(), countAllKills()],
    storage: name => this.#node.storage(name)
  })
  readonly #meter = new UsageMeter()
  #listeners: ReadonlyMap<string, GuestFact['listeners']> = new Map()
  readonly #work = new Set<Promise<void>>()

  /** @param directory - where each guest has its own directory */
  constructor(directory: string, node: NodeServices, signal: AbortSignal) {
    this.#directory = directory
    this.#node = node
    this.#signal = signal
    mkdirSync(directory, { recursive: true, mode: 0o700 })
  }

  /** Start a worker for each guest that has a directory. The workers use the services at once. */
  begin(): void {
    for (const id of readdirSync(this.#directory)) this.#watch(id)
  }

  /** Resolves when all workers have ended, after the signal was aborted. */
  async ended(): Promise<void> {
    await Promise.all(this.#work)
  }

  get all(): Iterable<GuestWorker> {
    return this.#workers.values()
  }
  get(id: string): GuestWorker | undefined {
    return this.#workers.get(id)
  }
  directoryOf(id: string): string {
    return join(this.#directory, id)
  }

  /** Start or wake the workers that a change of the log, or of another hypervisor's facts, concerns. */
  update(view: View, before: View | null): void {
    for (const [id, row] of view.here) {
      const worker = this.#workers.get(id)
      const needsOthers = worker?.fact?.state !== 'running' || isMoving(lifeOf(row))
      if (worker === undefined) this.#watch(id)
      else if (before?.here.get(id) !== row || (needsOthers && before.others !== view.others)) worker.wake()
    }
    for (const id of before?.here.keys() ?? []) if (!view.here.has(id)) this.#workers.get(id)?.wake()
  }

  /** Whether a replica that is still shutting down has a volume of this guest. Two databases would corrupt it. */
  isVolumeHeld({ volumes = [] }: Vm): boolean {
    return (
      volumes.length > 0 &&
      [...this.#workers.values()].some(worker =>
        worker.leavingVolumes.some(name => volumes.some(volume => volume.name === name))
      )
    )
  }

  async fillFrom(predecessor: string, successor: Guest): Promise<void> {
    const worker = this.#workers.get(predecessor)
    if (worker === undefined) throw new Error('the replica whose files its new volume needs is not on this node')
    await worker.handOver(successor)
  }

  /** The facts of all guests, by `factName`. */
  facts(memoryOf: (id: string) => GuestFact['memory']): Readonly<Record<string, GuestFact>> {
    return Object.fromEntries(
      [...this.#workers].flatMap(([id, { fact }]) => {
        const usage = fact?.state === 'running' ? this.#meter.get(id) : undefined
        const listeners = fact?.state === 'running' ? this.#listeners.get(id) : undefined
        const memory = memoryOf(id)
        const measured = { ...(usage && { usage }), ...(listeners && { listeners }), ...(memory && { memory }) }
        return fact === null ? [] : [[factName(id), { ...fact, ...measured }]]
      })
    )
  }

  /** For `hivemind resource show`. A node can observe 128 resources, and other roles do so, too. */
  observations(): Readonly<Record<string, unknown>> {
    // `kept` marks disks that no resource in the log describes (`shared/kept.ts`), so they are left out.
    const known = [...this.#workers].flatMap(([id, { fact }]) =>
      fact === null || fact.kept !== undefined ? [] : [[id, { state: fact.state, problem: fact.problem.slice(0, 60) }]]
    )
    return Object.fromEntries(known.slice(0, OBSERVED_MAX))
  }

  /** Bring the usage and the listeners in their facts up to date. */
  measure(): void {
    const usage = this.usage('id')
    this.history.add(usage, Date.now())
    const before = this.#listeners
    this.#listeners = new Map(usage.map(([id]) => [id, this.#listenersOf(id)]))
    if (this.#meter.measure(usage, performance.now()) || !isDeepStrictEqual(this.#listeners, before))
      this.#node.changed()
  }

  /**
   * For a replica with a route or a published port, they explain why it refuses connections while it is new. A part of
   * them would mislead, so too many are left out. For any other replica, one is enough to show that it is no worker.
   */
  #listenersOf(id: string): GuestFact['listeners'] {
    const vm = this.#node.find(id)
    if (vm?.replica === undefined || vm.replica.job) return undefined
    const find = () => this.#node.driver(vm.driver).listeners?.({ directory: this.directoryOf(id) }) ?? []
    if (!vm.services?.length) {
      const [first] = this.#listeners.get(id) ?? find().filter(({ host }) => !isLoopback(host))
      return first && [first]
    }
    const found = vm.ready === true ? [] : find()
    return found.length === 0 || found.length > LISTENERS_MAX ? undefined : [...found]
  }

  /** The CPU time and memory of the running guests. */
  usage(by: 'name' | 'id' = 'name'): ReadonlyArray<readonly [string, Usage]> {
    return [...this.#workers].flatMap(([id, { fact }]) => {
      const vm = fact?.state === 'running' ? this.#node.find(id) : null
      const usage =
        vm === null ? null : this.#node.driver(vm.driver).usage?.({ vm: declared(vm), directory: this.directoryOf(id) })
      return vm === null || usage == null ? [] : [[vm[by], usage] as const]
    })
  }

  /**
   * What this node tells the other node of each move.
   *
   * @param snapshotting - ids of guests with a snapshot in progress. Their facts are withheld, so their moves wait
   */
  moves(snapshotting: ReadonlySet<string>): Readonly<Record<string, MoveFact>> {
    return Object.fromEntries(
      [...this.#workers].flatMap(([id, { move }]) =>
        move === null || snapshotting.has(id) ? [] : [[factName(id), move]]
      )
    )
  }

  #watch(id: string): void {
    const worker = new GuestWorker(id, this.#directory, this.#node, this.#rounds, this.#signal)
    this.#workers.set(id, worker)
    const work = worker.run().finally(() => {
      this.#work.delete(work)
      // The guest outlives the role, so its worker stays listed. A network repair that is still running would otherwise
      // remove the guest's devices and ports.
      if (this.#signal.aborted) return
      this.#workers.delete(id)
      this.#node.changed()
      // The guest may have come back while the last traces of it were removed.
      if (this.#isHere(id)) this.#watch(id)
    })
    this.#work.add(work)
  }

  #isHere(id: string): boolean {
    const vm = this.#node.find(id)
    return vm !== null && nodesOf(vm).includes(this.#node.self)
  }
}
