/** How clients reach a service: its published ports, and its routes, their settings and its pool under `x-hivemind`. */
import {
  type ApplicationSettings,
  checkedSettings,
  containsRange,
  PRIVATE_NETWORKS,
  parseMatch,
  parseRange,
  parseTestRequest,
  redirectUrl,
  type ServiceDraft,
  serviceDraft
} from '@hivemind/contracts'
import { type Port, pairPorts, parsePorts } from '../syntax/short-forms.ts'
import { checkProxyLabels } from './proxy-labels.ts'
import type { Value } from './value.ts'

const HTTP_PORT = 80
const HTTPS_PORT = 443
const FIRST_UNPRIVILEGED_PORT = 1_024

type Exposure = Pick<ServiceDraft, 'ports' | 'routes' | 'pool'>
interface Listed extends Port {
  readonly item: Value
}
type Published = Listed & { readonly published: number }

/** Reads `auth`, and returns the name of its secret. */
type UsersReader = (auth: Value) => string | undefined

export function compileExposure(service: Value, hasHostNetwork: boolean, usersOf: UsersReader): Exposure {
  const own = service.get('x-hivemind')
  const route = own.get('route')
  const port = own.get('port')
  const test = own.get('test')
  const isPublic = own.get('public').flag()
  const listed = service
    .get('ports')
    .items()
    .flatMap(item => portsOf(item).map(one => ({ ...one, item })))
  const exposed = service
    .get('expose')
    .items()
    .flatMap(item => item.parsed(exposedPorts) ?? [])
  const candidates = new Set([...listed, ...exposed].flatMap(one => (one.protocol === 'tcp' ? [one.target] : [])))
  const settings = routeSettingsOf(own)
  const auth = usersOf(own.get('auth'))
  const defaults = { port, test, isPublic, auth, settings, candidates }
  const items = route.oneOrMore()
  const served = items.filter(item => !redirects(item)).flatMap(item => routesOf(item, defaults, usersOf))
  const routes = [...served, ...items.filter(redirects).flatMap(item => redirectOf(item, served[0], defaults))]
  checkProxyLabels(service, items)
  if (!route.isGiven && service.get('expose').isGiven)
    service.get('expose').ignore('not needed: services can reach each other on all ports')
  if (hasHostNetwork && listed.length > 0)
    service.get('ports').note('not used: the service listens directly on its node')
  const ports: Exposure['ports'] = []
  for (const { item, address, published, target, protocol } of publishable(hasHostNetwork ? [] : listed)) {
    const isHttp = published === HTTP_PORT && protocol === 'tcp'
    const isDecided = isPublic !== undefined || (isHttp && (route.isGiven || settings.allow !== undefined))
    checkAddress(item, address, isDecided)
    if (protocol === 'udp') ports.push({ published, target, protocol, public: isPublic ?? false })
    else if (published !== HTTP_PORT) ports.push({ published, target, public: isPublic ?? false })
    else if (route.isGiven) item.note('not published: port 80 of the balancers serves the route of this service')
    else {
      item.note(
        'port 80 of the balancers serves HTTP, so this becomes the default route for hosts that have no other route'
      )
      const others = { host: '*', path: '/', port: target, test: testOf(test), public: isPublic ?? false }
      routes.push(...checkedRoute(item, { ...others, ...(auth !== undefined && { auth }) }, settings))
    }
  }
  if (!route.isGiven && port.isGiven) port.reject('expected a "route" beside it')
  for (const value of [test, own.get('auth'), ...SETTING_KEYS.map(key => own.get(key))])
    if (!route.isGiven && routes.length === 0 && value.isGiven) value.reject('expected a "route" beside it')
  if (settings.allow !== undefined && ports.length > 0) own.get('allow').note('this restricts only routes, not "ports"')
  if (auth && ports.length > 0) own.get('auth').note('this protects only routes, not "ports"')
  if (isPublic !== undefined && routes.length + ports.length === 0) own.get('public').note('nothing is published')
  return { ports, routes, ...poolOf(own.get('pool'), routes) }
}

