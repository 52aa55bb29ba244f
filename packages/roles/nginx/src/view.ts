/**
 * Selects the view of the role from the state of the cluster: the valid routes, and the instances that may get their
 * requests. It decides here how standbys, spares and drained nodes are used. Pure.
 */

import {
  ADDRESS,
  APPLICATION_TAG,
  adminNetworksIn,
  matchText,
  pickFields,
  publishersOf,
  ROUTE,
  ROUTES,
  readRows,
  SERVICE_TAG,
  SOLE_WRITER_TAG
} from '@hivemind/contracts'
import { addressesOf, type Context, missing, type RoleState, SERVICES } from '@hivemind/role'
import type { Config } from './config.ts'
import { clustersOf } from './routes/clusters.ts'
import { admitsByName, inheritGroups, membersOf, targetPool } from './routes/groups.ts'
import { type Instance, instanceAt, type Pools, socketAt } from './routes/instance.ts'
import { uniqueKeyOf } from './routes/match.ts'
import { type LocalPaths, pathProblem } from './routes/permissions.ts'
import { definitionText, placeholderForInvalid, type Route, readRoute } from './routes/route.ts'
import { isProxied, type ProxiedTarget, poolNameOf } from './routes/target.ts'
import type { TargetRule } from './routes/target-rule.ts'
import { type Certificates, selectCertificates } from './selection/certificates.ts'
import { selectClosedServices } from './selection/closed-services.ts'
import { isCpuWatched, leavingNodes, machinePools, scaledServices, spareNodes } from './selection/machines.ts'
import { type SeparatedOffer, separatedOffers, withoutNamesakes } from './selection/nat.ts'
import { type Offer, selectOffers } from './selection/offers.ts'
import { type SelectedShadow, selectShadows } from './selection/shadows.ts'
import {
  hasLegacyManifest,
  pendingUpgrade,
  supportsAdminRules,
  supportsClosedServices,
  supportsShadows
} from './stored.ts'

const ADDRESS_IP = pickFields(ADDRESS, 'ip')

/** A server outside the cluster, whose address may have to be looked up. */
export interface Server {
  readonly host: string
  readonly port: number
  readonly isExempt?: boolean
}

/** A route that cannot be used. */
export interface InvalidRoute {
  readonly id: string
  readonly name: string
  readonly match: string
  readonly to: string
  readonly reason: string
}

/** What the nodes say about a service, besides the instances that get traffic. */
export interface ServiceReport {
  /** The nodes that offer the service, healthy or not. */
  readonly nodes: readonly string[]
  /** Ids of the instances whose agent is away, or has not checked them yet. */
  readonly unconfirmed: readonly string[]
  /** Whether no instance is active, so that standbys get the traffic. */
  readonly isStandby: boolean
}

/** `boot` counts the starts of the agent, as of its last published services; 0 if it has published none. */
export interface Agent {
  readonly isReachable: boolean
  readonly boot: number
  readonly addresses: readonly string[]
}

export interface View extends Certificates {
  /** The valid routes, sorted by host and path. */
  readonly routes: readonly Route[]
  readonly invalid: readonly InvalidRoute[]
  /** Routes that answer 503 in place of invalid routes with a password or a list of networks. */
  readonly closed: readonly Route[]
  /** Instances of services, and unix sockets. */
  readonly services: Pools
  /** Instances on machines that are being drained, or are spares: they only finish their requests. */
  readonly draining: Pools
  /** All instances of the services of routes with groups, in whatever state. */
  readonly offered: Pools
  /** The resources of routes that have groups, also invalid ones. */
  readonly grouped: ReadonlyArray<Pick<Row, 'id' | 'version'>>
  /** The application and the service of each route that belongs to one, by the ID of the route. */
  readonly applications: Readonly<
    Record<string, { readonly application: string; readonly service: string | undefined }>
  >
  /** By the pool of a service. */
  readonly reports: Readonly<Record<string, ServiceReport>>
  /** The agents whose instances may stay while they are away, by name. */
  readonly agents: Readonly<Record<string, Agent>>
  /** The services of this node, also failing ones. */
  readonly ownServices: readonly Instance[]
  /** The addresses at which guests of this node offer services. */
  readonly ownGuests: readonly string[]
  /** All services that a node offers, healthy or not. */
  readonly serviceNames: readonly string[]
  /** The floating addresses of the cluster. */
  readonly floating: readonly string[]
  /** Services that the role `fleet` scales; null if it needs no report. */
  readonly scaled: readonly string[] | null
  readonly machinePools: ReturnType<typeof machinePools>
  /** Whether this node is a machine of a pool that scales by CPU load. */
  readonly isCpuWatched: boolean
  /** Servers outside the cluster, by the name of their pool. */
  readonly servers: Readonly<Record<string, readonly Server[]>>
  /** Reachable nodes whose services are not known yet, such as after a restart. */
  readonly unknownNodes: readonly string[]
  /** The nodes that run the role. */
  readonly balancers: ReadonlyArray<{ readonly name: string; readonly reachable: boolean }>
  /** Whether this node is drained, and other balancers have its clients. */
  readonly isRelieved?: true
  /** Whether this node is behind NAT, so that only the clients in its own network reach it. */
  readonly isBehindNat: boolean
  readonly separatedOffers: readonly SeparatedOffer[]
  /** Readable routes that are left out, such as those whose host and path another route has. */
  readonly unserved: readonly Route[]
  /** Routes without the unique key of their host and path, if this node is the one that claims it. */
  readonly unclaimed: readonly string[]
  readonly shadows: readonly SelectedShadow[]
  /** Whether the log has a manifest of the role that knows shadows. */
  readonly canShadow: boolean
  /** Whether that manifest knows the field `adminRules` of routes. */
  readonly canMarkRules: boolean
  /** Whether every balancer keeps it when an admin confirms a route to a closed service. */
  readonly canConfirmServices: boolean
  readonly targetRule: TargetRule
  /** Instances of the services of routes that are left out for their address, or will be after the upgrade. */
  readonly refusedOffers: readonly Offer[]
}

