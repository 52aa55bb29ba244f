/**
 * What a hypervisor sees of the cluster: the guests that concern it, networks, images and the other hypervisors. Pure.
 *
 * A cluster may have thousands of guests, of which few concern one node, so the view is updated from changes and never
 * rebuilt. What other nodes report about their guests, keys and services changes often and matters only to the
 * networks, so it has a tracker of its own.
 */
import {
  BACKUP_JOB,
  GUEST_NETWORKS,
  type GuestNetworksReport,
  IMAGE_ARCHITECTURES,
  MEASURED_MEMORY,
  movesTo,
  PRESENT_MEMORY,
  RELEASE_SNAPSHOT,
  type ReleaseSnapshot,
  readRows,
  SALVAGE
} from '@hivemind/contracts'
import {
  addressesOf,
  type FeedRow,
  type MemberRow,
  type ResourceRow,
  SERVICES,
  type StateChanges,
  type StateTracker
} from '@hivemind/role'
import { MOVES, type MoveFact, moveFact } from '../shared/facts.ts'
import { FENCE_KIND } from '../shared/fence.ts'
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
import { declared, readVm, VM_KIND, type Vm } from '../shared/vm.ts'
import { hasNetworkTopics } from '../stored.ts'

/** Another node with the role. */
export interface OtherNode extends Pick<MemberRow, 'observedAddress'> {
  readonly id: string
  readonly name: string
  readonly addresses: readonly string[]
  readonly reachable: boolean
  /** What it says about moves, by `factName`. */
  readonly moves: Readonly<Record<string, MoveFact>>
  /** Where it serves images and disks; 0 while it does not. */
  readonly port: number
  /** SHA-256 of the images that it has. */
  readonly images: readonly string[]
  /** Hashes of the tickets with which its standbys ask for their data. */
  readonly tickets: readonly string[]
  /** Its addresses in networks of guests at which it answers probes. */
  readonly answering?: readonly unknown[]
}

/** Address of a hypervisor in a network of guests, and those at which other nodes reach it. */
export interface NetworkNode extends NodeAddress, Pick<MemberRow, 'observedAddress'> {
  readonly hosts: readonly string[]
}

export interface OrderedSnapshot extends ReleaseSnapshot {
  readonly id: string
}

export interface View {
  /** The addresses of this node; empty until it is in the log. */
  readonly addresses: readonly string[]
  /** The address of this node's router, while it is behind NAT. */
  readonly observedAddress?: string | undefined
  /** All guests of the cluster, in the newest state. */
  readonly vms: ReadonlyMap<string, ResourceRow>
  /** The guests that are on this node, or move to or from it. */
  readonly here: ReadonlyMap<string, ResourceRow>
  readonly networks: readonly Network[]
  readonly networkNodes: readonly NetworkNode[]
  readonly net: NetworkView
  readonly images: readonly Image[]
  readonly others: readonly OtherNode[]
  /** The snapshots before releases that this node is to take or keep, with only its own volumes. */
  readonly releaseSnapshots: readonly OrderedSnapshot[]
  /** The backup jobs for this node. */
  readonly backupJobs: readonly ResourceRow[]
  /** Whether the cluster considers this node switched off, so that its guests may have other nodes by now. */
  readonly isFenced: boolean
  /** Whether the log has a manifest with `PRESENT_MEMORY`. */
  readonly countsPresentMemory?: boolean
  /** Whether the log has a manifest with `MEASURED_MEMORY`. */
  readonly measuresMemory?: boolean
  /** Whether the log has a manifest with `IMAGE_ARCHITECTURES`. */
  readonly recordsArchitectures?: boolean
  /** Whether the manifest in the log has the topic for damage, which came with `SALVAGE`. */
  readonly mayReportDamage: boolean
  /** The log's lineage, images and networks, for the keepers of disks. It changes together with `vms`. */
  readonly tracked: TrackedLog
}

export const trackView = (): StateTracker<View> => new ViewTracker()