/** A range under `expose` is skipped. It publishes nothing, so it may be longer than `parsePorts` allows. */
const exposedPorts = (text: string): readonly Port[] => (/^\d+-\d+(\/\w+)?$/.test(text) ? [] : parsePorts(text))

function portsOf(item: Value): readonly Port[] {
  if (item.kind !== 'mapping') return item.parsed(parsePorts) ?? []
  const text = (key: string): string => item.get(key).text() ?? ''
  const address = text('host_ip')
  const published = text('published')
  const target = text('target')
  const protocol = text('protocol') || 'tcp'
  return item.attempt(() => pairPorts({ address, published, target, protocol })) ?? []
}

/** The ports on which the balancers should listen, each once. */
function publishable(listed: readonly Listed[]): readonly Published[] {
  const chosen = new Map<string, Published>()
  for (const port of listed) {
    const { item, address, published, target, protocol } = port
    if (published === undefined) item.note(`not published, since it has no host port; write ${target}:${target}`)
    // A user who binds a port to loopback may have left the service without a password.
    else if (/^(127\.|::1$)/.test(address)) item.note('not published, since it is meant for local access only')
    else if (protocol === 'sctp') item.reject('balancers publish only TCP and UDP; services can still reach each other')
    else {
      if (published === HTTPS_PORT && protocol === 'tcp')
        item.note('apply refuses this while the balancers use port 443 themselves; define a route under x-hivemind')
      else if (published < FIRST_UNPRIVILEGED_PORT && (published !== HTTP_PORT || protocol === 'udp'))
        item.note(`an admin must permit a port below ${FIRST_UNPRIVILEGED_PORT}, in "tcpPermitted" of the nginx role`)
      chosen.set(`${published}:${target}/${protocol}`, { ...port, published })
    }
  }
  return [...chosen.values()]
}

/** With the shared address space of RFC 6598, which Tailscale and other VPNs use. */
const RESTRICTING_RANGES = [...PRIVATE_NETWORKS, '100.64.0.0/10'].map(parseRange)

/**
 * Under Docker, a private address limits a port to the clients of one network, such as a VPN. The balancers would
 * admit all private networks.
 *
 * @param isDecided - whether the file says who gets in
 */
function checkAddress(item: Value, address: string, isDecided: boolean): void {
  if (['', '0.0.0.0', '::'].includes(address)) return
  const range = parseRange(address)
  if (isDecided || !RESTRICTING_RANGES.some(outer => containsRange(outer, range)))
    item.note('the address is not used: balancers listen on their own addresses')
  else
    item.reject(
      `balancers cannot listen only on ${address}, so all private networks would reach this port; to limit the ` +
        'clients, use a "route" with "allow" instead, or to accept this, remove the address'
    )
}

const testOf = (value: Value): string => (value.parsed(parseTestRequest) === undefined ? '' : (value.text() ?? ''))

interface RouteDefaults {
  readonly port: Value
  readonly test: Value
  readonly isPublic: boolean | undefined
  readonly auth: string | undefined
  readonly settings: ApplicationSettings
  /** The ports that the service is known to listen on. */
  readonly candidates: ReadonlySet<number>
}

/** Read one route: either a host with a path, or a mapping that has that under `route`, with its own settings. */
function routesOf(item: Value, defaults: RouteDefaults, usersOf: UsersReader): Exposure['routes'] {
  const isLong = item.kind === 'mapping'
  const setting = (key: 'port' | 'test'): Value => (isLong && item.get(key).isGiven ? item.get(key) : defaults[key])
  const name = isLong ? item.get('route') : item
  const match = name.isGiven ? name.parsed(parseMatch) : item.reject('expected a host name under "route"')
  const [only, second] = defaults.candidates
  const port =
    setting('port').isGiven || (only !== undefined && second === undefined)
      ? (setting('port').number() ?? only)
      : item.reject('expected a "port" as well, since "ports" and "expose" do not list exactly one port')
  const isPublic = (isLong ? item.get('public').flag() : undefined) ?? defaults.isPublic
  const auth = (isLong ? usersOf(item.get('auth')) : undefined) ?? defaults.auth
  const route = { ...match, port, test: testOf(setting('test')), public: isPublic, ...(auth !== undefined && { auth }) }
  const settings = { ...defaults.settings, ...(isLong && routeSettingsOf(item)) }
  return match === undefined || port === undefined ? [] : checkedRoute(item, route, settings)
}

