/** The ports, names and routes that new settings of the role take away. Pure. */
import { isDeepStrictEqual } from 'node:util'
import { isStream } from '@hivemind/contracts'
import { type Config, httpsPortOf, portOf } from '../config.ts'
import { pathProblem, permissionProblem } from '../routes/permissions.ts'
import type { Route } from '../routes/route.ts'
import type { View } from '../view.ts'
import { ownPortProblem } from './port-conflicts.ts'

const refusalOf = (route: Route, config: Config): string | null =>
  pathProblem(route, config) ?? permissionProblem(route, config) ?? ownPortProblem(route, config)

export function* lostBySettings(
  before: Config,
  after: Config,
  { routes, certificates }: Pick<View, 'routes' | 'certificates'>
): Generator<string> {
  const ports = [
    ['HTTP', portOf(before), portOf(after)],
    ['gRPC', before.grpcPort, after.grpcPort],
    ['HTTPS', certificates.length === 0 ? undefined : httpsPortOf(before), httpsPortOf(after)]
  ] as const
  for (const [protocol, old, next] of ports)
    if (old !== undefined && old !== next) yield `stops ${protocol} on port ${old} of nginx`
  if (before.service !== after.service) yield `removes the service name ${before.service} from DNS`
  if (before.proxyProtocol !== after.proxyProtocol)
    yield `stops nginx from serving clients ${after.proxyProtocol ? 'without' : 'with'} the PROXY protocol`
  if (!isDeepStrictEqual(before.address, after.address) && routes.some(isStream))
    yield 'moves the TCP and UDP routes to the new address, and stops each one whose port is taken there'
  for (const permit of before.tcpPermitted)
    if (permit.includes('/') && !after.tcpPermitted.includes(permit))
      yield `stops the routes that need the permit ${permit}`
  for (const route of routes) {
    const refusal = refusalOf(route, after)
    if (refusal !== null && refusalOf(route, before) === null) yield `stops the route ${route.name}: ${refusal}`
  }
}