class ViewTracker implements StateTracker<View> {
  readonly #vms = new Map<string, ResourceRow>()
  /** Networks, images, fences, backup jobs and snapshots. */
  readonly #rest = new Map<string, ResourceRow>()
  readonly #members = new Map<string, MemberRow>()
  readonly #facts = new Map<string, Readonly<Record<string, unknown>>>()
  readonly #changed = new Set<string>()
  readonly #net = new NetworkTracker()
  #capabilities: readonly string[] = []
  #isStale = true
  #view: View = {
    addresses: [],
    vms: this.#vms,
    here: new Map(),
    networks: [],
    networkNodes: [],
    images: [],
    others: [],
    backupJobs: [],
    releaseSnapshots: [],
    net: NO_NETWORK_VIEW,
    tracked: new TrackedLog(),
    isFenced: false,
    mayReportDamage: false
  }

  apply({ members, resources, feeds, lineage, capabilities }: StateChanges): void {
    this.#net.apply({ members, resources, feeds })
    this.#view.tracked.apply({ resources, lineage })
    this.#capabilities = capabilities ?? this.#capabilities
    this.#isStale ||= lineage !== undefined || capabilities !== undefined
    for (const row of members.put) this.#members.set(row.id, row)
    for (const id of members.drop) this.#members.delete(id)
    for (const { topic, origin, facts } of feeds.put) if (topic === MOVES) this.#facts.set(origin, facts)
    for (const { topic, origin } of feeds.drop) if (topic === MOVES) this.#facts.delete(origin)
    this.#isStale ||=
      members.put.length + members.drop.length > 0 || [...feeds.put, ...feeds.drop].some(({ topic }) => topic === MOVES)
    for (const row of resources.put) {
      if (row.kind === VM_KIND) {
        this.#vms.set(row.id, row)
        this.#changed.add(row.id)
      } else {
        this.#rest.set(row.id, row)
        this.#isStale = true
      }
    }
    for (const id of resources.drop) {
      if (this.#vms.delete(id)) this.#changed.add(id)
      if (this.#rest.delete(id)) this.#isStale = true
    }
  }

  view({ self }: { readonly self: { readonly id: string } }): View {
    const here = this.#updateHere(self.id)
    const net = this.#net.view(this.#members, self.id)
    if (net !== this.#view.net) this.#view = { ...this.#view, net }
    if (here === this.#view.here && !this.#isStale) return this.#view
    this.#isStale = false
    const rest = [...this.#rest.values()].sort((one, other) => (one.name < other.name ? -1 : 1))
    const own = this.#members.get(self.id)
    this.#view = {
      addresses: own === undefined ? [] : addressesOf(own),
      observedAddress: own?.observedAddress,
      vms: this.#vms,
      tracked: this.#view.tracked,
      here,
      net,
      networks: validRows(rest, NETWORK_KIND, readNetwork),
      networkNodes: validRows(rest, NODE_ADDRESS_KIND, readNodeAddress)
        .filter(({ node }) => node === self.id || this.#members.get(node)?.isShutOut !== true)
        .map(one => networkNode(one, this.#members.get(one.node))),
      images: validRows(rest, IMAGE_KIND, readImage),
      backupJobs: rest.filter(({ kind, parent }) => kind === BACKUP_JOB.name && parent === self.id),
      releaseSnapshots: snapshotsFor(self.id, rest),
      isFenced: rest.some(({ kind, definition }) => kind === FENCE_KIND && definition['node'] === self.id),
      recordsArchitectures: this.#capabilities.includes(IMAGE_ARCHITECTURES),
      measuresMemory: this.#capabilities.includes(MEASURED_MEMORY),
      countsPresentMemory: this.#capabilities.includes(PRESENT_MEMORY),
      mayReportDamage: this.#capabilities.includes(SALVAGE),
      others: [...this.#members.values()]
        .filter(({ id }) => id !== self.id && this.#facts.has(id))
        .map(member => otherNode(member, this.#facts.get(member.id) ?? {}))
    }
    return this.#view
  }

  /** @returns the same map as before when nothing has changed in it */
  #updateHere(self: string): View['here'] {
    const { here } = this.#view
    let next: Map<string, ResourceRow> | null = null
    for (const id of this.#changed) {
      const row = this.#vms.get(id)
      const isHere = row !== undefined && isHereOrIncoming(row, self)
      if (!isHere && !here.has(id)) continue
      next ??= new Map(here)
      if (isHere) next.set(id, row)
      else next.delete(id)
    }
    this.#changed.clear()
    return next ?? here
  }
}

function networkNode(address: NodeAddress, member: MemberRow | undefined): NetworkNode {
  const { addresses = [], observedAddress } = member ?? {}
  return { ...address, hosts: addressesOf({ addresses }), ...(observedAddress !== undefined && { observedAddress }) }
}

function isHereOrIncoming(row: ResourceRow, self: string): boolean {
  if (row.parent === self) return true
  const vm = readVm(row)
  return typeof vm !== 'string' && movesTo(vm, self)
}

/** Besides moves, the topic has facts about the node itself: its port, its probes, its images and its tickets. */
export const PORT_FACT = 'port'
export const PROBES_FACT = 'probes'
/** A fact has at most 8 KiB, and each hash 64 characters. */
const HASHES_MAX = 100

type HashList = 'images' | 'tickets'

export const hashFacts = (list: HashList, hashes: readonly string[]): Readonly<Record<string, readonly string[]>> =>
  Object.fromEntries(
    Array.from({ length: Math.ceil(hashes.length / HASHES_MAX) }, (_, index) => [
      `${list}-${index}`,
      hashes.slice(index * HASHES_MAX, (index + 1) * HASHES_MAX)
    ])
  )

function otherNode(
  member: MemberRow,
  { [PORT_FACT]: port, [PROBES_FACT]: answering, ...facts }: Readonly<Record<string, unknown>>
): OtherNode {
  const all = Object.entries(facts)
  const hashesOf = (list: HashList): readonly string[] =>
    all.flatMap(([name, hashes]) => (name.startsWith(`${list}-`) ? hashes : [])).filter(one => typeof one === 'string')
  const read = all.flatMap(([id, fact]) => {
    const { data } = moveFact.safeParse(fact)
    return data === undefined ? [] : [[id, data] as const]
  })
  return {
    id: member.id,
    name: member.name,
    reachable: member.reachable,
    addresses: addressesOf(member),
    moves: Object.fromEntries(read),
    port: Number.isInteger(port) ? Number(port) : 0,
    ...(member.observedAddress !== undefined && { observedAddress: member.observedAddress }),
    ...(Array.isArray(answering) && { answering }),
    // With its last tickets, a node that is shut out would go on copying volumes to its standbys.
    images: hashesOf('images'),
    tickets: member.isShutOut === true ? [] : hashesOf('tickets')
  }
}

export interface NetworkView {
  /**
   * Whether the log has the manifest of this release, with these topics. After an upgrade, that is when it was
   * finished, and so every node understands them.
   */
  readonly isUpgraded: boolean
  readonly members: readonly MemberRow[]
  /** By the id of the hypervisor. */
  readonly reports: ReadonlyMap<string, GuestNetworksReport>
  readonly services: readonly FeedRow[]
}

const NO_NETWORK_VIEW: NetworkView = { isUpgraded: false, members: [], reports: new Map(), services: [] }

class NetworkTracker {
  readonly #reports = new Map<string, GuestNetworksReport>()
  readonly #services = new Map<string, FeedRow>()
  #view: NetworkView | null = null

  apply({ members, feeds }: StateChanges): void {
    const isOurs = ({ topic }: Pick<FeedRow, 'topic'>): boolean => topic === SERVICES || topic === GUEST_NETWORKS.name
    const put = feeds.put.filter(isOurs)
    const drop = feeds.drop.filter(isOurs)
    if (members.put.length + members.drop.length + put.length + drop.length > 0) this.#view = null
    for (const { topic, origin } of [...drop, ...put])
      (topic === SERVICES ? this.#services : this.#reports).delete(origin)
    for (const row of put) {
      if (row.topic === SERVICES) this.#services.set(row.origin, row)
      const report = row.topic === SERVICES ? undefined : GUEST_NETWORKS.schema.safeParse(row.facts).data
      if (report !== undefined) this.#reports.set(row.origin, report)
    }
  }

  /** @returns the same object while nothing has changed */
  view(members: ReadonlyMap<string, MemberRow>, self: string): NetworkView {
    this.#view ??= {
      isUpgraded: hasNetworkTopics(members.get(self)),
      members: [...members.values()],
      reports: new Map(this.#reports),
      services: [...this.#services.values()]
    }
    return this.#view
  }
}

/** What kept disks need of the log besides guests: its lineage, and images and networks by name. */
class TrackedLog {
  lineage = ''
  readonly #byId = new Map<string, ResourceRow>()
  readonly #byName = new Map<string, ResourceRow>()

  apply({ resources, lineage = this.lineage }: Pick<StateChanges, 'resources' | 'lineage'>): void {
    this.lineage = lineage
    const rows = resources.put.filter(({ kind }) => kind === IMAGE_KIND || kind === NETWORK_KIND)
    for (const id of [...resources.drop, ...rows.map(row => row.id)]) this.#drop(id)
    for (const row of rows) {
      this.#byId.set(row.id, row)
      this.#byName.set(`${row.kind}/${row.name}`, row)
    }
  }

  networks(): readonly ResourceRow[] {
    return [...this.#byId.values()].filter(({ kind }) => kind === NETWORK_KIND)
  }

  /** The image and the networks of a guest, as far as the log has them. */
  needsOf(vm: Vm): readonly ResourceRow[] {
    return neededNames(vm).flatMap(name => this.#byName.get(name) ?? [])
  }

  #drop(id: string): void {
    const row = this.#byId.get(id)
    if (row === undefined) return
    this.#byId.delete(id)
    if (this.#byName.get(`${row.kind}/${row.name}`) === row) this.#byName.delete(`${row.kind}/${row.name}`)
  }
}

/** The resources that a guest needs, in the form `image/debian`. */
export const neededNames = (vm: Vm): readonly string[] => [
  ...new Set([
    `${IMAGE_KIND}/${declared(vm).image}`,
    ...declared(vm).networks.map(({ network }) => `${NETWORK_KIND}/${network}`)
  ])
]

const snapshotsFor = (self: string, rows: readonly ResourceRow[]): OrderedSnapshot[] =>
  readRows(RELEASE_SNAPSHOT, rows).flatMap(({ row: { id }, definition }) => {
    const volumes = definition.volumes.filter(({ node }) => node === self)
    return volumes.length > 0 && ['wanted', 'taken'].includes(definition.state) ? { ...definition, id, volumes } : []
  })
