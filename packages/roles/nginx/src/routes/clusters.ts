/**
 * Parses and validates the option `--clusters`: the other clusters that take the requests of a route during an overload
 * or an outage. Pure.
 */
import { createHash } from 'node:crypto'
import { containsRange, PRIVATE_NETWORKS, parseRange } from '@hivemind/contracts'
import { ipFamily } from '@hivemind/role'
import type { Route } from './route.ts'
import { parseTargetOf, type ServerTarget } from './target.ts'

/** The header that authenticates a request from another cluster (`clusters/marks.ts`). */
export const CLUSTER_HEADER = 'X-Hivemind-Cluster'

/** It signs that header. The role may read secrets that begin with its name. */
export const CLUSTERS_SECRET = 'nginx.clusters'

/** With this value in place of addresses, the route takes requests of other clusters, and sends none. */
const RECEIVE_ONLY = 'receive-only'

/** The balancers of another cluster. */
export interface Cluster extends ServerTarget {
  readonly url: string
  /** Its name in the configuration of nginx. */
  readonly id: string
}

/** VPNs such as Tailscale use the shared addresses of RFC 6598. */
const PRIVATE = [...PRIVATE_NETWORKS, '100.64.0.0/10'].map(parseRange)

export const isPrivate = (address: string): boolean => PRIVATE.some(range => containsRange(range, parseRange(address)))

export const shortHash = (text: string): string => createHash('sha256').update(text).digest('hex').slice(0, 12)

/** @throws {SyntaxError} */
function parseCluster(url: string, route: Clusters): Cluster {
  const fail = (expected: string): never => {
    throw new SyntaxError(`clusters "${url.slice(0, 80)}": ${expected}`)
  }
  const target = /^https?:\/\/[^/?#@\\]+\/?$/.test(url) && URL.canParse(url) ? parseTargetOf(url, route) : null
  if (target?.type !== 'server') return fail(`expected https://HOST, http://ADDRESS:PORT, or only ${RECEIVE_ONLY}`)
  const { secure, host, port } = target
  if (ipFamily(host) !== 0 && secure) fail('expected a name for which the other cluster has a certificate')
  if (ipFamily(host) !== 0 && !isPrivate(host)) fail('this address is not private; expected https://HOST')
  return { ...target, base: null, url, id: shortHash(`${secure} ${host} ${port}`) }
}

type Clusters = Pick<Route, 'clusters' | 'adminTargets' | 'inheritedTargets'>

/** The other clusters of a route, without duplicates. @throws {SyntaxError} */
export function clustersOf(route: Clusters): readonly Cluster[] {
  const { clusters = [] } = route
  if (clusters.length === 0 || clusters.join() === RECEIVE_ONLY) return []
  return [...new Map(clusters.map(url => parseCluster(url, route)).map(one => [one.id, one])).values()]
}

/** Whether the route takes requests of other clusters now. It sends some if it also has `clustersOf`. */
export const takesClusterRequests = ({ clusters = [], maintenance }: Clusters & Pick<Route, 'maintenance'>): boolean =>
  clusters.length > 0 && maintenance === ''

/** Why a route cannot have other clusters; null when it can. @throws {SyntaxError} for an invalid address */
export function clustersProblem(route: Route): string | null {
  const { clusters = [], targets, protocol, directives } = route
  if (clusters.length === 0) return null
  clustersOf(route)
  if (!targets.every(({ type }) => type === 'service' || type === 'server' || type === 'socket'))
    return 'clusters: expected a route to a service, to servers or to a socket'
  if (protocol === 'grpc') return 'clusters: gRPC calls cannot be sent to another cluster'
  const [other] = directives.find(([name]) => name === 'satisfy' || name === 'return') ?? []
  return other === undefined ? null : `clusters: the "${other}" directive would skip their checks; remove the directive`
}
