/**
 * Renders `nginx.conf`: its global parts, and a server with HTTPS for each host. `location.ts` renders the routes.
 * Pure.
 *
 * Text of users cannot inject configuration. It either has no character with a meaning for nginx (`matchProblem`,
 * `routes/target.ts`), or it is encoded, or it is quoted (`routes/directive.ts`).
 */
import { createHash } from 'node:crypto'
import { bySpecificity, cacheSeconds, isStream } from '@hivemind/contracts'
import { FILES, MODULES } from '../files.ts'
import { ambiguousPathLines, dotSegmentLines } from '../routes/access.ts'
import { directiveText } from '../routes/directive.ts'
import { ANSWER_HEADERS, errorPage, HEADER_VARIABLES } from '../routes/headers.ts'
import { limitLines } from '../routes/rate-limit.ts'
import type { Route } from '../routes/route.ts'
import { cacheStorage } from './cache-lines.ts'
import { visitorLines } from './cluster-lines.ts'
import { type ForwardingSettings, forwardingPart, REQUEST_HEADERS } from './forwarding.ts'
import { clusterLocationsOf, errorLocationsOf, locationsOf, staleLocationOf } from './location.ts'
import { STREAM_MODULE, streamPart, type TcpServer } from './stream-lines.ts'
import { UPSTREAM_DEFAULTS, upstreamsPart } from './upstreams.ts'

export interface Settings extends ForwardingSettings {
  /** `address:port`, or a port for all addresses. */
  readonly listen: readonly string[]
  /** The same for HTTP/2 without encryption, which nginx before 1.25 cannot tell from HTTP/1 on one port. */
  readonly grpcListen: readonly string[]
  /** Whether nginx has the directive `http2`, and so warns of that option of `listen`. */
  readonly hasHttp2Directive?: boolean
  /** Wildcard addresses that are bound only for a floating address. Connections to other addresses are closed there. */
  readonly closed?: readonly string[]
  /** The TCP routes that this node serves. */
  readonly tcp?: readonly TcpServer[]
  /** The account of the workers if nginx runs as root. */
  readonly user: string | null
  /** Directory with the Lua code. */
  readonly lua: string
  readonly cacheMiB: number
  /** Names of the routes whose taps get bodies; by default all. */
  readonly withBodies?: readonly string[] | undefined
  /** HTTPS, if there are certificates. */
  readonly tls?: TlsSettings | null
}

/**
 * A placeholder for the digest of the whole text. nginx serves it, so the role can see which configuration is loaded.
 */
const GENERATION = '@generation@'

/** The combined format, then the request id, the route, the instances that were tried, and the seconds it took. */
const LOG_FORMAT = `'$remote_addr - $remote_user [$time_local] "$request" $status $body_bytes_sent "$http_referer" '
    '"$http_user_agent" $hive_id $hive_route "$upstream_addr" $request_time'`

export interface ConfigText {
  readonly text: string
  readonly generation: string
}

export function renderConfig(all: readonly Route[], settings: Settings): ConfigText {
  const routes = all.filter(route => !isStream(route))
  const stream = streamPart(all.filter(isStream), settings.tcp ?? [])
  const text = `${stream === '' ? '' : `load_module ${STREAM_MODULE};\n`}${mainPart(settings)}
${stream}http {
${httpPart(settings)}
${routes.some(({ cache }) => cacheSeconds(cache) > 0) ? cacheStorage(settings.cacheMiB) : ''}${upstreamsPart(routes)}
${controlServer()}
${RELAY_SERVER}
${servers(routes, settings)}}
`
  const generation = createHash('sha256').update(text).digest('hex').slice(0, 16)
  return { text: text.replace(GENERATION, generation), generation }
}

/** The most connections of a worker, with clients and with instances. */
export const WORKER_CONNECTIONS = 8_192

/**
 * The role reads the two log files. `http` and `stream` have a log of their own, so that these files get no line about
 * a request: nginx writes decoded paths and user names as they are, also with line breaks.
 */
const mainPart = ({ user }: Settings): string => `load_module ${MODULES}/ndk_http_module.so;
load_module ${MODULES}/ngx_http_lua_module.so;
pid ${FILES.pid};
${user === null ? '' : `user ${user};\n`}worker_processes auto;
pcre_jit on;
error_log stderr warn;
error_log ${FILES.errorLog} emerg;
error_log ${FILES.masterLog} alert;
events { worker_connections ${WORKER_CONNECTIONS}; }`

const httpPart = (settings: Settings): string => `${luaPart(settings)}
${requestsPart(settings)}`

/**
 * All Lua modules are loaded at the start, because the files of an old version are removed while its workers still run.
 */