export type ProxyContext = Context<Config, View>

export function selectView(state: RoleState, config: LocalPaths & Pick<Config, 'tcpPermitted'>): View {
  const { routes, invalid, closed, unserved, unclaimed } = selectRoutes(state, config)
  const targetRule = {
    permitted: config.tcpPermitted,
    networks: adminNetworksIn(state.resources),
    services: selectClosedServices(state.resources),
    behind: pendingUpgrade(state)
  }
  const all = selectOffers(state, targetRule)
  const offers = all.filter(({ refusal }) => refusal === null || hasLegacyManifest(targetRule))
  const refused = all.filter(({ refusal }) => refusal !== null)
  const agents = selectAgents(state)
  return {
    routes,
    invalid,
    closed,
    unserved,
    ...selectPools(state, routes, offers),
    agents,
    scaled: scaledServices(state, offers),
    machinePools: machinePools(state),
    ...selectCertificates(state.resources),
    isCpuWatched: isCpuWatched(state),
    grouped: state.resources
      .filter(({ kind, definition }) => kind === ROUTE.name && 'groups' in definition)
      .map(({ id, version }) => ({ id, version })),
    applications: Object.fromEntries(
      state.resources.flatMap(({ id, kind, tags }) => {
        const { [APPLICATION_TAG]: application, [SERVICE_TAG]: service } = tags
        return kind === ROUTE.name && application !== undefined ? [[id, { application, service }]] : []
      })
    ),
    ownServices: offers.filter(({ node }) => node === state.self.name).map(instanceOf),
    ownGuests: offers.filter(({ node, isGuest }) => node === state.self.name && isGuest).map(({ host }) => host),
    serviceNames: [...new Set(all.map(({ service }) => service))].sort(),
    floating: readRows(ADDRESS_IP, state.resources)
      .map(({ definition }) => definition.ip)
      .sort(),
    unknownNodes: missing(state, SERVICES)
      .filter(({ at, name }) => at === null && agents[name]?.isReachable === true)
      .map(({ name }) => name)
      .sort(),
    balancers: balancersOf(state).map(({ name, reachable }) => ({ name, reachable })),
    shadows: selectShadows(state, offers, ({ host, port, node }) => instanceAt(host, port, node)),
    canShadow: supportsShadows(state),
    canMarkRules: supportsAdminRules(state),
    canConfirmServices: supportsClosedServices(state),
    unclaimed: isClaimant(state) ? unclaimed : [],
    targetRule,
    ...(isRelieved(state) && { isRelieved: true }),
    isBehindNat: state.members.some(({ id, isBehindNat }) => id === state.self.id && isBehindNat),
    separatedOffers: separatedOffers(offers, state.members, balancersOf(state)),
    refusedOffers: refused.filter(({ service }) =>
      routes.some(({ targets: [target] }) => target?.type === 'service' && target.service === service)
    )
  }
}

