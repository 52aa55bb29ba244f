/** What an instance is told about a request. None of it is the word of the client. Pure. */
import type { Directive } from '../routes/directive.ts'

/** Headers that every instance gets. A location that sets one gets no others from its server, so they are repeated. */
export const REQUEST_HEADERS: readonly Directive[] = [
  ['proxy_set_header', 'Host', '$host$hive_port'],
  ['proxy_set_header', 'Upgrade', '$http_upgrade'],
  ['proxy_set_header', 'Connection', '$hive_connection'],
  ['proxy_set_header', 'X-Real-IP', '$remote_addr'],
  ['proxy_set_header', 'X-Forwarded-For', '$remote_addr'],
  ['proxy_set_header', 'X-Forwarded-Proto', '$scheme'],
  ['proxy_set_header', 'X-Forwarded-Host', '$host$hive_port'],
  ['proxy_set_header', 'X-Request-Id', '$request_id']
]

/**
 * For the `http` block. nginx chooses the route by `$host`, which has no port. A host in the request line replaces the
 * header `Host` (RFC 9112 3.2.2), and so does its port.
 */
export const FORWARDING = String.raw`  map $http_upgrade $hive_connection { default upgrade; "" ""; }
  map $http_host $hive_header_port { default ""; "~^(?:[^:]+|\[[^]]+\])(:\d{1,5})$" $1; }
  map $request $hive_port { default $hive_header_port; "~^\S+ +[^/ ]+://[^/? ]*?(:\d{1,5}|)[/? ]" $1; }
  rewrite_by_lua_block { require('forwarding').remove() }`

/** Forwarding headers that the directives of a route read, as `$http_NAME`, come from a proxy that it trusts. */
export const trustedHeaders = (directives: readonly Directive[]): readonly string[] =>
  [...directives.flat().join(' ').matchAll(/\$\{?http_(\w+)/g)]
    .map(([, name = '']) => name.toLowerCase().replaceAll('_', '-'))

/** The call that removes the others, in Lua. */
export const forwardingCheck = (trusted: readonly string[]): string =>
  `require('forwarding').remove({${trusted.map(name => `['${name}'] = true`).join(', ')}})`
