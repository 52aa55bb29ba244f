/**
 * A snapshot of the cluster: the resources in the log and the facts that the nodes report, indexed for the questions
 * that the deployer asks. It never changes, so all decisions of one pass see the same state. Pure.
 */
import {
  BACKUP_RECORD,
  BACKUP_REPOSITORY,
  fitsArchitecture,
  GUEST_KINDS,
  GUEST_TOPICS,
  HYPERVISOR_OFFERS,
  holdsMemory,
  isHostData,
  isLeaving,
  MACHINE,
  type ObservedReplica,
  POOL,
  pickFields,
  RELEASE_SNAPSHOT,
  RELEASE_SNAPSHOTS,
  type ReleaseSnapshot,
  type ReplacementSet,
  type ReplicaFields,
  ROUTE,
  ROUTE_GROUPS,
  ROUTES,
  type RouteStatus,
  readFacts,
  readRows,
  replacementSets,
  replicaMounts,
  replicaStatus,
  reservationsIn,
  routeStatusOf,
  rulesDuring,
  type ServiceMount,
  type ServiceSpec,
  SHADOW,
  SHADOW_TALLIES,
  serviceMounts,
  tiesToNode
} from '@hivemind/contracts'
import { type MemberRow, parseSelector, type ResourceRow, selects } from '@hivemind/role'
import { HOME, type Home, RUN, type Run } from '../kinds.ts'
import type { View } from '../view.ts'
import { type Application, readApplications, readRow } from './applications.ts'
import { originalOf, TAGS } from './names.ts'
import { Tunnels } from './tunnels.ts'

/** The kinds that rollouts write, besides the application. */
export const WRITTEN_KINDS = [GUEST_KINDS.guest, GUEST_KINDS.network, ROUTE.name, POOL.name, SHADOW.name]
export const READ_KINDS = [...WRITTEN_KINDS, MACHINE.name, GUEST_KINDS.fence]
export const READ_TOPICS = [
  GUEST_TOPICS.guests,
  GUEST_TOPICS.hypervisors,
  ROUTES.name,
  ROUTE_GROUPS.name,
  SHADOW_TALLIES.name,
  RELEASE_SNAPSHOTS
]

const MACHINES = pickFields(MACHINE, 'pool', 'state')

/** A guest of an application, with what its node reports about it. */
export interface Replica extends ObservedReplica {
  readonly row: ResourceRow
  readonly service: string
  readonly revision: string
  readonly release: number
  readonly isJob: boolean
  /** Whether the guest belongs to a run, and so takes no part in rollouts. */
  readonly isRun: boolean
  /** Whether its volumes, its host paths or a shared network keep it from being replaced on another node. */
  readonly isPinned: boolean
  /** The paths of its node in which it has data. */
  readonly hostData: readonly ServiceMount[]
  /** Whether the log wants the replica to run, and whether it ever did. */
  readonly isStarted: boolean
  readonly hasRun: boolean
  /** Whether the replica was admitted: the names of its service resolve to it, and its routes list it. */
  readonly isLive: boolean
  readonly node: MemberRow | undefined
}

/** The replicas in a network, without jobs and runs. */
interface NetworkReplicas {
  readonly replicas: readonly Replica[]
  readonly areLive: boolean
}

/** The new volumes of a restore that is underway. */
export type Restore = ReplacementSet<ResourceRow>

export interface RecordedSnapshot extends ReleaseSnapshot {
  readonly row: ResourceRow
}
export interface RecordedRun extends Run {
  readonly row: ResourceRow
}

export interface RecordedHome {
  readonly row: ResourceRow
  readonly definition: Home
}

/** A machine of a pool, and the node that it has become. */
export interface Machine {
  readonly row: ResourceRow
  readonly node: MemberRow
}

