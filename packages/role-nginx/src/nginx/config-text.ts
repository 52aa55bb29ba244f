/**
 * The configuration of nginx. Pure.
 *
 * Text of users gets here in forms that have no meaning for nginx (`routes/match.ts`, `routes/target.ts`), encoded, or
 * quoted (`routes/directive.ts`).
 */
import { createHash } from 'node:crypto'
import { cacheSeconds, cacheStorage } from '../cache/settings.ts'
import { limitLines } from '../limits/settings.ts'
import { directiveText } from '../routes/directive.ts'
import { bySpecificity } from '../routes/match.ts'
import type { Route } from '../routes/route.ts'
import { httpsLines, type TlsSettings, tlsHttpPart } from '../tls/config-lines.ts'
import { encryptionOf } from '../tls/settings.ts'
import { FILES, MODULES } from './files.ts'
import { FORWARDING, REQUEST_HEADERS } from './forwarding.ts'
import { ANSWER_HEADERS, ERROR_PAGE, locationsOf, tlsUpstream } from './location.ts'

export interface Settings {
  /** `address:port`, or a port for all addresses. */
  readonly listen: readonly string[]
  /** The account of the workers if nginx runs as root. */
  readonly user: string | null
  /** Directory with the Lua code. */
  readonly lua: string
  readonly cacheMiB: number
  /** HTTPS, if there are certificates. */
  readonly tls?: TlsSettings | null
}

/** Replaced by a digest of the whole text, by which the role recognises what nginx has loaded. */
const GENERATION = '@generation@'

/** The combined format, then the request id, the route, the instances that were tried, and the seconds it took. */
const LOG_FORMAT = `'$remote_addr - $remote_user [$time_local] "$request" $status $body_bytes_sent "$http_referer" '
    '"$http_user_agent" $request_id $hive_route "$upstream_addr" $request_time'`

export interface ConfigText { readonly text: string, readonly generation: string }

export function renderConfig (routes: readonly Route[], settings: Settings): ConfigText {
  const hosts = [...Map.groupBy(routes, ({ host }) => host)]
  const text = `${mainPart(settings)}
http {
${httpPart(settings)}
${routes.some(({ cache }) => cacheSeconds(cache) > 0) ? cacheStorage(settings.cacheMiB) : ''}${upstreams(routes)}
${controlServer()}
${hosts.some(([host]) => host === '*') ? '' : server('*', [], settings)}${
  hosts.map(([host, routes]) => server(host, routes, settings)).join('')}}
`
  const generation = createHash('sha256').update(text).digest('hex').slice(0, 16)
  return { text: text.replace(GENERATION, generation), generation }
}

const mainPart = ({ user }: Settings): string => `load_module ${MODULES}/ndk_http_module.so;
load_module ${MODULES}/ngx_http_lua_module.so;
pid ${FILES.pid};
${user === null ? '' : `user ${user};\n`}worker_processes auto;
worker_shutdown_timeout 300s;
error_log stderr warn;
error_log ${FILES.errorLog} emerg;
events { worker_connections 8192; }`

const httpPart = ({ lua, tls = null }: Settings): string => `  lua_package_path "./${lua}/?.lua;;";
  lua_shared_dict hive_instances 16m;
  lua_shared_dict hive_open 4m;
  lua_shared_dict hive_shares 4m;
  lua_shared_dict hive_times 16m;
  lua_shared_dict hive_failed 1m;
  lua_shared_dict hive_statistics 16m;
  lua_shared_dict hive_waits 4m;
  lua_shared_dict hive_limits 16m;
  lua_shared_dict hive_admitted 4m;
  lua_shared_dict hive_bucket_keys 1m;
  lua_shared_dict hive_certificates 16m;
  init_by_lua_block { require('instances').load() require('proxy') require('error_page') require('rate_limit')
    require('certificates').load() }
  init_worker_by_lua_block { require('balancer').start_worker() }
  log_by_lua_block { require('proxy').log() }

  include /etc/nginx/mime.types;
  default_type application/octet-stream;
  server_tokens off;
  sendfile on;
  tcp_nopush on;
  absolute_redirect off;
  server_names_hash_max_size 65536;
  server_names_hash_bucket_size 512;
  variables_hash_max_size 2048;
  uninitialized_variable_warn off;
  client_body_temp_path temp/body;
  proxy_temp_path temp/proxy;
  fastcgi_temp_path temp/fastcgi;
  uwsgi_temp_path temp/uwsgi;
  scgi_temp_path temp/scgi;
  log_format hive ${LOG_FORMAT};
  access_log ${FILES.accessLog} hive buffer=64k flush=1s;
${tlsHttpPart(tls)}
${FORWARDING}
  proxy_http_version 1.1;
  proxy_connect_timeout 3s;
  proxy_next_upstream error timeout http_502 http_503 http_504;
${[...REQUEST_HEADERS, ...ANSWER_HEADERS].map(directive => `  ${directiveText(directive)}\n`).join('')}`

/**
 * The address is a placeholder: the balancer chooses an instance for each request. Idle connections end before the
 * instance closes them, since a request that cannot be repeated would fail: Node.js does so after 5 seconds.
 */
const upstream = (name: string): string => `  upstream ${name} {
    server 0.0.0.1;
    balancer_by_lua_block { require('proxy').balance() }
    keepalive 256;
    keepalive_timeout 4s;
  }
`

const upstreams = (routes: readonly Route[]): string => {
  const secure = routes.map(encryptionOf).filter(encryption => encryption !== null).map(tlsUpstream)
  return ['hive', ...new Set(secure)].map(upstream).join('')
}

/** How the role talks to nginx. */
const controlServer = (): string => `  server {
    listen unix:${FILES.control};
    access_log off;
    set $hive_route "";
    client_max_body_size 16m;
    client_body_buffer_size 16m;
    location = /generation { return 200 ${GENERATION}; }
    location = /instances { content_by_lua_block { require('instances').put() } }
    location = /certificates { content_by_lua_block { require('certificates').put() } }
    location = /choice { content_by_lua_block { require('proxy').explain() } }
    location = /admitted { content_by_lua_block { require('rate_limit').report() } }
    location = /admitted-elsewhere { content_by_lua_block { require('rate_limit').put() } }
    location = /bucket-keys { content_by_lua_block { require('bucket').put() } }
    location = /statistics { content_by_lua_block { require('statistics').answer() } }
    location = /errors { content_by_lua_block { require('statistics').errors() } }
    location = /waits { content_by_lua_block { require('waits').take() } }
  }`

function server (host: string, routes: readonly Route[], { listen, tls = null }: Settings): string {
  const isDefault = host === '*'
  const https = httpsLines(routes, tls, isDefault)
  const usesPatterns = routes.some(({ path }) => path.includes('*'))
  const locations = routes.toSorted(bySpecificity)
    .map(route => locationsOf(route, usesPatterns, https.redirect(route)))
  const root = routes.some(({ path }) => path === '/') ? '' : '    location / { return 404; }\n'
  return `  server {
${listen.map(one => `    listen ${one}${isDefault ? ' default_server' : ''};\n`).join('')}    server_name ${
  isDefault ? '_' : host};
    set $hive_route -;
    set $hive_pool "";
    set $hive_sticky "";
    set $hive_slots "";
${limitLines(routes)}${https.server}    ${directiveText(ERROR_PAGE)}
    location @hive_error { content_by_lua_block { require('error_page').answer() } }
${locations.join('')}${root}  }
`
}
