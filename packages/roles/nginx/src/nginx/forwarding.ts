/**
 * The forwarding headers, such as `X-Forwarded-For`, that tell an instance about the client. A client could forge them,
 * so nginx sets them itself, and believes only trusted proxies. Pure.
 */
import type { Directive } from '../routes/directive.ts'

export interface ForwardingSettings {
  /** The networks of proxies in front of nginx, whose forwarding headers are believed. */
  readonly trustedProxies: readonly string[]
  /** Whether they name the client by the PROXY protocol, and not in `X-Forwarded-For`. */
  readonly proxyProtocol: boolean
  /** How this balancer names itself in `CDN-Loop` (RFC 8586). */
  readonly loopName: string
}

/** Headers that every instance gets. A location that sets one gets no others from its server, so they are repeated. */
export const REQUEST_HEADERS: readonly Directive[] = [
  ['proxy_set_header', 'Host', '$host$hive_port'],
  ['proxy_set_header', 'Upgrade', '$hive_upgrade'],
  ['proxy_set_header', 'Connection', '$hive_connection'],
  ['proxy_set_header', 'X-Real-IP', '$remote_addr'],
  ['proxy_set_header', 'X-Forwarded-For', '$remote_addr'],
  ['proxy_set_header', 'X-Forwarded-Proto', '$hive_scheme'],
  ['proxy_set_header', 'X-Forwarded-Host', '$host$hive_port'],
  ['proxy_set_header', 'X-Request-Id', '$hive_id'],
  ['proxy_set_header', 'CDN-Loop', '$hive_loop']
]

/**
 * For the `http` block. nginx chooses the route by `$host`, which has no port. A host in the request line replaces the
 * header `Host` (RFC 9112 3.2.2), and so does its port. After an upgrade to HTTP/2, requests would pass no route.
 */
export const forwardingPart = (settings: ForwardingSettings): string => String.raw`${clientPart(settings)}
  map $http_upgrade $hive_upgrade { default $http_upgrade; "" ""; ~*h2c ""; }
  map $hive_upgrade $hive_connection { default upgrade; "" ""; }
  map $http_host $hive_header_port { default ""; "~^(?:[^:]+|\[[^]]+\])(:\d{1,5})$" $1; }
  map $request $hive_port { default $hive_header_port; "~^\S+ +[^/ ]+://[^/? ]*?(:\d{1,5}|)[/? ]" $1; }
  map $http_cdn_loop $hive_loop { default "$http_cdn_loop, ${settings.loopName}"; "" ${settings.loopName}; }
  map "" $hive_id { default $request_id; }`

/** Sets the address of the client, and the scheme that it has used: the first one, if several proxies name one. */
function clientPart({ trustedProxies, proxyProtocol }: ForwardingSettings): string {
  if (trustedProxies.length === 0) return '  map "" $hive_scheme { default $scheme; }'
  const networks = [...new Set(trustedProxies)]
  return String.raw`${networks.map(network => `  set_real_ip_from ${network};\n`).join('')}  real_ip_recursive on;
  real_ip_header ${proxyProtocol ? 'proxy_protocol' : 'X-Forwarded-For'};
  geo $realip_remote_addr $hive_is_trusted { default 0; ${networks.map(network => `${network} 1;`).join(' ')} }
  map $hive_is_trusted$http_x_forwarded_proto $hive_scheme { default $scheme; ~*^1https\b https; ~*^1http\b http; }`
}

type Names = Readonly<Record<string, true>>
const namesOf = (names: readonly string[]): Names =>
  Object.fromEntries(names.map(name => [name.toLowerCase().replaceAll('_', '-'), true]))

/**
 * What `lua/forwarding.lua` must know about a route. Forwarding headers that custom directives read, as `$http_NAME`,
 * come from a proxy that the route trusts, and are kept.
 */
export function headersOfRoute(
  custom: readonly Directive[],
  options: readonly Directive[]
): { readonly kept?: Names; readonly written?: Names } {
  const kept = [
    ...custom
      .flat()
      .join(' ')
      .matchAll(/\$\{?http_(\w+)/g)
  ].map(([, name = '']) => name)
  const written = [...custom, ...options].flatMap(([directive, name = '']) =>
    directive === 'proxy_set_header' && /^[\w-]+$/.test(name) ? [name] : []
  )
  return { ...(kept.length > 0 && { kept: namesOf(kept) }), ...(written.length > 0 && { written: namesOf(written) }) }
}