/** The indexes over the resources. Snapshots share them for as long as only facts change. */
class Resources {
  readonly applications: ReadonlyMap<string, Application>
  readonly owned: ReadonlyMap<string, readonly ResourceRow[]>
  /** The names of the clones, by the name of their original. */
  readonly clones: ReadonlyMap<string, readonly string[]>
  readonly runs: ReadonlyMap<string, readonly RecordedRun[]>
  readonly releaseSnapshots: ReadonlyMap<string, readonly RecordedSnapshot[]>
  readonly homes: ReadonlyMap<string, readonly RecordedHome[]>
  readonly clusterRepository: ResourceRow | undefined
  /** By subject. */
  readonly backupRecords: ReadonlyMap<unknown, readonly ResourceRow[]>
  readonly byName: ReadonlyMap<string, ResourceRow>
  readonly byKey: ReadonlyMap<string, ResourceRow>
  readonly machines: ReadonlyMap<string, readonly ResourceRow[]>
  readonly leaving: ReadonlySet<string>
  readonly networks: readonly ResourceRow[]
  readonly usedNetworks: ReadonlySet<unknown>
  readonly guestsByAddress: ReadonlyMap<unknown, ResourceRow>
  /** By application. */
  readonly reservations: ReadonlyMap<string, ReadonlyArray<{ readonly network: string }>>
  /** The IDs of the nodes that were switched off. */
  readonly fenced: ReadonlySet<unknown>
  readonly restores: readonly Restore[]
  /** The guests that take memory, by the ID of their node. */
  readonly memoryHolders: ReadonlyMap<string, readonly ResourceRow[]>

  constructor(rows: readonly ResourceRow[]) {
    const machines = readRows(MACHINES, rows)
    const owned = rows.filter(({ kind, tags }) => WRITTEN_KINDS.includes(kind) && tags[TAGS.app] !== undefined)
    this.applications = readApplications(rows)
    this.owned = Map.groupBy(owned.sort(byName), ({ tags }) => tags[TAGS.app] ?? '')
    const clones = [...this.owned].filter(([name, parts]) => originalOf(name) !== name && parts.some(isManaged))
    this.clones = Map.groupBy(
      clones.map(([name]) => name),
      originalOf
    )
    this.runs = Map.groupBy(readRuns(rows), ({ app }) => app)
    this.releaseSnapshots = Map.groupBy(readReleaseSnapshots(rows), ({ app }) => app)
    this.homes = Map.groupBy(readRows(HOME, rows), ({ definition }) => definition.app)
    this.clusterRepository = rows.find(
      row => row.kind === BACKUP_REPOSITORY.name && row.definition['subject'] === 'cluster'
    )
    this.backupRecords = Map.groupBy(
      rows.filter(({ kind }) => kind === BACKUP_RECORD.name),
      ({ definition }) => definition['subject']
    )
    this.byName = new Map(rows.map(row => [`${row.kind}/${row.name}`, row]))
    this.byKey = new Map(rows.filter(({ kind }) => kind === ROUTE.name).flatMap(row => row.keys.map(key => [key, row])))
    this.machines = Map.groupBy(machines.map(({ row }) => row).sort(byName), row => String(row.definition['pool']))
    this.leaving = new Set(machines.filter(({ definition }) => isLeaving(definition)).map(({ row }) => row.name))
    this.restores = replacementSets(rows).filter(({ phase }) => phase !== 'cancelled')
    this.networks = rows.filter(({ kind }) => kind === GUEST_KINDS.network)
    const cards = rows
      .filter(({ kind }) => kind === GUEST_KINDS.guest)
      .flatMap(row =>
        listOf<{ network?: unknown; address?: unknown } | null>(row.definition['networks']).map(card => ({ card, row }))
      )
    this.usedNetworks = new Set(cards.map(({ card }) => card?.network))
    this.guestsByAddress = new Map(cards.map(({ card, row }) => [card?.address, row]))
    const reservations = this.networks.flatMap(({ name, definition }) =>
      reservationsIn(definition).map(one => ({ ...one, network: name }))
    )
    this.reservations = Map.groupBy(reservations, ({ application }) => application)
    this.fenced = new Set(
      rows
        .filter(row => row.kind === GUEST_KINDS.fence && row.definition['isOff'] === true)
        .map(({ definition }) => definition['node'])
    )
    this.memoryHolders = Map.groupBy(
      rows.filter(row => row.kind === GUEST_KINDS.guest && holdsMemory(row.definition)),
      row => row.parent
    )
  }
}

/** Operators cannot write these fields. A mere tag makes no clone, or it could hold up shadows and removals. */
const isManaged = ({ definition }: ResourceRow): boolean =>
  ['replica', 'copy', 'isolated'].some(field => Boolean(definition[field]))

const readRuns = (rows: readonly ResourceRow[]): RecordedRun[] =>
  rows
    .flatMap(row => {
      const run = readRow(RUN, row)
      return run === undefined ? [] : { ...run, row }
    })
    .sort((one, other) => other.number - one.number)

const readReleaseSnapshots = (rows: readonly ResourceRow[]): RecordedSnapshot[] =>
  rows
    .flatMap(row => {
      const snapshot = readRow(RELEASE_SNAPSHOT, row)
      return snapshot === undefined ? [] : { ...snapshot, row }
    })
    .sort((one, other) => one.release - other.release)