const luaPart = ({ lua, loopName }: Settings): string => `  lua_package_path "./${lua}/?.lua;;";
  lua_shared_dict hive_instances 16m;
  lua_shared_dict hive_loads 4m;
  lua_shared_dict hive_load_shares 4m;
  lua_shared_dict hive_health 8m;
  lua_shared_dict hive_times 16m;
  lua_shared_dict hive_slow_paths 8m;
  lua_shared_dict hive_failed 1m;
  lua_shared_dict hive_redirects 256k;
  lua_shared_dict hive_tickets 4m;
  lua_shared_dict hive_statistics 16m;
  lua_shared_dict hive_waits 4m;
  lua_shared_dict hive_groups 4m;
  lua_shared_dict hive_taps 1m;
  lua_shared_dict hive_tapped 16m;
  lua_shared_dict hive_clusters 8m;
  lua_shared_dict hive_limits 16m;
  lua_shared_dict hive_admitted 4m;
  lua_shared_dict hive_bucket_keys 1m;
  lua_shared_dict hive_certificates 16m;
  init_by_lua_block { require('handover').run()
    require('instances').load() require('proxy') require('error_page') require('rate_limit')
    require('clusters') require('logins') require('write_test')
    require('redirect') require('forwarding').start('${loopName}') require('certificates').load() }
  init_worker_by_lua_block { require('balancer').start_worker() require('slow_paths').start_worker() }
  log_by_lua_block { require('proxy').log() }
`

/**
 * What a route compresses once it turns gzip on. By itself, nginx compresses only HTML, and nothing for a CDN. Streams
 * of events are left out, because compression would hold them back.
 */
const COMPRESSION = `  gzip_types text/css text/plain text/xml text/csv text/markdown text/javascript image/svg+xml
    application/javascript application/x-javascript application/json application/ld+json application/manifest+json
    application/xml application/xhtml+xml application/rss+xml application/atom+xml application/wasm font/ttf font/otf;
  gzip_proxied any;
  gzip_vary on;`

const requestsPart = (settings: Settings): string => `  include /etc/nginx/mime.types;
  default_type application/octet-stream;
  error_log stderr warn;
  server_tokens off;
  sendfile on;
  tcp_nopush on;
  absolute_redirect off;
  server_names_hash_max_size 65536;
  server_names_hash_bucket_size 512;
  variables_hash_max_size 2048;
  uninitialized_variable_warn off;
  large_client_header_buffers 4 32k;
  underscores_in_headers on;
  client_body_temp_path temp/body;
  proxy_temp_path temp/proxy;
  fastcgi_temp_path temp/fastcgi;
  uwsgi_temp_path temp/uwsgi;
  scgi_temp_path temp/scgi;
  log_format hive ${LOG_FORMAT};
  access_log ${FILES.accessLog} hive buffer=64k flush=1s;
${tlsHttpPart(settings.tls ?? null)}
${forwardingPart(settings)}
${HEADER_VARIABLES}
${COMPRESSION}
${[...UPSTREAM_DEFAULTS, ...REQUEST_HEADERS, ...ANSWER_HEADERS].map(one => `  ${directiveText(one)}\n`).join('')}`

/** The server on the control socket, which `control/client.ts` calls. */
const controlServer = (): string => `  server {
    listen unix:${FILES.control};
    access_log off;
    set $hive_route "";
    set $hive_tapped "";
    client_max_body_size 16m;
    client_body_buffer_size 16m;
    location = /generation { return 200 ${GENERATION}; }
    location = /reload { content_by_lua_block { require('reload').announce() } }
    location = /instances { content_by_lua_block { require('instances').put() } }
    location = /certificates { content_by_lua_block { require('certificates').put() } }
    location = /choice { content_by_lua_block { require('proxy').explain() } }
    location = /ejections { content_by_lua_block { require('statistics').ejections() } }
    location = /admitted { content_by_lua_block { require('rate_limit').report() } }
    location = /admitted-elsewhere { content_by_lua_block { require('rate_limit').put() } }
    location = /clusters { content_by_lua_block { require('clusters').put() } }
    location = /bucket-keys { content_by_lua_block { require('bucket').put() } }
    location = /reservation { content_by_lua_block { require('reservation').put() } }
    location = /statistics { content_by_lua_block { require('statistics').answer() } }
    location = /slow-paths { content_by_lua_block { require('slow_paths').report() } }
    location = /errors { content_by_lua_block { require('statistics').errors() } }
    location = /write-test { content_by_lua_block { require('write_test').answer() } }
    location = /redirect-loop { content_by_lua_block { require('redirect_loop').report() } }
    location = /waits { content_by_lua_block { require('waits').take() } }
    location = /taps { content_by_lua_block { require('taps').exchange() } }
    location = /groups { content_by_lua_block { require('groups').take() } }
  }`

/**
 * An internal server that drops interim responses such as 103 (`lua/interim.lua`). It has no limits and no log, because
 * the route has already checked and counted the request.
 */
const RELAY_SERVER = `  server {
    listen unix:${FILES.relay};
    access_log off;
    set $hive_route "";
    client_max_body_size 0;
    large_client_header_buffers 4 64k;
    lua_socket_buffer_size 32k;
    lua_socket_log_errors off;
    location / { content_by_lua_block { require('interim').relay() } }
  }`

