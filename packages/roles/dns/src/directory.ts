/**
 * The directory of the name server: hosts with their services, name servers and static records, and their zones.
 *
 * It follows the changes of the state, so each costs what it touches. `apply` only collects them; the zones change in
 * `commit`, all at once.
 */
import { CERTIFICATE, GUEST_NETWORKS, MACHINE, type NamedGuest } from '@hivemind/contracts'
import {
  addressesOf,
  type FeedRow,
  type MemberRow,
  publishedServices,
  type ResourceRow,
  type RoleState,
  type RowChanges,
  SERVICES,
  type StateChanges,
  type StateTracker
} from '@hivemind/role'
import { ChallengeRecords } from './challenges/records.ts'
import type { Config } from './config.ts'
import type { HostVersion } from './queries/status-records.ts'
import { mayReport, Reports } from './startup/reports.ts'
import { LOGGED_GUESTS } from './stored.ts'
import { type Host, SERVERS, serialsOf, serverOf, staticRecordOf } from './view.ts'
import { keyOf, type Name, type NameKey, nameText, parseName } from './wire/name.ts'
import { ZoneBuilder, type ZoneChange } from './zone/builder.ts'
import { GUEST_RESOURCES, LoggedGuests } from './zone/guests.ts'
import type { ZoneHistory } from './zone/history.ts'
import { Machines } from './zone/machines.ts'
import { type Apexes, hostRecords, nodeName, type Records, staticRecords } from './zone/records.ts'
import { ServiceAvailability } from './zone/service-availability.ts'

/** The directory after a change. */
export interface View {
  readonly directory: Directory
}

export interface DirectoryChange {
  readonly zones: readonly ZoneChange[]
  /** Versions of services that changed; null for hosts that are gone. */
  readonly versions: ReadonlyArray<readonly [host: string, version: HostVersion | null]>
}

export class Directory implements StateTracker<View> {
  readonly challenges: ChallengeRecords
  readonly reports = new Reports()
  readonly #config: Config
  readonly #apexes: Apexes
  readonly #builder: ZoneBuilder
  readonly #members = new Map<string, MemberRow>()
  readonly #services = new Map<string, ReturnType<typeof publishedServices> & Pick<Host, 'seq'>>()
  readonly #servers = new Map<string, Pick<Host, 'server'> & Pick<FeedRow, 'at'> & { serials: readonly number[] }>()
  readonly #guests = new Map<string, readonly NamedGuest[]>()
  readonly #logged = new LoggedGuests()
  readonly #hosts = new Map<string, Host>()
  readonly #machines = new Machines()
  readonly #availability = new ServiceAvailability()
  #self = { id: '', name: '' }
  #degraded = false
  #checksGuests = false
  #hasPublicServer = false
  #view: View = { directory: this }
  #hasChanged = false
  /** What changed since the last commit: ids of members, and the records of static ones by id. */
  readonly #changedHosts = new Set<string>()
  readonly #changedRecords = new Map<string, Records | null>()

