/**
 * The model of rollouts on nodes with little memory. It adds the real scheduler, the real measurement of memory, and
 * reports of memory that arrive late.
 */
import { MEASURED_MEMORY, type MemoryReport, PRESENT_MEMORY, type ReplicaFields } from '@hivemind/contracts'
import type { ResourceRow, RoleState } from '@hivemind/role'
import { Model } from '../../packages/roles/deployer/test/model/model.ts'
import type { Container, ModelNode } from '../../packages/roles/deployer/test/model/node.ts'
import { MEASURE_MS } from '../../packages/roles/hypervisor/src/hypervisor/guests/usage-meter.ts'
import {
  firstUse,
  type MemoryUse,
  nextUse,
  reportOf
} from '../../packages/roles/hypervisor/src/hypervisor/memory/meter.ts'
import { reviseVm } from '../../packages/roles/hypervisor/src/placement/guests/revisions.ts'
import { ClusterCapacity } from '../../packages/roles/hypervisor/src/placement/scheduler/rank.ts'
import { trackPlacement } from '../../packages/roles/hypervisor/src/placement/view.ts'
import { NETWORKS_FEATURE } from '../../packages/roles/hypervisor/src/shared/exposure.ts'

export const OFFERED_MIB = 640
const OFFER = {
  cpus: 8,
  memoryMiB: OFFERED_MIB,
  reservedMiB: 600,
  drivers: ['container', 'hivemind-volume'],
  storages: { local: { freeMiB: 1e6 } },
  features: ['replicas', 'wireguard', NETWORKS_FEATURE]
}
const LATE_MS = 20_000
/** A program has its size soon. One that starts after a failure fills its caches only when the requests come. */
const GROWTH_MS = { usual: 15_000, afterFailure: 90_000 } as const

const fieldsOf = ({ definition }: ResourceRow): ReplicaFields => definition['replica'] as ReplicaFields

interface Meter {
  measuredAt: number
  sent: Array<{ readonly at: number; readonly reports: ReadonlyMap<string, MemoryReport> }>
  received: ReadonlyMap<string, MemoryReport>
}

export class MemoryModel extends Model {
  /** What each program of a service comes to use. */
  readonly sizesMiB = new Map<string, number>()
  /** The most that the programs of one node have used together. */
  mostUsedMiB = 0
  failedAt = Infinity
  /** By node: the use that it reports for each replica, instead of the real one. */
  readonly claimsMiB = new Map<string, number>()
  readonly #uses = new Map<string, MemoryUse>()
  readonly #meters = new Map<string, Meter>()

  constructor(seed: number) {
    super(seed)
    // So the base class only assigns addresses.
    for (const node of this.nodes) node.isFull = true
  }

  get unplaced(): readonly ResourceRow[] {
    return this.replicas.filter(({ parent }) => parent === '')
  }

  override get view(): RoleState {
    const view = super.view
    const feeds = view.feeds.map(row => {
      if (row.topic === 'hypervisors') return { ...row, facts: { node: OFFER } }
      if (row.topic !== 'guests') return row
      const reports = this.#meters.get(row.origin)?.received
      const facts = Object.entries(row.facts).map(([id, fact]) => [
        id,
        { ...(fact as object), memory: reports?.get(id) }
      ])
      return { ...row, facts: Object.fromEntries(facts) }
    })
    return { ...view, feeds, capabilities: [...(view.capabilities ?? []), MEASURED_MEMORY, PRESENT_MEMORY] }
  }

  #usedMiB({ row, startedAt }: Container): number {
    if (startedAt === null) return 0
    const growthMs = startedAt > this.failedAt ? GROWTH_MS.afterFailure : GROWTH_MS.usual
    return (this.sizesMiB.get(fieldsOf(row).service) ?? 0) * Math.min(1, (this.now - startedAt) / growthMs)
  }

  #measure(one: Container): ReadonlyArray<readonly [string, MemoryReport]> {
    const { row, startedAt } = one
    if (startedAt === null || fieldsOf(row).sharesMemory !== true) return []
    const fact = { state: 'running', since: startedAt } as const
    const reading = { fact, mib: this.claimsMiB.get(row.parent) ?? this.#usedMiB(one), now: this.now }
    const use = nextUse(this.#uses.get(row.id) ?? firstUse(fact, fieldsOf(row).expectedMiB), reading)
    this.#uses.set(row.id, use)
    return [[row.id.toLowerCase(), reportOf(use, reading)]]
  }

  #watch({ name, containers, downSince }: ModelNode): void {
    if (downSince !== null) return
    const all = [...containers.values()]
    this.mostUsedMiB = Math.max(
      this.mostUsedMiB,
      all.reduce((sum, one) => sum + this.#usedMiB(one), 0)
    )
    const meter: Meter = this.#meters.get(name) ?? { measuredAt: 0, sent: [], received: new Map() }
    this.#meters.set(name, meter)
    if (this.now >= meter.measuredAt + MEASURE_MS) {
      meter.measuredAt = this.now
      meter.sent.push({
        at: this.now + LATE_MS * this.random(),
        reports: new Map(all.flatMap(one => this.#measure(one)))
      })
    }
    // A newer report replaces the older ones that are still on their way.
    const newest = meter.sent.findLastIndex(({ at }) => at <= this.now)
    meter.received = meter.sent[newest]?.reports ?? meter.received
    meter.sent = meter.sent.slice(newest + 1)
  }

  override async tick(): Promise<void> {
    await super.tick()
    for (const node of this.nodes) this.#watch(node)
  }

  protected override place(): void {
    super.place()
    if (this.unplaced.length === 0) return
    const { members, resources, feeds, self } = this.view
    const tracker = trackPlacement()
    tracker.apply({
      members: { put: members.filter(({ id }) => id !== 'lb'), drop: [] },
      resources: { put: resources, drop: [] },
      feeds: { put: feeds, drop: [] }
    })
    const view = tracker.view({ self, degraded: false })
    const capacity = new ClusterCapacity(view)
    for (const row of this.unplaced) {
      const vm = view.vms.get(row.id)
      const revision = vm && reviseVm(vm, view, capacity)
      if (vm === undefined || revision == null) continue
      const { change, parent = '' } = revision
      this.log.change(row, { ...change, ...(parent !== '' && { installed: true }) }, parent)
      capacity.add(parent, vm)
    }
  }
}