function selectPools(
  state: RoleState,
  routes: readonly Route[],
  offers: readonly Offer[]
): Pick<View, 'services' | 'draining' | 'offered' | 'reports' | 'servers'> {
  const byService = Map.groupBy(offers, ({ service }) => service)
  const leaving = leavingNodes(state)
  const spares = spareNodes(state)
  const drained = new Set(state.members.filter(({ isDraining }) => isDraining).map(({ name }) => name))
  const routesByPool = Map.groupBy(drained.size === 0 ? [] : routes, targetPool)
  const grouped = new Set(routes.filter(({ groups }) => groups !== undefined).map(targetPool))
  const admitting = new Map(routes.filter(admitsByName).map(route => [targetPool(route), route]))
  const services: Record<string, readonly Instance[]> = {}
  const draining: Record<string, readonly Instance[]> = {}
  const offered: Record<string, readonly Instance[]> = {}
  const reports: Record<string, ServiceReport> = {}
  const servers: Record<string, readonly Server[]> = {}
  for (const { targets } of routes) {
    const proxied = targets.filter(isProxied)
    const [first] = proxied
    const pool = poolNameOf(proxied)
    if (first?.type === 'service') {
      const found = byService.get(first.service)?.filter(({ udp }) => udp === (first.udp === true)) ?? []
      const all = withoutSuccessors(withoutNamesakes(found), admitting.get(pool), state.self.name)
      if (grouped.has(pool)) offered[pool] = all.map(namedInstanceOf)
      const withdrawn = withdrawnOffers(all, routesByPool.get(pool) ?? [], drained, leaving)
      const toInstance = grouped.has(pool) ? namedInstanceOf : instanceOf
      const having = (wanted: Offer['state']): readonly Instance[] =>
        all.filter(offer => offer.state === wanted && !withdrawn.includes(offer)).map(toInstance)
      const hasActive = having('active').length > 0
      const instances = having(hasActive ? 'active' : 'standby')
      const staying = instances.filter(({ node }) => !leaving.has(node))
      const working = staying.filter(({ node }) => !spares.has(node))
      const usual = working.length > 0 ? working : staying
      const used = new Set(firstAdmitted(admitting.get(pool), [working, staying, instances]) ?? usual)
      services[pool] = [...used]
      draining[pool] = [...instances.filter(instance => !used.has(instance)), ...withdrawn.map(toInstance)]
      const isStandby = !hasActive || usual.length > working.length
      const unconfirmed = having('unconfirmed').map(({ id }) => id)
      reports[pool] = { nodes: all.map(({ node }) => node), unconfirmed, isStandby }
    } else if (first?.type === 'socket') services[pool] = [socketAt(first.path, state.self.name)]
    else if (first !== undefined) servers[pool] = proxied.flatMap(serverOf)
  }
  for (const cluster of routes.flatMap(clustersOf)) servers[poolNameOf([cluster])] = serverOf(cluster)
  return { services, draining, offered, reports, servers }
}

/**
 * The instances on drained nodes that lose their traffic. An instance loses it only if its group has another instance
 * in every route. An instance that waits to be admitted by name gets no requests anyway, and stays so that it is
 * tested.
 */
function withdrawnOffers(
  offers: readonly Offer[],
  routes: readonly Route[],
  drained: ReadonlySet<string>,
  leaving: ReadonlySet<string>
): readonly Offer[] {
  if (!offers.some(({ node }) => drained.has(node))) return []
  const usable = offers.filter(({ state }) => state === 'active' || state === 'standby')
  const others = usable.filter(({ node }) => !drained.has(node) && !leaving.has(node)).map(namedInstanceOf)
  const isReplaced = (offer: Offer, route: Route): boolean => {
    const [own] = membersOf(route, [namedInstanceOf(offer)])
    return own === undefined ? !admitsByName(route) : membersOf(route, others).some(({ group }) => group === own.group)
  }
  const grouped = routes.filter(({ groups }) => groups !== undefined)
  return usable.filter(
    offer => drained.has(offer.node) && others.length > 0 && grouped.every(route => isReplaced(offer, route))
  )
}

/**
 * This node may have been cut off, and still run a database that another node has taken over. Its clients must not
 * write to both. So while the old instance runs here, the instances of other nodes are left out.
 */
function withoutSuccessors(offers: readonly Offer[], route: Route | undefined, self: string): readonly Offer[] {
  const own = offers.filter(({ node }) => node === self)
  const isSuperseded = (offer: Offer): boolean =>
    route !== undefined &&
    offer.tags.includes(SOLE_WRITER_TAG) &&
    membersOf(route, [namedInstanceOf(offer)]).length === 0
  return own.some(isSuperseded) ? own : offers
}

/**
 * The first choice that has an admitted instance. So an instance on a leaving machine serves until its successor is
 * admitted.
 */
const firstAdmitted = (
  route: Route | undefined,
  choices: ReadonlyArray<readonly Instance[]>
): readonly Instance[] | undefined => route && choices.find(instances => membersOf(route, instances).length > 0)

