/**
 * The lines of `nginx.conf` for routes that exchange requests with other clusters. A request that is sent to another
 * cluster goes "away" (`lua/clusters.lua`), and a request from another cluster is a "visitor" (`lua/visitors.lua`).
 * Pure.
 */

import { CLUSTER_HEADER, type Cluster, clustersOf, shortHash, takesClusterRequests } from '../routes/clusters.ts'
import { buffersBodies, type Line } from '../routes/directive.ts'
import { secureConnection } from '../routes/encryption.ts'
import { errorHeaders, errorLocation, headerLines } from '../routes/headers.ts'
import type { Route } from '../routes/route.ts'
import { isProxied } from '../routes/target.ts'
import { REQUEST_HEADERS } from './forwarding.ts'
import { replacesPath } from './prefix-lines.ts'

const hereName = ({ name }: Route): string => `@hive_here_${shortHash(name)}`
const awayName = ({ name }: Route, { id }: Cluster): string => `@hive_away_${shortHash(name)}_${id}`

const isOneOf = (line: Line, names: RegExp): boolean => typeof line !== 'string' && names.test(line[0])

/** The part of a route's plan that is about clusters. Sticky and streaming clients are sent away only in an outage. */
export function clustersPlan(route: Route): object {
  const { sticky, streaming, cache } = route
  return {
    here: hereName(route),
    to: Object.fromEntries(clustersOf(route).map(one => [one.id, awayName(route, one)])),
    ...((sticky !== 'none' || streaming) && { stays: true }),
    ...(!buffersBodies(route) && { unbuffered: true }),
    ...(cache !== '' && { cached: true })
  }
}

/** Connections are reused within an upstream, so each cluster has its own. */
export const clusterUpstreams = (routes: readonly Route[]): string =>
  [...new Set(routes.flatMap(clustersOf).map(({ id }) => id))]
    .map(
      id => `  upstream hive_cluster_${id} {
    server 0.0.0.1;
    balancer_by_lua_block { require('clusters').balance() }
    keepalive 256;
    keepalive_timeout 10s;
  }
`
    )
    .join('')

/**
 * Lines that check the mark of a visitor. They must come before the server's redirect to HTTPS.
 *
 * @param routes - those of its host
 */
export const visitorLines = (routes: readonly Route[]): string =>
  !routes.some(takesClusterRequests)
    ? ''
    : `    set_by_lua_block $hive_visit { return require('visitors').check() }
    location @hive_visitor { access_log off; content_by_lua_block { require('visitors').answer() } }
`

/** The Lua call that may try a failed request elsewhere before the error page is sent; empty without other clusters. */
export const recoveryCall = (routes: readonly Route[]): string =>
  routes.some(takesClusterRequests) ? "require('clusters').recover() " : ''

/** The first Lua call for a request; empty without other clusters. It sets `client`, which the rate limit uses. */
export const visitorCheck = (route: Route): string =>
  takesClusterRequests(route) ? "local client = require('visitors').admit()" : ''

/** The call that may send a request to another cluster, in Lua; empty for none. */
export const clusterChoice = (route: Route): string =>
  takesClusterRequests(route) ? "require('clusters').choose()" : ''

/**
 * Lines that refuse visitors at a route which takes none. `lua/proxy.lua` refuses them on the way to an instance, but
 * files and cached answers need no instance. Without these lines, the clients of the other cluster could read what is
 * open only to the address of its balancer.
 */
export function refusalLines(route: Route): readonly Line[] {
  const { clusters = [], allow = [], directives, targets, cache } = route
  const hasNetworks = allow.length > 0 || directives.some(line => isOneOf(line, /^(allow|deny)$/))
  const hasContent = cache !== '' || targets.some(({ type }) => type === 'files')
  const isNeeded = clusters.length > 0 || hasContent || (hasNetworks && !targets.every(isProxied))
  return isNeeded && !takesClusterRequests(route) ? ['if ($http_x_hivemind_cluster) { return 421; }'] : []
}

/**
 * Lines that take the client's address from the mark. Every sender is trusted, since `visitorCheck` refuses a forged
 * mark.
 */
export const exchangeLines = (route: Route): readonly Line[] =>
  !takesClusterRequests(route)
    ? []
    : [
        ['set_real_ip_from', '0.0.0.0/0'],
        ['set_real_ip_from', '::/0'],
        ['real_ip_header', CLUSTER_HEADER],
        ['real_ip_recursive', 'off'],
        ['proxy_pass_header', 'X-Accel-Buffering'],
        // A custom error page could itself fail again and again, so it gets no recursion.
        ...(route.directives.some(line => isOneOf(line, /^error_page$/))
          ? []
          : [['recursive_error_pages', 'on'] as const])
      ]

/** These directives also apply on the way to another cluster. All others are left to the route in that cluster. */
const CARRIED = /^(client_\w+|proxy_(read|send)_timeout|proxy_(request_)?buffering|send_timeout)$/

/**
 * The named locations of a route, by their names.
 *
 * @param own - the lines with which it sends requests to its instances
 */
export function namedLocations(route: Route, own: readonly Line[]): ReadonlyArray<readonly [string, readonly Line[]]> {
  const clusters = takesClusterRequests(route) ? clustersOf(route) : []
  const carried = own.filter(line => isOneOf(line, CARRIED))
  return clusters.length === 0
    ? []
    : [
        // The path of a request that comes back has been replaced already.
        [hereName(route), own.filter(line => !replacesPath(line))],
        ...clusters.map(cluster => [awayName(route, cluster), [...carried, ...awayLines(route, cluster)]] as const)
      ]
}

const awayLines = (route: Route, { id, secure, host }: Cluster): readonly Line[] => [
  ...REQUEST_HEADERS,
  ['proxy_set_header', CLUSTER_HEADER, '$hive_mark'],
  // Lua has set the variable already, but nginx needs a `set` that declares it.
  ['set', '$hive_mark', '$hive_mark'],
  ['proxy_hide_header', 'X-Request-Id'],
  ['add_header', 'X-Request-Id', '$hive_id', 'always'],
  ...headerLines({ ...route, requestHeaders: [] }),
  ['proxy_next_upstream', 'error'],
  ['proxy_intercept_errors', 'on'],
  ['recursive_error_pages', 'on'],
  ['error_page', '421', '502', '504', errorLocation(errorHeaders(route))],
  "log_by_lua_block { require('clusters').log() require('proxy').log() }",
  ...(secure ? secureConnection({ name: host }) : []),
  ['proxy_pass', `${secure ? 'https' : 'http'}://hive_cluster_${id}$request_uri`]
]