  constructor(config: Config) {
    this.#config = config
    const [main, ...others] = [config.zone, ...config.zones, ...config.reverse].map(text => parseName(text) as Name)
    this.#apexes = { main: main as Name, all: [main as Name, ...others] }
    this.#builder = new ZoneBuilder(this.#apexes.all)
    this.challenges = new ChallengeRecords(this.#builder)
  }

  get zones(): ReadonlyMap<NameKey, ZoneHistory> {
    return this.#builder.zones
  }
  /** One sentence for each invalid fact, record or name. */
  get problems(): readonly string[] {
    return this.#builder.problems
  }
  get problemCount(): number {
    return this.#builder.problemCount
  }
  get self(): string {
    return this.#self.name
  }
  get degraded(): boolean {
    return this.#degraded
  }
  get nodeAddresses(): readonly string[] {
    return [...this.#members.values()].flatMap(addressesOf)
  }
  /** All hosts, sorted by name. */
  get hosts(): readonly Host[] {
    return [...this.#hosts.values()].sort((one, other) => (one.name < other.name ? -1 : 1))
  }

  /** When a name server last published its address under the present agent; null if none has. */
  get announcedAt(): number | null {
    const own = this.#servers.get(this.#self.id)
    return own?.server ? own.at : null
  }

  /**
   * Whether each reachable node has reported on its topics. The roles of this node may be starting too, and add their
   * services one by one, so its own report of services never counts as complete.
   */
  get hasAllReports(): boolean {
    return [...this.#members.values()].every(({ id, reachable, publishes = [] }) => {
      if (id === this.#self.id && publishes.includes(SERVICES)) return false
      return !reachable || publishes.every(topic => this.reports.hasReceived({ topic, origin: id }))
    })
  }

  /** Use saved reports of the nodes that have not reported yet. */
  restore(saved: readonly FeedRow[]): void {
    this.#updateFeeds({ put: this.reports.restore(saved), drop: [] })
    this.#dropOutdated()
  }

  /** Stop using saved reports, by default all of them. @returns whether there were any */
  dropRestored(isOutdated: (row: FeedRow) => boolean = () => true): boolean {
    const drop = this.reports.dropRestored(isOutdated)
    this.#updateFeeds({ put: [], drop })
    return drop.length > 0
  }

  #dropOutdated(): void {
    this.dropRestored(({ origin, topic }) => !mayReport(this.#members.get(origin), topic, this.#self.id))
  }

  apply({ members, resources, feeds, capabilities }: StateChanges): void {
    this.#hasChanged ||= [members, resources, feeds].some(({ put, drop }) => put.length > 0 || drop.length > 0)
    if (capabilities !== undefined) {
      this.#checksGuests = capabilities.includes(LOGGED_GUESTS)
      this.#hasChanged = true
      for (const id of this.#guests.keys()) this.#changedHosts.add(id)
    }
    this.#updateMembers(members)
    this.reports.receive(feeds)
    this.#updateFeeds(feeds)
    this.#dropOutdated()
    for (const id of resources.drop) {
      this.#changedRecords.set(id, null)
      this.challenges.drop(id)
      this.#updateMachine(id, null)
      this.#updateGuests(id, null)
    }
    for (const row of resources.put) {
      if (row.kind === CERTIFICATE.name) this.challenges.put(row)
      else if (row.kind === MACHINE.name) this.#updateMachine(row.id, row)
      else if (GUEST_RESOURCES.includes(row.kind)) this.#updateGuests(row.id, row)
      else this.#changedRecords.set(row.id, this.#recordsOf(row))
    }
  }

  view({ self, degraded }: Pick<RoleState, 'self' | 'degraded'>): View {
    if (this.#hasChanged || degraded !== this.#degraded || self.name !== this.#self.name)
      this.#view = { directory: this }
    this.#hasChanged = false
    this.#self = self
    this.#degraded = degraded
    return this.#view
  }

  #updateMembers({ put, drop }: RowChanges<MemberRow>): void {
    for (const id of drop) {
      this.#members.delete(id)
      this.#changedHosts.add(id)
    }
    for (const row of put) {
      this.#members.set(row.id, row)
      this.#changedHosts.add(row.id)
    }
  }

  #updateMachine(id: string, row: ResourceRow | null): void {
    const node = this.#machines.set(id, row)
    if (node === null) return
    for (const member of this.#members.values()) if (member.name === node) this.#changedHosts.add(member.id)
  }

  #updateGuests(id: string, row: ResourceRow | null): void {
    for (const node of this.#logged.set(id, row)) if (this.#guests.has(node)) this.#changedHosts.add(node)
  }

  #updateFeeds({ put, drop }: StateChanges['feeds']): void {
    for (const { topic, origin } of drop) {
      if (topic === SERVICES) this.#services.delete(origin)
      else if (topic === SERVERS) this.#servers.delete(origin)
      else if (topic === GUEST_NETWORKS.name) this.#guests.delete(origin)
      this.#changedHosts.add(origin)
    }
    for (const row of put) {
      const { topic, origin, boot, seq, at } = row
      if (topic === SERVICES) this.#services.set(origin, { ...publishedServices(row), seq: { boot, seq, at } })
      else if (topic === SERVERS) this.#servers.set(origin, { server: serverOf(row), serials: serialsOf(row), at })
      else if (topic === GUEST_NETWORKS.name)
        this.#guests.set(origin, GUEST_NETWORKS.schema.safeParse(row.facts).data?.guests ?? [])
      this.#changedHosts.add(origin)
    }
  }

  /** Bring the zones up to date. @param minSerial - lower bound of a new serial @param force - see `ZoneHistory` */
  commit(minSerial: (zone: NameKey) => number, force = false): DirectoryChange {
    // Names that became free come first, since another host may have one of them now.
    const versions = [...this.#changedHosts]
      .flatMap(id => this.#updateHost(id))
      .sort(([, one], [, other]) => Number(one !== null) - Number(other !== null))
    for (const id of new Set([...this.#changedHosts, ...this.#availability.takeAffected(), ...this.#updateServers()]))
      this.#builder.set(id, this.#recordsOfHost(id))
    for (const [id, records] of this.#changedRecords) this.#builder.set(id, records)
    this.#changedHosts.clear()
    this.#changedRecords.clear()
    const soa = {
      primary: keyOf(nodeName(this.primaryServer, this.#apexes.main)) as string as Name,
      minimum: this.#config.ttlSeconds.negative
    }
    return { zones: this.#builder.commit({ soa, minSerial, force }), versions }
  }

  /** @returns the IDs of the hosts that gain or lose their NS records because of other hosts */
  #updateServers(): readonly string[] {
    const servers = [...this.#servers.keys()]
      .flatMap(id => this.#hosts.get(id) ?? [])
      .filter(({ server, reachable }) => server !== null && reachable)
    const behindNat = servers.filter(({ observedAddress }) => observedAddress !== undefined)
    const before = this.#hasPublicServer
    this.#hasPublicServer = behindNat.length < servers.length
    return before === this.#hasPublicServer ? [] : behindNat.map(({ id }) => id)
  }

  #updateHost(id: string): DirectoryChange['versions'] {
    const member = this.#members.get(id)
    const before = this.#hosts.get(id)
    const gone = before === undefined ? [] : [[before.name, null] as const]
    if (member === undefined) {
      this.#hosts.delete(id)
      this.#availability.remove(id)
      return gone
    }
    const { services = [], seq = null } = this.#services.get(id) ?? {}
    const { name, observedAddress } = member
    const guests = this.#guests.get(id) ?? []
    const host: Host = {
      id,
      name,
      seq,
      services: this.#machines.servicesOf(name, services),
      addresses: addressesOf(member),
      server: this.#servers.get(id)?.server ?? null,
      guests: this.#checksGuests ? this.#logged.credible(id, guests) : guests,
      ...(observedAddress !== undefined && { observedAddress }),
      ...(member.isDraining === true && { isDraining: true }),
      reachable: member.reachable || id === this.#self.id // A client that gets an answer can reach this node.
    }
    this.#hosts.set(id, host)
    this.#availability.set(host)
    return [...(before?.name === name ? [] : gone), [name, { name, seq, addresses: host.addresses }]]
  }

  #recordsOfHost(id: string): Records | null {
    const host = this.#hosts.get(id)
    if (host === undefined) return null
    // Resolvers outside its network would wait in vain for a name server behind NAT.
    const listed = this.#hasPublicServer && host.observedAddress !== undefined ? { ...host, server: null } : host
    const { sets, problems } = hostRecords(listed, this.#apexes, this.#config, this.#availability)
    const { invalidKeys = [] } = this.#services.get(id) ?? {}
    const invalid = invalidKeys.map(key => `${host.name} published an invalid service: ${key}`)
    return { sets, problems: [...invalid, ...problems] }
  }

  #recordsOf(row: ResourceRow): Records {
    const record = staticRecordOf(row)
    if (typeof record === 'string') return { sets: [], problems: [record] }
    const records = staticRecords(record, this.#config)
    const outside = records.sets
      .filter(({ name }) => !this.#builder.hasZoneOf(name))
      .map(({ name }) => `${record.resource}: ${nameText(name)} is not in any of the zones`)
    return outside.length === 0 ? records : { sets: [], problems: outside }
  }

  /**
   * Why a static record that is not written yet could not be served; null when it can.
   *
   * @param isServed - whether a name server commits the changes; a process that only checks has none
   */
  problemOf(row: ResourceRow, isServed: boolean): string | null {
    if (!isServed) this.commit(() => 1)
    const {
      sets,
      problems: [problem]
    } = this.#recordsOf(row)
    // The caller names the resource already.
    if (problem !== undefined) return problem.slice(problem.indexOf(`${row.name}: `) + row.name.length + 2)
    for (const set of sets) {
      const conflict = this.#builder.conflictOf(row.id, set)
      if (conflict !== null) return conflict
    }
    return null
  }

  /** The first reachable name server, by name: the same on all nodes. */
  get primaryServer(): string {
    const names = [...this.#servers].flatMap(([id, { server }]) => {
      const host = this.#hosts.get(id)
      return server !== null && host?.reachable === true ? [host.name] : []
    })
    return names.sort()[0] ?? this.#self.name
  }

  /** Where the other reachable name servers listen. */
  get otherServers(): ReadonlyArray<NonNullable<Host['server']>> {
    return [...this.#servers.keys()].flatMap(id => {
      const { server = null, reachable, addresses = [] } = this.#hosts.get(id) ?? {}
      if (id === this.#self.id || server === null || reachable !== true) return []
      const hosts = /^[0.:]+$/.test(server.host) ? addresses.slice(0, 1) : [server.host]
      return hosts.map(host => ({ host, port: server.port }))
    })
  }

  /** The serials that the other reachable name servers have published. */
  get otherSerials(): ReadonlyArray<readonly number[]> {
    return [...this.#servers]
      .filter(([id, { server }]) => id !== this.#self.id && server !== null && this.#hosts.get(id)?.reachable === true)
      .map(([, { serials }]) => serials)
  }
}
