/**
 * A cluster in memory, around the real `Reconciler`: the log, hypervisors, placement, a balancer, and requests. Each
 * part follows the others with a delay. The holder reconciles only when its view has changed or a timer is due.
 */
import {
  isHostData,
  RELEASE_SNAPSHOTS,
  type ReplicaFields,
  ROUTE_ACCESS,
  ROUTE_GROUPS,
  RULE_OWNERS,
  RUNTIME_OPTIONS,
  replicaMounts,
  SHADOW,
  SHADOW_TALLIES,
  tiesToNode,
  vmKeys
} from '@hivemind/contracts'
import type { Problem, ResourceRow, RoleFact, WriteResult } from '@hivemind/role'
import { HOST_PATH_HOMES } from '../../src/kinds.ts'
import { Reconciler } from '../../src/rollout/reconciler.ts'
import { copyIn } from '../../src/rollout/shadows/copies.ts'
import { TAGS } from '../../src/state/names.ts'
import { listOf } from '../../src/state/snapshot.ts'
import type { View } from '../../src/view.ts'
import { ModelBalancer } from './balancer.ts'
import { ModelClient } from './client.ts'
import { ModelLog } from './log.ts'
import { type Container, ModelNode } from './node.ts'
import { ModelShadows } from './shadows.ts'
import { ModelSnapshots } from './snapshots.ts'

const TICK_MS = 250

/** Mulberry32. */
export function randomFrom(seed: number): () => number {
  let state = seed
  return () => {
    state = (state + 0x6d2b79f5) | 0
    let mixed = Math.imul(state ^ (state >>> 15), 1 | state)
    mixed = (mixed + Math.imul(mixed ^ (mixed >>> 7), 61 | mixed)) ^ mixed
    return ((mixed ^ (mixed >>> 14)) >>> 0) / 4_294_967_296
  }
}

/**
 * A fault at a write. `holder`: the holder is killed before the write. `leader`: the leader is killed, so the holder
 * does not learn whether the write arrives, which it may do many seconds later.
 */
export type WriteFault = 'holder' | 'leader' | null

const BALANCER = {
  id: 'lb',
  name: 'lb',
  addresses: [],
  reachable: true,
  publishes: ['hypervisors', ROUTE_GROUPS.name, SHADOW_TALLIES.name]
}
const STUCK = { ...BALANCER, id: 'stuck', name: 'stuck' }
const OFFER = { node: { drivers: ['container'], features: ['replicas', 'wireguard'], memoryMiB: 4_096 } }

const writesAloneToHost = ({ row }: Container): boolean =>
  replicaMounts({ replica: row.definition['replica'] as ReplicaFields }).some(
    one => isHostData(one) && !one.isConcurrent
  )

