/** Routes for plain TCP and UDP. They have `tcp:PORT` or `udp:PORT` as their host. Pure. */
import { isDeepStrictEqual } from 'node:util'
import { isStream, isUdp, ROUTE } from '@hivemind/contracts'
import type { Route } from '../routes/route.ts'
import type { Target } from '../routes/target.ts'

const DEFAULTS: Readonly<Record<string, unknown>> = ROUTE.schema.parse({ host: '*', to: [''] })
/** The other fields are for HTTP, also those of later releases. */
const FOR_TCP = [
  'id',
  'name',
  'host',
  'to',
  'targets',
  'sticky',
  'timeoutSeconds',
  'allow',
  'groups',
  'adminTargets',
  'inheritedTargets'
]

const isTcpServer = (target: Target): boolean => target.type === 'server' && target.tcp === true
const isService = (target: Target): boolean => target.type === 'service' && target.base === null

/** Why targets or options do not fit to what the route matches; null when they do. */
export function tcpProblem (route: Route): string | null {
  if (!isStream(route)) return route.targets.some(isTcpServer) ? 'a target tcp:// needs a route such as tcp:5432' : null
  if (isUdp(route) && !route.targets.every(isService)) return 'a UDP route needs the target service:NAME without a path'
  if (!route.targets.every(target => isTcpServer(target) || isService(target)))
    return 'a TCP route needs the target service:NAME without a path, or tcp://HOST:PORT'
  if (route.sticky === 'cookie') return 'sticky: this route sees no cookies; use "address"'
  const [field] = Object.entries(route)
    .find(([name, value]) => !FOR_TCP.includes(name) && !isDeepStrictEqual(value, DEFAULTS[name])) ?? []
  return field === undefined ? null
    : `${field}: this is for HTTP, and this route only passes bytes; it takes --allow, --sticky, --weights and --response-timeout`
}
