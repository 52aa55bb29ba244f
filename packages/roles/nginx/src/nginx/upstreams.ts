/** How nginx connects to instances, and what its balancer (`lua/proxy.lua`) knows about a route. Pure. */

import { createHash } from 'node:crypto'
import { takesClusterRequests } from '../routes/clusters.ts'
import { type Directive, isBufferSize } from '../routes/directive.ts'
import { encryptionOf } from '../routes/encryption.ts'
import { balancedPool, targetPool } from '../routes/groups.ts'
import { headerLines } from '../routes/headers.ts'
import type { Route } from '../routes/route.ts'
import { isProxied } from '../routes/target.ts'
import { clustersPlan, clusterUpstreams } from './cluster-lines.ts'
import { headersOfRoute } from './forwarding.ts'

/** Seconds without data after which a websocket ends, or a connection of a streaming route. */
export const STREAMING_SECONDS = 3_600

const HEAD_SIZE = '32k'

/** Defaults for all routes. The headers of an answer must fit into `buffer_size`. */
export const UPSTREAM_DEFAULTS: readonly Directive[] = [
  ['proxy_http_version', '1.1'],
  ...['proxy', 'grpc'].flatMap((module): Directive[] => [
    [`${module}_connect_timeout`, '3s'],
    [`${module}_next_upstream`, 'error', 'timeout', 'http_502', 'http_503', 'http_504'],
    [`${module}_ssl_protocols`, 'TLSv1.2', 'TLSv1.3'],
    [`${module}_buffer_size`, HEAD_SIZE]
  ]),
  ['proxy_buffers', '16', '8k']
]

/**
 * nginx checks the sizes of buffers against each other. Users choose theirs to fit the defaults of nginx, so a route
 * that sets any size gets those defaults back.
 */
export const bufferLines = ({ directives }: Route): readonly Directive[] =>
  directives.some(isBufferSize)
    ? [
        ['proxy_buffer_size', '4k'],
        ['proxy_buffers', '8', '4k']
      ]
    : []

/** The bytes that the status line and the headers of an answer may have. */
function headBytesOf(route: Route): number {
  const [, size = HEAD_SIZE] =
    [...route.directives, ...bufferLines(route)].find(([name]) => name === 'proxy_buffer_size') ?? []
  return Number.parseInt(size, 10) * (/k$/i.test(size) ? 1_024 : /m$/i.test(size) ? 1_024 ** 2 : 1) || 0
}

/** Connections are reused within an upstream. So there is one for each protocol, and each name in certificates. */
export function upstreamOf(route: Route): string {
  const tls = encryptionOf(route)
  const name = tls?.name == null ? 'unchecked' : createHash('sha256').update(tls.name).digest('hex').slice(0, 16)
  return `hive${route.protocol === 'grpc' ? '_grpc' : ''}${tls === null ? '' : `_tls_${name}`}`
}

/**
 * The address is a placeholder: the balancer chooses an instance for each request. Idle connections end before the
 * instance closes them, since a request that cannot be repeated would fail: gunicorn does so after 2 seconds.
 */
const upstream = (name: string): string => `  upstream ${name} {
    server 0.0.0.1;
    balancer_by_lua_block { require('proxy').balance() }
    keepalive 256;
    keepalive_timeout 1s;
  }
`

/** The outcome of a request in one variable, because Lua reads that much faster than three. */
const ANSWER =
  '  map "" $hive_answer { volatile; default $upstream_status|$upstream_header_time|$upstream_http_server_timing; }\n'

export const upstreamsPart = (routes: readonly Route[]): string =>
  ANSWER + [...new Set(['hive', ...routes.map(upstreamOf)])].map(upstream).join('') + clusterUpstreams(routes)

/** Whether nginx looks for slow paths. That is pointless for a bucket, where no request waits for another. */
export const detectsSlowPaths = ({ slowPaths, targets }: Route): boolean =>
  slowPaths !== 'off' && targets.every(target => isProxied(target) && target.type !== 'bucket')

/**
 * The plan of a route: the JSON that tells `lua/proxy.lua` how to balance it. It has no single quote or backslash, so
 * it can stand in a string of Lua.
 *
 * `idle` is the idle timeout of websockets, unless the route has its own. `grouped` is the pool from which groups are
 * taken; the groups themselves are left out, so that they change without a reload. `learns` is the timeout of a route
 * whose slow paths are learned. A `direct` route cannot use the relay of `lua/interim.lua`, which speaks no TLS and
 * needs a header. `head` is the limit of response headers in bytes. With `repeats`, the route's own directive asks
 * for retries of requests that write.
 */
export function balancingJsonOf(route: Route): string {
  const { name, groups, slots, sticky, spread, protocol, timeoutSeconds, directives } = route
  const hasTimeout = timeoutSeconds > STREAMING_SECONDS || directives.some(([name]) => name === 'proxy_read_timeout')
  const isDirect = encryptionOf(route) !== null || directives.some(([name]) => name === 'proxy_pass_request_headers')
  const repeats = directives.some(
    ([name, ...cases]) => name === 'proxy_next_upstream' && cases.includes('non_idempotent')
  )
  return JSON.stringify({
    route: name,
    pool: balancedPool(route),
    head: headBytesOf(route),
    ...(groups !== undefined && { grouped: targetPool(route) }),
    ...(slots > 0 && { slots }),
    ...(sticky !== 'none' && { sticky }),
    ...(spread === true && { spread }),
    ...(detectsSlowPaths(route) && { learns: timeoutSeconds }),
    ...(protocol === 'grpc' && { grpc: true }),
    ...(isDirect && { direct: true }),
    ...(repeats && { repeats }),
    ...(!hasTimeout && { idle: STREAMING_SECONDS }),
    ...(takesClusterRequests(route) && { clusters: clustersPlan(route) }),
    ...headersOfRoute(directives, headerLines(route))
  })
}

/**
 * The line that hands a request and its plan to Lua; `set_by_lua` is the cheapest hook for that. The call also returns
 * an ID for the request. That ID is not used if a custom directive reads `$request_id`, because both must be equal.
 */
export function entryLine(route: Route): string {
  const variable = route.directives.flat().some(word => /request_id/i.test(word)) ? '$hive_unused_id' : '$hive_id'
  return `set_by_lua_block ${variable} { return (require('proxy').enter('${balancingJsonOf(route)}')) }`
}
