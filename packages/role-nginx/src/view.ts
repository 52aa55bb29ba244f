/** Selects routes and the instances that they send requests to from the state of the cluster. Pure. */
import { isLeaving, MACHINE, POOL, pickFields, publishersOf, ROUTE, ROUTES, readRows } from '@hivemind/contracts'
import {
  type Context,
  instancesByService,
  ipFamily,
  missing,
  type RoleState,
  SERVICES,
  type ServiceInstance
} from '@hivemind/role'
import type { Config } from './config.ts'
import { type LocalPaths, pathProblem } from './routes/local-paths.ts'
import { KEY_PREFIX, keyOf, matchText } from './routes/match.ts'
import { definitionText, type Route, readRoute } from './routes/route.ts'
import { hostText, isProxied, type ProxiedTarget, poolOf } from './routes/target.ts'
import { type Certificates, selectCertificates } from './tls/certificates.ts'

const MACHINE_STATE = pickFields(MACHINE, 'state')
const POOL_SERVICE = pickFields(POOL, 'service')

/** An instance as the balancer uses it. */
export interface Instance {
  /** Address and port: one process has one id, whatever pools it is in. */
  readonly id: string
  /** As nginx takes it: an IPv6 address in brackets. */
  readonly address: string
  readonly port: number
  /** Its node, or the name of a server outside the cluster. */
  readonly node: string
}
/** Instances by the name of their pool. */
export type Pools = Readonly<Record<string, readonly Instance[]>>

/** A server outside the cluster, whose address may have to be looked up. */
export interface Server { readonly host: string, readonly port: number }

/** A route that cannot be used. */
export interface InvalidRoute {
  readonly id: string
  readonly name: string
  readonly match: string
  readonly to: string
  readonly reason: string
}

export interface View extends Certificates {
  /** By host and path. */
  readonly routes: readonly Route[]
  readonly invalid: readonly InvalidRoute[]
  /** Instances of services, and unix sockets. */
  readonly services: Pools
  /** Instances on machines that are being drained: they only finish their requests. */
  readonly draining: Pools
  /** Services that the role `fleet` scales. */
  readonly scaled: readonly string[]
  /** Servers outside the cluster, by the name of their pool. */
  readonly servers: Readonly<Record<string, readonly Server[]>>
  /** Nodes whose services are not known yet, such as after a restart. */
  readonly unknownNodes: readonly string[]
  /** Names of the nodes that run the role. */
  readonly balancers: ReadonlyArray<{ readonly name: string, readonly reachable: boolean }>
  /** Routes without the unique key of their host and path, if this node is the one that claims it. */
  readonly unclaimed: readonly string[]
}

export type ProxyContext = Context<Config, View>

export function selectView (state: RoleState, config: LocalPaths): View {
  const { routes, invalid, unclaimed } = selectRoutes(state, config)
  const running = instancesByService(state)
  const leaving = leavingNodes(state)
  const services: Record<string, readonly Instance[]> = {}
  const draining: Record<string, readonly Instance[]> = {}
  const servers: Record<string, readonly Server[]> = {}
  for (const { targets } of routes) {
    const proxied = targets.filter(isProxied)
    const [first] = proxied
    if (first?.type === 'service') {
      const instances = running.get(first.service)?.filter(usesTcp).map(instanceOf) ?? []
      services[poolOf(proxied)] = instances.filter(({ node }) => !leaving.has(node))
      draining[poolOf(proxied)] = instances.filter(({ node }) => leaving.has(node))
    } else if (first?.type === 'socket') services[poolOf(proxied)] = [socketAt(first.path, state.self.name)]
    else if (first !== undefined) servers[poolOf(proxied)] = proxied.flatMap(serverOf)
  }
  return {
    routes, invalid, services, servers, draining, scaled: scaledServices(state),
    ...selectCertificates(state.resources),
    unknownNodes: missing(state, SERVICES).filter(({ at }) => at === null).map(({ name }) => name).sort(),
    balancers: balancersOf(state).map(({ name, reachable }) => ({ name, reachable })),
    unclaimed: isClaimant(state) ? unclaimed : []
  }
}

