/** A hypervisor of the model. What the program of a container does is in the name of its image. */
import { type ProgramExit, RETEST_TAG, type ReplicaFields, type TestResult } from '@hivemind/contracts'
import type { MemberRow, ResourceRow } from '@hivemind/role'
import { copyIn } from '../../src/rollout/shadows/copies.ts'
import { TAGS } from '../../src/state/names.ts'
import { listOf } from '../../src/state/snapshot.ts'
import type { ModelLog } from './log.ts'

export type Behaviour =
  | 'good'
  | 'crashes'
  | 'unhealthy'
  | 'fails-test'
  | 'errors'
  | 'slow'
  | 'very-slow'
  | 'huge'
  | 'unstartable'
  | 'differs'
  | 'lags'
  | 'endless'
  | 'stops-slowly'
  | 'listens'

const TIMES_MS = { prepare: 500, young: 1_000, crash: 300, job: 2_000, stop: 500, pause: 1_000, notice: 5_000 } as const

export class Container {
  row: ResourceRow
  run = 0
  /** When its program has started; null while it does not run. */
  startedAt: number | null = null
  signalledAt: number | null = null
  endedAt = 0
  exit: ProgramExit | undefined
  restarts = 0
  calledOff: number | undefined
  /** Until its next start, it answers nothing. */
  hangs = false
  /** What its health check says, if it has one. The node sets it. */
  health: 'starting' | 'healthy' | 'unhealthy' | undefined
  wasHealthy = false
  /** The addresses, MACs and host name with which its program has started. */
  identity: { readonly cards: readonly string[]; readonly hostname?: string | undefined } = { cards: [] }
  /** Whether it answers its tests wrongly, because it does not reach its peers. */
  lacksPeers = false
  readonly madeAt: number

  constructor(row: ResourceRow, now: number) {
    this.row = row
    this.madeAt = now
  }

  get behaviour(): Behaviour {
    return this.row.definition['image'] as Behaviour
  }
  get revision(): string {
    return this.row.tags[TAGS.revision] ?? ''
  }
  get isClone(): boolean {
    return (this.row.definition['replica'] as { isClone?: true }).isClone === true
  }
  get isConcurrent(): boolean {
    return (this.row.definition['replica'] as { concurrent?: true }).concurrent === true
  }
  get isJob(): boolean {
    return (this.row.definition['replica'] as { job: boolean }).job
  }

  get volumes(): readonly string[] {
    return listOf<{ name: string }>(this.row.definition['volumes']).map(one => one.name)
  }

  get lastTest(): TestResult {
    return { round: this.row.tags[RETEST_TAG] ?? '', problem: this.lacksPeers ? 'status 502' : '' }
  }

  answers(now: number): boolean {
    return (
      this.startedAt !== null &&
      this.signalledAt === null &&
      now >= this.startedAt + TIMES_MS.young &&
      !this.hangs &&
      this.health !== 'unhealthy'
    )
  }

  end(outcome: ProgramExit['outcome'], now: number): void {
    this.exit = { run: this.run, code: outcome === 'finished' ? 0 : 1, outcome }
    ;[this.startedAt, this.signalledAt, this.endedAt] = [null, null, now]
  }

  fact(now: number): object {
    const { run, exit, restarts, calledOff, startedAt } = this
    const fact = { install: Number(now >= this.madeAt + TIMES_MS.prepare), run, exit, restarts, calledOff, problem: '' }
    if (this.behaviour === 'unstartable' && calledOff === undefined)
      return { ...fact, state: 'starting', problem: 'no such program' }
    if (startedAt === null) return { ...fact, state: 'stopped' }
    const young = now < startedAt + TIMES_MS.young
    const health = this.behaviour === 'unhealthy' ? (young ? 'starting' : 'unhealthy') : this.health
    return {
      ...fact,
      state: this.signalledAt === null ? 'running' : 'stopping',
      young,
      listeners: this.behaviour === 'listens' ? [{ host: '0.0.0.0', port: 9000 }] : undefined,
      health,
      lastCheck: health && this.lastTest,
      wasHealthy: this.wasHealthy
    }
  }
}

export interface NodeEvents {
  readonly started: (container: Container, node: ModelNode) => void
  readonly ended: (container: Container) => void
  readonly copied: (volume: ResourceRow) => void
}

export class ModelNode {
  readonly name: string
  isDraining = false
  architecture: string | undefined
  tags: Readonly<Record<string, string>> = {}
  /** Since when its agent has been away. Containers go on without it. */
  downSince: number | null = null
  readonly containers = new Map<string, Container>()
  /** The facts about its copies of volumes, by id. */
  readonly copies = new Map<
    string,
    { readonly install: number; readonly problem: string; readonly copiedAt?: number }
  >()
  /** Why the node cannot copy volumes; empty if it can. */
  copyProblem = ''
  /** Whether the health checks of its containers fail, as when their database is off. */
  failsChecks = false
  /** Until this holds, no starting container gets a result of its health check, like etcd without a quorum. */
  isFormed = (): boolean => true
  /** Whether `placement` puts no more guests here. */
  isFull = false
  /** What it has published last. */
  facts: Readonly<Record<string, unknown>> = {}
  #backedUp: readonly ResourceRow[] = []
  readonly #events: NodeEvents