/**
 * The agents whose instances may be kept while they are away. A drained node is expected to go with its applications.
 * A node that is shut out must not see requests any more.
 */
function selectAgents(state: RoleState): View['agents'] {
  const { members, feeds, self } = state
  const leaving = leavingNodes(state)
  const boots = new Map(feeds.filter(({ topic }) => topic === SERVICES).map(({ origin, boot }) => [origin, boot]))
  return Object.fromEntries(
    members.flatMap(({ id, name, reachable, isDraining, isShutOut, publishes, addresses }) => {
      const isReachable = reachable || id === self.id
      const isGone =
        leaving.has(name) || (isDraining === true && !isReachable) || publishes?.includes(SERVICES) === false
      if (isGone || isShutOut === true) return []
      return [[name, { isReachable, boot: boots.get(id) ?? 0, addresses: addressesOf({ addresses }) }]]
    })
  )
}

const serverOf = (target: ProxiedTarget): readonly Server[] =>
  'host' in target ? [{ host: target.host, port: target.port, ...(target.isExempt && { isExempt: true }) }] : []

const instanceOf = ({ host, port, node, udp, nat }: Offer): Instance => ({
  ...instanceAt(host, port, node),
  ...(udp && { udp }),
  ...(nat && { nat })
})
const namedInstanceOf = (offer: Offer): Instance => ({
  ...instanceOf(offer),
  name: offer.name,
  tags: offer.tags,
  ...(offer.round && { round: offer.round })
})

/** The nodes that run the role. */
const balancersOf = ({ members }: RoleState): RoleState['members'] =>
  publishersOf(ROUTES, members).sort((one, other) => (one.id < other.id ? -1 : 1))

const isRelieved = (state: RoleState): boolean =>
  state.members.some(({ id, isDraining }) => id === state.self.id && isDraining) &&
  balancersOf(state).some(({ reachable, isDraining, isBehindNat }) => reachable && !isDraining && !isBehindNat)

/** One node claims keys: the first that can be reached and runs the role. */
const isClaimant = (state: RoleState): boolean =>
  !state.degraded && balancersOf(state).find(({ reachable }) => reachable)?.id === state.self.id

/** A cache of parsed routes by their row. Parsing thousands of routes would take longer than the rest of the view. */
const read = new WeakMap<Row, Route | string>()
function readRow(row: Row): Route | string {
  const route = read.get(row) ?? readRoute(row)
  read.set(row, route)
  return route
}

interface SelectedRoutes extends Pick<View, 'routes' | 'invalid' | 'closed' | 'unserved' | 'unclaimed'> {}

/** Of several routes for the same requests, the one that holds their unique key is used. */
function selectRoutes({ resources }: Pick<RoleState, 'resources'>, config: LocalPaths): SelectedRoutes {
  const invalid: InvalidRoute[] = []
  const unserved: Route[] = []
  const unclaimed: string[] = []
  const routes = new Map<string, Route>()
  const closed = new Map<string, Route>()
  const rows = resources
    .filter(({ kind }) => kind === ROUTE.name)
    .sort((one, other) => (one.name < other.name ? -1 : 1))
  const { holders = [], others = [] } = Object.groupBy(rows, row => (holdsKey(row) ? 'holders' : 'others'))
  for (const row of [...holders, ...others]) {
    const shown = { id: row.id, name: row.name, ...definitionText(row.definition) }
    const route = readRow(row)
    const problem = typeof route === 'string' ? route : pathProblem(route, config)
    if (typeof route === 'string' || problem !== null) {
      invalid.push({ ...shown, reason: problem ?? '' })
      if (typeof route !== 'string') unserved.push(route)
      for (const one of placeholderForInvalid(row.id, row.name, row.definition)) closed.set(matchText(one), one)
      continue
    }
    const match = matchText(route)
    const other = routes.get(match)
    if (other !== undefined) {
      invalid.push({ ...shown, reason: `route ${other.name} has ${match} already` })
      unserved.push(route)
    } else {
      routes.set(match, route)
      if (!holdsKey(row)) unclaimed.push(row.id)
    }
  }
  const sorted = [...routes].sort(([one], [other]) => (one < other ? -1 : 1))
  for (const match of routes.keys()) closed.delete(match)
  return {
    routes: inheritGroups(sorted.map(([, route]) => route)),
    invalid,
    closed: [...closed.values()],
    unserved,
    unclaimed
  }
}

type Row = RoleState['resources'][number]

function holdsKey(row: Row): boolean {
  const route = readRow(row)
  return typeof route !== 'string' && row.keys.includes(uniqueKeyOf(route))
}