/** Nodes that get no new requests, because their machines are being drained or deleted. */
const leavingNodes = ({ resources }: RoleState): ReadonlySet<string> => new Set(
  readRows(MACHINE_STATE, resources).filter(({ definition }) => isLeaving(definition)).map(({ row }) => row.name)
)

const scaledServices = ({ resources }: RoleState): readonly string[] =>
  [...new Set(readRows(POOL_SERVICE, resources).map(({ definition }) => definition.service))]
    .filter(service => service !== '').sort()

/** The instances that a route sends requests to. */
export function instancesOf ({ targets }: Pick<Route, 'targets'>, pools: Pools): readonly Instance[] {
  const proxied = targets.filter(isProxied)
  return proxied.length === 0 ? [] : pools[poolOf(proxied)] ?? []
}

const usesTcp = ({ protocol }: ServiceInstance): boolean => protocol === 'tcp'
const serverOf = (target: ProxiedTarget): readonly Server[] =>
  'host' in target ? [{ host: target.host, port: target.port }] : []

export function instanceAt (host: string, port: number, node: string): Instance {
  const address = hostText(host)
  return { id: `${address}:${port}`, address, port, node }
}

export const socketAt = (path: string, node: string): Instance =>
  ({ id: `unix:${path}`, address: `unix:${path}`, port: 0, node })

const instanceOf = ({ addresses, port, node }: ServiceInstance): Instance =>
  instanceAt(addresses.find(one => ipFamily(one) === 4) ?? addresses[0] ?? '', port, node)

/** The nodes that run the role. */
const balancersOf = ({ members }: RoleState): RoleState['members'] =>
  publishersOf(ROUTES, members).sort((one, other) => one.id < other.id ? -1 : 1)

/** One node claims keys: the first that can be reached and runs the role. */
const isClaimant = (state: RoleState): boolean =>
  !state.degraded && balancersOf(state).find(({ reachable }) => reachable)?.id === state.self.id

/** What was read from rows that have not changed since, because reading thousands takes longer than all the rest. */
const read = new WeakMap<Row, Route | string>()
function readRow (row: Row): Route | string {
  const route = read.get(row) ?? readRoute(row)
  read.set(row, route)
  return route
}

interface SelectedRoutes extends Pick<View, 'routes' | 'invalid' | 'unclaimed'> {}

/** Of several routes for the same requests, the one that holds their unique key is used. */
function selectRoutes ({ resources }: Pick<RoleState, 'resources'>, config: LocalPaths): SelectedRoutes {
  const invalid: InvalidRoute[] = []
  const unclaimed: string[] = []
  const routes = new Map<string, Route>()
  for (const row of resources.filter(({ kind }) => kind === ROUTE.name).sort(byKeyAndName)) {
    const shown = { id: row.id, name: row.name, ...definitionText(row.definition) }
    const route = readRow(row)
    const problem = typeof route === 'string' ? route : pathProblem(route, config)
    if (typeof route === 'string' || problem !== null) {
      invalid.push({ ...shown, reason: problem ?? '' })
      continue
    }
    const match = matchText(route)
    const other = routes.get(match)
    if (other !== undefined) invalid.push({ ...shown, reason: `route ${other.name} has ${match} already` })
    else {
      routes.set(match, route)
      if (!row.keys.includes(keyOf(route))) unclaimed.push(row.id)
    }
  }
  const sorted = [...routes].sort(([one], [other]) => one < other ? -1 : 1)
  return { routes: sorted.map(([, route]) => route), invalid, unclaimed }
}

type Row = RoleState['resources'][number]

function byKeyAndName (one: Row, other: Row): number {
  const hasKey = ({ keys }: Row): number => keys.some(key => key.startsWith(KEY_PREFIX)) ? 0 : 1
  return hasKey(one) - hasKey(other) || (one.name < other.name ? -1 : 1)
}