  constructor(name: string, events: NodeEvents) {
    this.name = name
    this.#events = events
  }

  member(now: number): MemberRow {
    const { name, isDraining, tags, downSince } = this
    const reachable = downSince === null || now < downSince + TIMES_MS.notice
    return { id: name, name, reachable, isDraining, tags, addresses: [], publishes: ['guests', 'hypervisors'] }
  }

  cutPower(now: number): void {
    this.downSince ??= now
    for (const one of this.containers.values())
      if (one.startedAt !== null) one.end(one.isJob ? 'interrupted' : 'asked', now)
  }

  /** What programs do by themselves. */
  runPrograms(now: number): void {
    for (const one of this.containers.values()) {
      if (one.startedAt === null) continue
      const hasResult = now >= one.startedAt + TIMES_MS.young && (one.health !== 'starting' || this.isFormed())
      if ('healthCheck' in one.row.definition && hasResult) {
        one.health = one.hangs || this.failsChecks ? 'unhealthy' : 'healthy'
        one.wasHealthy ||= one.health === 'healthy'
      }
      const stopMs = one.behaviour === 'stops-slowly' ? Number(one.row.definition['stopSeconds']) * 1e3 : TIMES_MS.stop
      if (one.signalledAt !== null && now >= one.signalledAt + stopMs) one.end('asked', now)
      else if (one.behaviour === 'crashes' && now >= one.startedAt + TIMES_MS.crash) one.end('failed', now)
      else if (one.isJob && one.behaviour !== 'endless' && now >= one.startedAt + TIMES_MS.job) one.end('finished', now)
      if (one.startedAt === null) this.#events.ended(one)
    }
  }

  #copyVolumes(log: ModelLog, now: number): void {
    for (const id of this.copies.keys()) if (log.get(id) === undefined) this.copies.delete(id)
    const all = log.ofKind('vm').filter(row => copyIn(row) !== undefined)
    for (const row of all.filter(({ id, parent }) => parent === this.name && !this.copies.has(id))) {
      if (all.filter(one => copyIn(one)?.set === copyIn(row)?.set).length !== copyIn(row)?.count) continue
      this.copies.set(row.id, { install: Number(this.copyProblem === ''), problem: this.copyProblem, copiedAt: now })
      this.#events.copied(row)
    }
  }

  follow(log: ModelLog, now: number): void {
    this.#copyVolumes(log, now)
    this.#backedUp = log.ofKind('vm').filter(row => row.parent === this.name && row.definition['backup'] !== undefined)
    for (const row of log.ofKind('vm')) {
      const isNew = row.parent === this.name && row.definition['replica'] !== undefined && !this.containers.has(row.id)
      if (isNew) this.containers.set(row.id, new Container(row, now))
    }
    for (const [id, one] of this.containers) {
      const row = log.get(id)
      one.row = row ?? one.row
      const { wanted, run } = one.row.definition as { wanted: string; run: number }
      const isWanted = row !== undefined && wanted === 'running'
      if (one.startedAt !== null && (!isWanted || run !== one.run)) one.signalledAt ??= now
      if (one.startedAt !== null) continue
      if (row === undefined) this.containers.delete(id)
      else if (!isWanted) one.calledOff = run
      else if (now >= one.madeAt + TIMES_MS.prepare) this.#start(one, run, now)
    }
  }

  #start(one: Container, run: number, now: number): void {
    if (one.behaviour === 'unstartable') return
    const isAgain = run === one.run
    if (isAgain && (one.isJob || now < one.endedAt + TIMES_MS.pause * 2 ** one.restarts)) return
    Object.assign(one, { run, startedAt: now, restarts: isAgain ? one.restarts + 1 : 0, hangs: false })
    if ('healthCheck' in one.row.definition) Object.assign(one, { health: 'starting', wasHealthy: false })
    one.identity = { cards: one.row.keys, hostname: (one.row.definition['replica'] as ReplicaFields).hostname }
    this.#events.started(one, this)
  }

  report(now: number): void {
    const containers = [...this.containers].map(([id, one]) => [id, one.fact(now)] as const)
    const volumes = this.#backedUp.map(({ id }) => [id, { isProtected: true }] as const)
    this.facts = Object.fromEntries(
      [...volumes, ...this.copies, ...containers].map(([id, fact]) => [id.toLowerCase(), fact])
    )
  }
}