const byName = (one: ResourceRow, other: ResourceRow): number => (one.name < other.name ? -1 : 1)

/** Read a field of an unparsed definition as a list. */
export const listOf = <Item>(value: unknown): readonly Item[] => (Array.isArray(value) ? value : [])

const readOffers = (feeds: View['feeds']) => readFacts(HYPERVISOR_OFFERS, feeds)

const indexed = new WeakMap<readonly ResourceRow[], Resources>()

export class Snapshot {
  #byNetwork: ReadonlyMap<unknown, NetworkReplicas> | undefined
  #tunnels: Tunnels | undefined
  readonly view: View
  readonly #resources: Resources
  readonly #members: ReadonlyMap<string, MemberRow>
  readonly #nodes: ReadonlyMap<string, MemberRow>
  readonly #guests: ReadonlyMap<string, Readonly<Record<string, unknown>>>
  readonly #offers: ReturnType<typeof readOffers>
  /** The balancers that are also hypervisors, with their facts. Other balancers cannot reach guests. */
  readonly balancers: Pick<View, 'members' | 'feeds'>
  readonly #routeStatuses = new Map<string, RouteStatus>()

  constructor(view: View) {
    const { members, feeds, resources } = view
    this.view = view
    this.#resources = indexed.get(resources) ?? new Resources(resources)
    indexed.set(resources, this.#resources)
    this.#members = new Map(members.map(member => [member.id, member]))
    this.#nodes = new Map(members.map(member => [member.name, member]))
    this.#guests = new Map(feeds.flatMap(row => (row.topic === GUEST_TOPICS.guests ? [[row.origin, row.facts]] : [])))
    this.#offers = readOffers(feeds)
    this.balancers = {
      members: members.filter(
        ({ publishes = [] }) => publishes.includes(GUEST_TOPICS.hypervisors) && publishes.includes(ROUTE_GROUPS.name)
      ),
      feeds: feeds.filter(({ topic }) => topic === ROUTE_GROUPS.name || topic === SHADOW_TALLIES.name)
    }
  }

  get applications(): ReadonlyMap<string, Application> {
    return this.#resources.applications
  }
  get networks(): readonly ResourceRow[] {
    return this.#resources.networks
  }

  /** The repository of the cluster's own backups, which exists from the first `backup enable` on. */
  get clusterRepository(): ResourceRow | undefined {
    return this.#resources.clusterRepository
  }

  get tunnels(): Tunnels {
    this.#tunnels ??= new Tunnels(
      this.view.members
        .filter(node => this.takesGuests(node))
        .map(node => ({ ...node, tunnels: this.#offers.get(node.id)?.facts.tunnels }))
    )
    return this.#tunnels
  }

  /** A network that does not exist yet will usually be encrypted. */
  isEncrypted(network: string): boolean {
    const row = this.find(GUEST_KINDS.network, network)
    return row === undefined || row.definition['encrypted'] === true
  }

  /** The balancers whose agent does not answer, and which may still have clients. */
  get absentBalancers(): readonly MemberRow[] {
    return this.balancers.members.filter(node => !node.reachable && !this.isLeaving(node))
  }

  /** Names of all applications, also of those that are gone and have left something behind. */
  get names(): readonly string[] {
    const { owned, runs, releaseSnapshots } = this.#resources
    const owners = [...Array.from(owned.keys(), originalOf), ...runs.keys(), ...releaseSnapshots.keys()]
    return [...new Set([...this.applications.keys(), ...owners])]
  }

  /** The names of an application's clones of which any resource still exists. */
  clonesOf(app: string): readonly string[] {
    return this.#resources.clones.get(app) ?? []
  }

  find(kind: string, name: string): ResourceRow | undefined {
    return this.#resources.byName.get(`${kind}/${name}`)
  }
  routeWith(key: string): ResourceRow | undefined {
    return this.#resources.byKey.get(key)
  }
  isNetworkUsed(name: string): boolean {
    return this.#resources.usedNetworks.has(name)
  }
  guestAt(address: string): ResourceRow | undefined {
    return this.#resources.guestsByAddress.get(address)
  }

  networksReservedBy(app: string): readonly string[] {
    return this.#resources.reservations.get(app)?.map(({ network }) => network) ?? []
  }

  isRestoring(volume: string): boolean {
    return this.#resources.restores.some(({ names }) => names.has(volume))
  }

  /** Whether no container may run with a volume, because it is being exchanged. */
  isSwitching(volume: string): boolean {
    return this.#resources.restores.some(set => set.names.has(volume) && rulesDuring(set).start === 'waits')
  }

  /** Whether the standby of a volume still waits for its last changes. */
  awaitsLastTransfer(volume: string): boolean {
    return this.#resources.restores.some(({ names, isTentative }) => isTentative && names.has(volume))
  }

  restoresOf(app: string): readonly Restore[] {
    return this.#resources.restores.filter(({ members }) => members.some(({ row }) => row.tags[TAGS.app] === app))
  }

  isReachable(node: string): boolean {
    return this.#members.get(node)?.reachable === true
  }

  ownedBy(app: string, kind: string): readonly ResourceRow[] {
    return this.#resources.owned.get(app)?.filter(row => row.kind === kind) ?? []
  }

  replicasOf(app: string): readonly Replica[] {
    return this.ownedBy(app, GUEST_KINDS.guest)
      .filter(({ definition }) => definition['replica'] !== undefined)
      .map(row => this.#replica(row))
  }

  replicasIn(network: string): NetworkReplicas {
    this.#byNetwork ??= this.#groupByNetwork()
    return this.#byNetwork.get(network) ?? { replicas: [], areLive: true }
  }

  #groupByNetwork(): ReadonlyMap<unknown, NetworkReplicas> {
    const cards = [...this.applications.keys()]
      .flatMap(app => this.replicasOf(app))
      .filter(({ isJob, isRun }) => !isJob && !isRun)
      .flatMap(replica =>
        listOf<{ network?: unknown } | null>(replica.row.definition['networks']).map(card => ({
          network: card?.network,
          replica
        }))
      )
    return new Map(
      [...Map.groupBy(cards, ({ network }) => network)].map(([network, own]) => {
        const replicas = own.map(({ replica }) => replica)
        return [network, { replicas, areLive: replicas.every(({ isLive }) => isLive) }]
      })
    )
  }

  /** The runs of each service come with the newest first. */
  runsOf(app: string): readonly RecordedRun[] {
    return this.#resources.runs.get(app) ?? []
  }

  /** The snapshots of an application's volumes before its releases, the oldest first. */
  releaseSnapshotsOf(app: string): readonly RecordedSnapshot[] {
    return this.#resources.releaseSnapshots.get(app) ?? []
  }

  /** The applications, and the removed ones whose homes are still recorded. */
  get possibleHomeOwners(): readonly string[] {
    return [...new Set([...this.applications.keys(), ...this.#resources.homes.keys()])]
  }

  recordedHomesOf(app: string): readonly RecordedHome[] {
    return this.#resources.homes.get(app) ?? []
  }

  backupRecordsOf(app: string): readonly ResourceRow[] {
    return this.#resources.backupRecords.get(`app/${app}`) ?? []
  }

  /** What the node of a guest has last reported about it. */
  factOf({ id, parent }: Pick<ResourceRow, 'id' | 'parent'>): unknown {
    return this.#guests.get(parent)?.[id.toLowerCase()]
  }

  #replica(row: ResourceRow): Replica {
    const { tags, definition, parent } = row
    const node = this.#members.get(parent)
    const fields = definition['replica'] as Partial<ReplicaFields> | null
    const hostData = fields?.rights?.hostPaths
      ? replicaMounts({ replica: fields as ReplicaFields }).filter(isHostData)
      : []
    const isTied = fields?.job !== true && hostData.some(tiesToNode)
    // A hypervisor without guests publishes no facts about guests, so its offer tells whether it reports.
    const isReporting = node?.reachable === true && this.#offers.has(parent)
    return {
      ...replicaStatus(row, isReporting ? (this.#guests.get(parent) ?? {}) : undefined),
      row,
      node,
      service: tags[TAGS.service] ?? '',
      revision: tags[TAGS.revision] ?? '',
      release: Number(tags[TAGS.release]),
      isJob: fields?.job === true,
      isRun: tags[TAGS.run] !== undefined,
      isPinned: listOf(definition['volumes']).length > 0 || fields?.runtime?.networkOf !== undefined || isTied,
      hostData,
      isStarted: definition['wanted'] === 'running',
      hasRun: Number(definition['run']) > 0,
      isLive: definition['ready'] === true
    }
  }

  /** Whether a node is drained, or its machine is about to be deleted. */
  isLeaving(node: MemberRow): boolean {
    return node.isDraining === true || this.#resources.leaving.has(node.name)
  }

  /** Whether a node is certainly off. */
  isFenced({ id, reachable }: MemberRow): boolean {
    return !reachable && this.#resources.fenced.has(id)
  }

  takesGuests({ id, reachable }: MemberRow): boolean {
    return reachable && this.#offers.has(id)
  }

  isOfPool({ name }: MemberRow): boolean {
    return this.find(MACHINE.name, name) !== undefined
  }

  nodeArchitecture(id: string): string | undefined {
    return this.#offers.get(id)?.facts.node.architecture
  }

  storageOf(node: string, name: string) {
    return this.#offers.get(node)?.facts.node.storages?.[name]
  }

  /** Whether every hypervisor has a feature. One that has not reported has none. */
  isOfferedByAll(feature: string): boolean {
    const nodes = this.view.members.filter(
      ({ id, publishes }) => this.#offers.has(id) || publishes?.includes(GUEST_TOPICS.hypervisors)
    )
    return nodes.length > 0 && nodes.every(node => this.offers(node, feature))
  }

  offers({ id }: MemberRow, feature: string): boolean {
    return this.#offers.get(id)?.facts.node.features.includes(feature) === true
  }

  imageArchitecture(name: string): string | undefined {
    const { architecture } = this.find(GUEST_KINDS.image, name)?.definition ?? {}
    return typeof architecture === 'string' ? architecture : undefined
  }

  /** The mounts of a service, with the `VOLUME`s of its image. */
  mountsOf(spec: ServiceSpec): ServiceMount[] {
    return serviceMounts(spec, listOf<string>(this.find(GUEST_KINDS.image, spec.image)?.definition['volumes']))
  }

  runsImage({ id }: MemberRow, image: string): boolean {
    return fitsArchitecture(this.imageArchitecture(image), this.nodeArchitecture(id))
  }

  /** What a node offers to guests; undefined if it has not reported. */
  offeredMemoryMiB(node: string): number | undefined {
    return this.#offers.get(node)?.facts.node.memoryMiB
  }

  memoryHoldersOn(node: string): readonly ResourceRow[] {
    return this.#resources.memoryHolders.get(node) ?? []
  }

  /**
   * The nodes on which a global service belongs, even if they are drained or unreachable at the moment. The machines of
   * pools are left out, because a guest would keep its pool from deleting them.
   */
  eligibleNodes({ image, networks, container: { nodeTags } }: ServiceSpec): MemberRow[] {
    const selector = nodeTags ? parseSelector(nodeTags) : undefined
    return this.view.members.filter(
      node =>
        !this.isOfPool(node) &&
        this.runsImage(node, image) &&
        (this.#offers.has(node.id) || node.publishes?.includes(GUEST_TOPICS.guests) === true) &&
        (networks.length === 0 || !this.tunnels.isLeftOut(node)) &&
        (selector === undefined || selects(selector, node.tags ?? {}))
    )
  }

  runsContainers({ id, reachable }: MemberRow): boolean {
    return reachable && this.#offers.get(id)?.facts.node.drivers.includes('container') === true
  }

  /** The machines of a pool that have joined the cluster, and are not leaving. */
  machinesOf(pool: string): readonly Machine[] {
    return (this.#resources.machines.get(pool) ?? []).flatMap(row => {
      const node = this.#nodes.get(row.name)
      return node === undefined || this.isLeaving(node) ? [] : [{ row, node }]
    })
  }

  /** The balancers that can judge a replica. If none reaches it, all of them say so. */
  #balancersOf({ row: { parent, definition } }: Pick<Replica, 'row'>): readonly MemberRow[] {
    const { members } = this.balancers
    const isEncrypted = this.isEncrypted(listOf<{ network: string }>(definition['networks'])[0]?.network ?? '')
    const judges = members.filter(({ id }) => !this.tunnels.isExcused(id, parent, isEncrypted))
    return judges.some(({ reachable }) => reachable) ? judges : members
  }

  /** @param replica - leaves out the balancers that NAT or IPv6 keeps from it */
  routeStatus(route: ResourceRow, replica?: Pick<Replica, 'row'>): RouteStatus {
    const members = replica === undefined ? this.balancers.members : this.#balancersOf(replica)
    if (members.length < this.balancers.members.length) return routeStatusOf(route, { ...this.balancers, members })
    const status = this.#routeStatuses.get(route.id) ?? routeStatusOf(route, this.balancers)
    this.#routeStatuses.set(route.id, status)
    return status
  }
}
