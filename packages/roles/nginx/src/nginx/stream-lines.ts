/**
 * The `stream` block of `nginx.conf`, for TCP and UDP routes. Debian's nginx has no Lua for streams, so the instances
 * are written into the configuration, and each change of them needs a reload. Pure.
 */
import { isUdp } from '@hivemind/contracts'
import { FILES, MODULES } from '../files.ts'
import { accessLines } from '../routes/access.ts'
import { directiveText } from '../routes/directive.ts'
import type { Route } from '../routes/route.ts'

/** How nginx listens on one port, each as `address:port`. */
export interface Listener {
  /** Where clients are served. */
  readonly listen: readonly string[]
  /** A wildcard that nginx binds instead of those, and at which it closes the connections to other addresses. */
  readonly closed: readonly string[]
}

export const STREAM_MODULE = `${MODULES}/ngx_stream_module.so`

/** A TCP or UDP route on this node. */
export interface TcpServer extends Listener {
  /** The name of the route. */
  readonly route: string
  /** Each as `address:port`. */
  readonly instances: readonly string[]
  /** The weight of each instance, if the instances are in several groups. */
  readonly weights?: Readonly<Record<string, number>> | undefined
}

/** TCP keepalive finds a client that has vanished, which would otherwise keep its locks in a database for a day. */
const KEEP_ALIVE = 'so_keepalive=60s:10s:6'

/** The limit for one route. Any datagram begins a session, which takes two of the connections that HTTP needs too. */
const UDP_SESSIONS_MAX = 2_048

/** The format has the same columns as the access log for HTTP. */
const LOG_FORMAT = `'$remote_addr - - [$time_local] "$protocol $server_port" $status $bytes_sent "-" "-" - '
    '$hive_route "$upstream_addr" $session_time'`

/**
 * The `stream` block; empty if this node serves none of these routes. The path of the log begins with `./`, so that
 * nginx does not share the buffer of the same file with HTTP.
 */
export function streamPart(routes: readonly Route[], servers: readonly TcpServer[]): string {
  const parts = servers.flatMap(server =>
    routes.filter(({ name }) => name === server.route).map(route => routePart(route, server))
  )
  return parts.length === 0
    ? ''
    : `stream {
  error_log stderr warn;
  log_format hive ${LOG_FORMAT};
  access_log ./${FILES.accessLog} hive;
  proxy_connect_timeout 3s;
  proxy_next_upstream_tries 3;
  proxy_socket_keepalive on;
  proxy_half_close on;
${parts.join('')}}
`
}

function routePart(route: Route, { listen, closed, instances, weights }: TcpServer): string {
  const upstream = `hive_${route.host.replace(':', '_')}`
  // Without reuseport, the datagrams of one client would be spread over the workers, each with a session of its own.
  const [protocol, option] = isUdp(route) ? [' udp', 'reuseport'] : ['', KEEP_ALIVE]
  const limits = `fail_timeout=2s${isUdp(route) ? ` max_conns=${Math.ceil(UDP_SESSIONS_MAX / instances.length)}` : ''}`
  // nginx refuses an empty upstream, so a route without instances gets a server that is never used.
  const servers =
    instances.length === 0
      ? ['0.0.0.1:1 down']
      : instances.map(id => `${id} ${limits}${weights === undefined ? '' : ` weight=${weights[id] ?? 1}`}`)
  // With least_conn, an instance without connections would get the next one, however small its weight.
  const method =
    route.sticky === 'address' ? 'hash $remote_addr consistent;' : weights === undefined ? 'least_conn;' : ''
  const lines = [
    // With an option, nginx would bind an address itself, and not only the wildcard.
    ...listen.map(one => `listen ${one}${protocol}${closed.length === 0 ? ` ${option}` : ''};`),
    ...[['set', '$hive_route', route.name] as const, ...accessLines(route)].map(directiveText),
    `proxy_timeout ${route.timeoutSeconds}s;`,
    `proxy_pass ${upstream};`
  ]
  return `  upstream ${upstream} {
    zone hive_tcp 8m;
    ${method}
${servers.map(server => `    server ${server};\n`).join('')}  }
  server {
${lines.map(line => `    ${line}\n`).join('')}  }
${closed.map(one => `  server { listen ${one}${protocol} ${option}; access_log off; return ""; }\n`).join('')}`
}
