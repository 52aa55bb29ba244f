/**
 * What `placement` sees of the cluster: guests, the nodes that can run them, and what those say.
 *
 * Pure. Only what has changed is read again, because there may be thousands of guests.
 */
import {
  isLeaving,
  MACHINE,
  type NodeTunnels,
  nodeRoutes,
  nodeTunnels,
  pickFields,
  readRows
} from '@hivemind/contracts'
import type { AskContext, Context, FeedRow, MemberRow, ResourceRow, StateChanges, StateTracker } from '@hivemind/role'
import { GUESTS, type GuestFact, guestFact, HYPERVISORS, type HypervisorFact, hypervisorFact } from '../shared/facts.ts'
import { FENCE_KIND, type Fence, readFence } from '../shared/fence.ts'
import { IMAGE_KIND, type Image, readImage } from '../shared/image.ts'
import {
  NETWORK_KIND,
  type Network,
  NODE_ADDRESS_KIND,
  type NodeAddress,
  readNetwork,
  readNodeAddress
} from '../shared/network.ts'
import { validRows } from '../shared/selection.ts'
import { readVm, VM_KIND, type Vm } from '../shared/vm.ts'
import type { Config } from './config.ts'

const MACHINE_STATE = pickFields(MACHINE, 'state')

/** A node with the role `hypervisor`. */
export interface Host extends Partial<Pick<MemberRow, 'addresses' | 'observedAddress'>> {
  readonly id: string
  readonly name: string
  readonly reachable: boolean
  readonly isDraining: boolean
  /** Whether the role `fleet` will delete the node's machine as soon as it has no guests. */
  readonly isLeaving?: boolean
  readonly tags: Readonly<Record<string, string>>
  /** Set while it is switched off, or is to be. */
  readonly fence: Fence | null
  /** The capacity and features that the node reports; null until its first report. */
  readonly offer: HypervisorFact | null
  /** The networks that it has routes to, apart from those of guests. */
  readonly routes?: readonly string[] | undefined
  readonly tunnels?: NodeTunnels
  /** What it says about guests, by `factName`. */
  readonly guests: ReadonlyMap<string, GuestFact>
  /** All facts of that topic, with the definitions of kept guests. */
  readonly facts?: Readonly<Record<string, unknown>> | undefined
}

export interface PlacementView {
  /** Identifies the history of the log. It changes with each recovery and restore of the cluster. */
  readonly lineage?: string
  /** The capabilities that the enabled roles declare, which tell whether an upgrade is finished. */
  readonly capabilities?: readonly string[]
  /** By id. */
  readonly vms: ReadonlyMap<string, Vm>
  readonly rows: ReadonlyMap<string, ResourceRow>
  /** Resources that cannot be used, and why. */
  readonly invalid: ReadonlyArray<{ readonly id: string; readonly name: string; readonly problem: string }>
  readonly hosts: ReadonlyMap<string, Host>
  /** All nodes of the cluster. */
  readonly members: ReadonlyMap<string, MemberRow>
  readonly networks: readonly Network[]
  readonly nodeAddresses: readonly NodeAddress[]
  readonly images: readonly Image[]
  readonly fences: readonly Fence[]
}

export type PlacementContext = Context<Config, PlacementView>
export type PlacementAskContext = AskContext<Config, PlacementView>

export const trackPlacement = (): StateTracker<PlacementView> => new PlacementTracker()

class PlacementTracker implements StateTracker<PlacementView> {
  readonly #rows = new Map<string, ResourceRow>()
  readonly #members = new Map<string, MemberRow>()
  readonly #offers = new Map<string, Pick<Host, 'offer' | 'routes' | 'tunnels'>>()
  readonly #guests = new Map<string, Pick<Host, 'guests' | 'facts'>>()
  #lineage = ''
  #capabilities: readonly string[] = []
  #view: PlacementView | null = null