const redirects = (item: Value): boolean => item.kind === 'mapping' && item.get('redirect').isGiven

/** A redirect reaches no replica, so of the settings of its service only `https` applies to it. */
function redirectOf(item: Value, served: { port: number } | undefined, defaults: RouteDefaults): Exposure['routes'] {
  const name = item.get('route')
  const target = item.get('redirect')
  const match = name.isGiven ? name.parsed(parseMatch) : item.reject('expected a host name under "route"')
  const redirect = target.checked(redirectUrl, target.text())
  for (const key of ['port', 'test', 'public', 'auth', ...SETTING_KEYS])
    if (key !== 'https' && item.get(key).isGiven)
      item.get(key).reject('a redirect accepts no setting other than "https"')
  if (served === undefined) item.reject('expected another route in this list that points to the service')
  if (match === undefined || redirect === undefined || served === undefined) return []
  const { https } = { ...defaults.settings, ...routeSettingsOf(item) }
  return checkedRoute(item, { ...match, port: served.port, redirect }, { ...(https && { https }) })
}

/** A route without settings lacks the field, so that it equals what earlier releases have stored. */
const checkedRoute = (item: Value, route: object, settings: ApplicationSettings): Exposure['routes'] =>
  item.checked(serviceDraft.shape.routes, [Object.keys(settings).length === 0 ? route : { ...route, settings }]) ?? []

function poolOf(value: Value, routes: Exposure['routes']): Pick<Exposure, 'pool'> {
  const pool = value.checked(serviceDraft.shape.pool, value.text())
  if (pool === undefined) return {}
  if (!routes.some(({ test }) => test !== '')) value.reject('a pool needs a "route" with a "test" for its machines')
  return { pool }
}

type RouteSetting = readonly [field: keyof ApplicationSettings, read: (value: Value) => unknown]

const asText = (value: Value): unknown => value.text()

/** For each key, its field and its reader. The keys are named after the options of `hivemind route add`. */
const ROUTE_SETTINGS: Readonly<Record<string, RouteSetting>> = {
  response_timeout: ['timeoutSeconds', value => value.seconds()],
  max_body: ['bodyMiB', value => value.mebibytes()],
  allow: ['allow', value => value.oneOrMore().flatMap(item => item.text() ?? [])],
  cache: ['cache', asText],
  rate: ['rate', asText],
  rate_by: ['rateBy', asText],
  burst: ['burst', value => value.number()],
  sticky: ['sticky', value => value.choice({ none: 'none', cookie: 'cookie', address: 'address' })],
  streaming: ['streaming', value => value.flag()],
  compress: ['compress', value => value.flag()],
  protocol: ['protocol', value => value.choice({ http: 'http', grpc: 'grpc' })],
  https: ['https', value => value.choice({ redirect: 'redirect', on: 'on', off: 'off' })]
}

const SETTING_KEYS: readonly string[] = Object.keys(ROUTE_SETTINGS)

/** The route settings under `x-hivemind`. Each is checked by itself, so that an error has the line of its key. */
function routeSettingsOf(mapping: Value): ApplicationSettings {
  return Object.fromEntries(
    Object.entries(ROUTE_SETTINGS).flatMap(([key, [field, read]]) => {
      const value = mapping.get(key)
      const setting = value.isGiven ? read(value) : undefined
      return setting === undefined ? [] : Object.entries(value.checked(checkedSettings, { [field]: setting }) ?? {})
    })
  )
}