export class Model {
  now = 0
  readonly random: () => number
  readonly log = new ModelLog()
  readonly client = new ModelClient(this.log)
  readonly balancer = new ModelBalancer()
  readonly shadows = new ModelShadows()
  readonly snapshots = new ModelSnapshots(this.log)
  readonly nodes: ModelNode[] = []
  /** Requests a second, for each route. */
  load = 0
  isUpgraded = true
  /** What an upgraded cluster has besides the capabilities of routes, runtime options and snapshots. */
  capabilities: readonly string[] = [HOST_PATH_HOMES]
  /** Whether there is a second balancer, which never reports. */
  hasStuckBalancer = false
  /** Whether the agent of that second balancer is away. */
  isStuckBalancerAway = false
  /** Until then, the first one loads no route. */
  balancerPausedUntil = 0
  fault: (fact: RoleFact) => WriteFault = () => null
  /** `start NAME` and `end NAME` of each program. */
  readonly events: string[] = []
  /** The invariants that were violated. */
  readonly violations: string[] = []
  /** What the holder has written, and why. */
  readonly trace: string[] = []
  #holder = new Reconciler(
    () => this.now,
    () => this.now
  )
  #fence = 1
  #lastAddress = 0
  #seen = ''
  #stepAt = 0
  #absentUntil = 0
  #delayed: Array<{ readonly at: number; readonly fence: number; readonly fact: RoleFact }> = []

  constructor(seed = 1) {
    this.random = randomFrom(seed)
    for (const name of ['a', 'b', 'c']) this.addNode(name)
  }

  get problems(): readonly Problem[] {
    return this.#holder.problems
  }
  get maySleep(): boolean {
    return this.#holder.isSettled
  }
  get containers(): readonly Container[] {
    return this.nodes.flatMap(({ containers }) => [...containers.values()])
  }
  get replicas(): readonly ResourceRow[] {
    return this.log.ofKind('vm').filter(row => 'replica' in row.definition)
  }

  /** `REVISION on NODE` of each program that runs, sorted. */
  get running(): readonly string[] {
    return this.containers
      .filter(one => one.startedAt !== null)
      .map(one => `${one.revision} on ${one.row.parent}`)
      .sort()
  }

  get view(): View {
    const row = (topic: string, origin: string, facts: Record<string, unknown>) => ({
      topic,
      origin,
      facts,
      boot: 1,
      seq: 1,
      at: 0
    })
    return {
      self: { id: 'a', name: 'a' },
      degraded: false,
      resources: this.log.rows,
      capabilities: this.isUpgraded
        ? [...this.capabilities, ...this.snapshots.capabilities, ROUTE_ACCESS, RULE_OWNERS, RUNTIME_OPTIONS]
        : [],
      members: [
        BALANCER,
        ...(this.hasStuckBalancer ? [{ ...STUCK, reachable: !this.isStuckBalancerAway }] : []),
        ...this.nodes.map(node => node.member(this.now))
      ],
      feeds: [
        row(ROUTE_GROUPS.name, BALANCER.id, this.balancer.facts),
        row(SHADOW_TALLIES.name, BALANCER.id, this.shadows.facts),
        ...Object.entries(this.snapshots.facts).map(([node, facts]) => row(RELEASE_SNAPSHOTS, node, facts)),
        ...this.nodes.flatMap(({ name, facts, architecture }) => [
          row('guests', name, facts),
          row('hypervisors', name, { node: { ...OFFER.node, architecture } })
        ])
      ]
    }
  }

  addNode(name: string): ModelNode {
    const node = new ModelNode(name, {
      started: (one, node) => this.#noteStart(one, node),
      ended: ({ row }) => this.events.push(`end ${row.name}`),
      copied: row => this.events.push(`copy ${row.name}${this.shadows.isHolding ? '' : ', and no writes are kept'}`)
    })
    this.nodes.push(node)
    return node
  }

  node(name: string): ModelNode {
    return this.nodes.find(node => node.name === name) ?? this.addNode(name)
  }

  #noteStart(one: Container, node: ModelNode): void {
    const { name } = one.row
    const sharesIt = (volume: string): boolean => one.volumes.includes(volume)
    const neighbours = [...node.containers.values()]
      .filter(other => other !== one && other.startedAt !== null)
      .filter(other => !(one.isConcurrent && other.isConcurrent))
    if (one.isJob && this.events.includes(`start ${name}`)) this.violations.push(`${name} runs twice`)
    if (neighbours.some(other => other.revision !== one.revision && other.volumes.some(sharesIt)))
      this.violations.push(`${name} shares a volume with another revision`)
    const others = this.containers.filter(other => other !== one && other.startedAt !== null)
    const rivals = others.filter(other => other.revision !== one.revision || other.row.parent !== one.row.parent)
    if (writesAloneToHost(one) && rivals.some(writesAloneToHost)) this.violations.push(`${name} shares a host path`)
    if (others.some(({ identity }) => identity.cards.some(key => one.identity.cards.includes(key))))
      this.violations.push(`${name} shares an address`)
    if (one.isClone && !this.#isApart(one)) this.violations.push(`${name} reaches the real application`)
    if (this.snapshots.noteStart(one, this.now)) this.violations.push(`${name} runs before its snapshot`)
    this.events.push(`start ${name}`)
  }

  /** Whether a container of a clone uses only copied volumes and sealed networks. Removed ones do not count. */
  #isApart({ row, volumes }: Container): boolean {
    const parts = [
      ...volumes.map(name => this.log.find('vm', `volume.${name}`)),
      ...listOf<{ network: string }>(row.definition['networks']).map(({ network }) => this.log.find('network', network))
    ]
    return parts.every(
      part =>
        part === undefined ||
        copyIn(part) !== undefined ||
        (part.definition['sealed'] === true && part.definition['gateway'] === undefined)
    )
  }

  /** The next holder has a larger fence, and none of the memory. */
  killHolder(): void {
    this.#holder = new Reconciler(
      () => this.now,
      () => this.now
    )
    this.#fence++
    this.#seen = ''
    this.#absentUntil = this.now + 3_000 * this.random()
  }

  /** The holder keeps its fence and its memory, and nothing is written. */
  loseQuorum(ms: number): void {
    this.#holder.pause()
    this.now += ms
  }

  #assignAddresses(row: ResourceRow): void {
    const cards = listOf<{ address?: string }>(row.definition['networks'])
    if (cards.every(({ address }) => address !== undefined)) return
    const networks = cards.map(card => {
      const bytes = [++this.#lastAddress >> 8, this.#lastAddress & 255]
      const mac = `02:00:00:00:${bytes.map(byte => byte.toString(16).padStart(2, '0')).join(':')}`
      return { address: `10.0.${bytes.join('.')}`, mac, ...card }
    })
    this.log.change({ ...row, keys: vmKeys(row, { networks }) }, { networks })
  }

  /** A model that has the real `placement` overrides this. */
  protected place(): void {
    for (const row of this.replicas) this.#assignAddresses(row)
    for (const { id } of this.replicas) {
      const row = this.log.get(id) as ResourceRow
      const { exit } = this.containers.find(one => one.row.id === id && one.isJob) ?? {}
      const hasEnded = exit !== undefined && exit.outcome !== 'asked' && row.definition['wanted'] === 'running'
      if (hasEnded && this.node(row.parent).downSince === null) this.log.change(row, { wanted: 'stopped', exit })
      if (row.parent !== '' || row.definition['image'] === 'huge') continue
      const volumes = listOf<{ name: string }>(row.definition['volumes']).flatMap(
        ({ name }) => this.log.find('vm', `volume.${name}`) ?? []
      )
      const replica = row.definition['replica'] as ReplicaFields
      const isBound = replica.runtime?.global === true || replicaMounts({ replica }).some(tiesToNode)
      const home = isBound ? row.definition['hint'] : volumes.find(({ parent }) => parent !== '')?.parent
      const crowd = ({ name }: ModelNode): number =>
        name === row.definition['hint']
          ? -1
          : this.replicas.filter(one => one.parent === name && one.tags[TAGS.revision] === row.tags[TAGS.revision])
              .length
      const [node] = this.nodes
        .filter(one => one.member(this.now).reachable && (home ?? one.name) === one.name)
        .filter(({ isDraining, isFull }) => !(isDraining || isFull) || home !== undefined)
        .sort((one, other) => crowd(one) - crowd(other))
      if (node !== undefined)
        for (const one of [row, ...volumes]) this.log.change(one, { placed: 1, install: 1, installed: true }, node.name)
    }
  }

  #write(fact: RoleFact, fence: number): string | null {
    if (fence !== this.#fence) return 'HIVE_ROLE_FENCED'
    const row = fact.type === 'resource-removed' ? this.log.get(fact.body.id) : undefined
    if (row?.name.startsWith('volume.') === true && !row.name.includes('.shadow-'))
      this.violations.push(`${row.name} is removed`)
    return this.log.apply(fact)
  }

  #propose(fact: RoleFact, fence: number): WriteResult {
    const fault = fence === this.#fence ? this.fault(fact) : null
    if (fault === 'holder') this.killHolder()
    if (fault === 'leader' && this.random() < 0.7)
      this.#delayed.push({ at: this.now + 30_000 * this.random() ** 3, fence, fact })
    const code = fault === 'leader' ? 'HIVE_TIMEOUT' : this.#write(fact, fence)
    const position = { index: this.log.index, term: 1, epoch: 1 }
    return (code === null ? { position } : { error: { code, message: code } }) as WriteResult
  }

  async #step(): Promise<void> {
    const view = this.view
    const fence = this.#fence
    const seen = JSON.stringify([this.log.index, view.members, view.feeds])
    if (this.now < this.#absentUntil || (seen === this.#seen && this.now < this.#stepAt)) return
    ;[this.#seen, this.#stepAt] = [seen, Number.POSITIVE_INFINITY]
    await this.#holder.reconcile({
      view,
      fence,
      report: () => {},
      log: (_, text) => this.trace.push(`${this.now} ${text}`),
      // Real time passes during the call, which must not change the run.
      again: at => {
        const ticks = Math.ceil((Number(at) - Date.now()) / TICK_MS)
        this.#stepAt = Math.min(this.#stepAt, this.now + TICK_MS * ticks)
      },
      proposeAll: async facts => facts.map(fact => this.#propose(fact, fence))
    })
  }

  async tick(): Promise<void> {
    const { log, balancer, random } = this
    const isOnTime = (): boolean => random() < 0.7
    this.now += TICK_MS
    for (const { fact, fence } of this.#delayed.filter(({ at }) => at <= this.now)) this.#write(fact, fence)
    this.#delayed = this.#delayed.filter(({ at }) => at > this.now)
    await this.#step()
    if (isOnTime()) this.place()
    for (const node of this.nodes) {
      node.runPrograms(this.now)
      if (node.downSince === null && isOnTime()) node.follow(log, this.now)
      if (node.downSince === null && isOnTime()) node.report(this.now)
      if (node.downSince === null) this.snapshots.follow(node.name, this.now)
      else this.snapshots.facts[node.name] = {}
    }
    this.snapshots.upload()
    if (isOnTime() && this.now >= this.balancerPausedUntil) {
      balancer.routes = log.ofKind('route')
      this.shadows.rows = log.ofKind(SHADOW.name)
    }
    const requests = Math.floor((this.load * TICK_MS) / 1_000 + random())
    balancer.send(requests, this.containers, this.now, random)
    this.shadows.send(requests, this.containers, this.now)
    if (isOnTime()) balancer.report(this.containers, this.now)
  }

  async wait(ms: number): Promise<void> {
    const end = this.now + ms
    await this.until(() => this.now >= end, ms)
  }

  /** @returns how long it took */
  async until(isSo: () => boolean, limitMs = 600_000): Promise<number> {
    const begin = this.now
    while (!isSo()) {
      if (this.now > begin + limitMs) throw new Error(`not within ${limitMs} ms:\n${this.trace.slice(-30).join('\n')}`)
      await this.tick()
    }
    return this.now - begin
  }

  /** Until the rollout of the wanted release is in a phase. @returns how long it took */
  async reach(phase: string): Promise<number> {
    return await this.until(() => {
      const { wanted, rollout } = this.client.app
      return rollout?.release === wanted && rollout.phase === phase
    })
  }
}