/** Options of a port are given once, by its default server. */
function listenLines(settings: Settings, isDefault: boolean): string {
  const { listen, grpcListen, tls, proxyProtocol, hasHttp2Directive = false } = settings
  const withHttp2 = [...grpcListen, ...(tls?.listen.map(one => `${one} ssl`) ?? [])]
  const ports = [...listen, ...withHttp2.map(one => (hasHttp2Directive ? one : `${one} http2`))]
  const directive = hasHttp2Directive && withHttp2.length > 0 ? '    http2 on;\n' : ''
  const options = isDefault ? ` default_server${proxyProtocol ? ' proxy_protocol' : ''}` : ''
  return ports.map(port => `    listen ${port}${options};\n`).join('') + directive
}

/** The host that the role asks for on its own ports, and the header by which it knows its nginx. */
export const PROBE = { host: 'hivemind-probe.invalid', header: 'Hivemind-Probe' } as const

const probeServer = (settings: Settings): string => `  server {
${listenLines(settings, false)}    server_name ${PROBE.host};
    access_log off;
    log_by_lua_block { return }
    add_header ${PROBE.header} 1 always;
    return 204;
  }
`

function servers(routes: readonly Route[], settings: Settings): string {
  // A server without a port would get port 80.
  if (listenLines(settings, false) === '') return ''
  const hosts = Map.groupBy(routes, ({ host }) => host)
  return [
    ...(settings.closed ?? []).map(
      one => `  server { listen ${one}; access_log off; set $hive_route ""; return 444; }\n`
    ),
    probeServer(settings),
    ...(hosts.has('*') ? [] : [server('*', [], settings)]),
    ...[...hosts].map(([host, routes]) => server(host, routes, settings))
  ].join('')
}

function server(host: string, routes: readonly Route[], settings: Settings): string {
  const isDefault = host === '*'
  const https = httpsLines(routes, settings.tls ?? null)
  const usesPatterns = routes.some(({ path }) => path.includes('*'))
  const refusal = ambiguousPathLines(routes)
  const first = (route: Route): string => refusal(route) + https.redirect(route)
  const locations = routes
    .toSorted(bySpecificity)
    .map(route => locationsOf(route, usesPatterns, first(route), settings.withBodies?.includes(route.name)))
    .concat(routes.map(clusterLocationsOf), routes.map(staleLocationOf))
  const root = routes.some(({ path }) => path === '/') ? '' : '    location / { return 404; }\n'
  return `  server {
${listenLines(settings, isDefault)}    server_name ${isDefault ? '_' : host};
    set $hive_route -;
${dotSegmentLines(routes)}${limitLines(routes)}${visitorLines(routes)}${https.server}    ${directiveText(errorPage([]))}
${errorLocationsOf(routes)}${locations.join('')}${root}  }
`
}

export interface TlsSettings {
  /** Each as `address:port`. Empty if this node cannot serve HTTPS; it still answers the challenges of the CA. */
  readonly listen: readonly string[]
  /** The port that clients are sent to. */
  readonly port: number
}

/**
 * Lua chooses the certificate of each connection, and the files are the fallback. The protocols follow Mozilla's
 * advice.
 */
export const tlsHttpPart = (tls: TlsSettings | null): string =>
  tls === null || tls.listen.length === 0
    ? ''
    : `
  ssl_certificate ${FILES.defaultCertificate};
  ssl_certificate_key ${FILES.defaultKey};
  ssl_certificate_by_lua_block { require('certificates').choose() }
  ssl_protocols TLSv1.2 TLSv1.3;
  ssl_ciphers ECDHE+AESGCM:ECDHE+CHACHA20;
  ssl_prefer_server_ciphers off;
  ssl_session_cache shared:hive_tls:10m;
  ssl_session_timeout 1d;
  ssl_session_tickets off;
`

const REDIRECT = 'if ($hive_secure) { return 308 $hive_secure$request_uri; }'

type HttpsRoute = Pick<Route, 'https' | 'protocol'>

/** Clients of gRPC follow no redirect, and come without encryption only to a port that was opened for that. */
const redirects = ({ https, protocol }: HttpsRoute): boolean => https === 'redirect' && protocol !== 'grpc'

/** Lines of a server, and of the locations of a route. */
export interface HttpsLines {
  readonly server: string
  readonly redirect: (route: HttpsRoute) => string
}

/**
 * The lines that answer ACME challenges and redirect to HTTPS. An `if` in each location would slow down reloads, so
 * there is one for the whole host when its routes agree.
 */
export function httpsLines(routes: readonly HttpsRoute[], tls: TlsSettings | null): HttpsLines {
  if (tls === null) return { server: '', redirect: () => '' }
  const port = tls.port === 443 ? '' : `:${tls.port}`
  const hasListener = tls.listen.length > 0
  const isMixed = !routes.every(redirects)
  const redirectsAll = hasListener && !isMixed && routes.length > 0
  const lines = [
    'set $hive_challenge "";',
    `set_by_lua_block $hive_secure { return require('certificates').secure_origin('${port}') }`,
    'if ($hive_challenge) { return 200 $hive_challenge; }',
    ...(redirectsAll ? [REDIRECT] : [])
  ]
  return {
    server: lines.map(line => `    ${line}\n`).join(''),
    redirect: route => (hasListener && isMixed && redirects(route) ? `      ${REDIRECT}\n` : '')
  }
}