  apply({ members, resources, feeds, capabilities, lineage = this.#lineage }: StateChanges): void {
    this.#capabilities = capabilities ?? this.#capabilities
    this.#view = null
    if (lineage !== this.#lineage) {
      this.#lineage = lineage
      for (const [origin, { facts = {} }] of this.#guests) this.#takeFacts({ topic: GUESTS, origin, facts })
    }
    for (const row of members.put) this.#members.set(row.id, row)
    for (const id of members.drop) this.#members.delete(id)
    for (const row of resources.put) this.#rows.set(row.id, row)
    for (const id of resources.drop) this.#rows.delete(id)
    for (const row of feeds.put) this.#takeFacts(row)
    for (const { topic, origin } of feeds.drop) (topic === GUESTS ? this.#guests : this.#offers).delete(origin)
  }

  #takeFacts({ topic, origin, facts }: Pick<FeedRow, 'topic' | 'origin' | 'facts'>): void {
    if (topic === GUESTS) this.#guests.set(origin, { guests: readGuests(facts, this.#lineage), facts })
    const offer = topic === HYPERVISORS ? hypervisorFact.safeParse(facts['node']).data : undefined
    if (offer === undefined) return
    const routes = nodeRoutes.parse(facts['routes'])
    const tunnels = nodeTunnels.parse(facts['tunnels'])
    this.#offers.set(origin, { offer, routes, tunnels })
  }

  view(): PlacementView {
    this.#view ??= this.#select()
    return this.#view
  }

  #select(): PlacementView {
    const rows = [...this.#rows.values()]
    const fences = validRows(rows, FENCE_KIND, readFence)
    const machines = readRows(MACHINE_STATE, rows)
    const leaving = new Set(machines.filter(({ definition }) => isLeaving(definition)).map(({ row }) => row.name))
    const vms = rows.filter(({ kind }) => kind === VM_KIND).map(row => ({ row, vm: readVm(row) }))
    return {
      // A copy, because changes arrive while `reconcile` runs, and its writes must name the versions that it has seen.
      rows: new Map(this.#rows),
      fences,
      lineage: this.#lineage,
      capabilities: this.#capabilities,
      vms: new Map(vms.flatMap(({ vm }) => (typeof vm === 'string' ? [] : [[vm.id, vm]]))),
      invalid: vms.flatMap(({ row: { id, name }, vm }) => (typeof vm === 'string' ? [{ id, name, problem: vm }] : [])),
      hosts: new Map(
        [...this.#members.values()]
          .filter(({ id, publishes }) => publishes?.includes(HYPERVISORS) === true || this.#offers.has(id))
          .map(member => [member.id, { ...this.#hostOf(member, fences), isLeaving: leaving.has(member.name) }])
      ),
      members: new Map(this.#members),
      networks: validRows(rows, NETWORK_KIND, readNetwork),
      nodeAddresses: validRows(rows, NODE_ADDRESS_KIND, readNodeAddress),
      images: validRows(rows, IMAGE_KIND, readImage)
    }
  }

  #hostOf(member: MemberRow, fences: readonly Fence[]): Host {
    const { id, name, addresses, observedAddress, reachable, isDraining = false, tags = {} } = member
    return {
      id,
      name,
      addresses,
      observedAddress,
      reachable,
      isDraining,
      tags,
      fence: fences.find(({ node }) => node === id) ?? null,
      ...(this.#offers.get(id) ?? { offer: null }),
      ...(this.#guests.get(id) ?? { guests: new Map() })
    }
  }
}

/** An unchanged fact is the same object as before, so it is parsed only once. */
const cache = new WeakMap<object, GuestFact | null>()

/** Parse a node's facts about guests. Those of another lineage refer to other orders, and are left out. */
function readGuests(facts: Readonly<Record<string, unknown>>, lineage: string): ReadonlyMap<string, GuestFact> {
  const guests = new Map<string, GuestFact>()
  for (const [id, fact] of Object.entries(facts)) {
    if (typeof fact !== 'object' || fact === null) continue
    const read = cache.get(fact) ?? guestFact.safeParse(fact).data ?? null
    cache.set(fact, read)
    if (read !== null && (read.lineage ?? lineage) === lineage) guests.set(id, read)
  }
  return guests
}
