/** The lines of `nginx.conf` for routes with a cache. Pure. */
import { createHash } from 'node:crypto'
import { cacheSeconds, type RouteDefinition } from '@hivemind/contracts'
import type { Directive, Line } from '../routes/directive.ts'
import { headerLines } from '../routes/headers.ts'

type CacheField = 'path' | 'to' | 'cache' | 'requestHeaders' | 'responseHeaders'

interface CachedRoute extends Readonly<Pick<RouteDefinition, CacheField>> {
  readonly id: string
  readonly directives: readonly Directive[]
}

/** The cache outlives an upgrade. Raise this when `lua/cache_rules.lua` forbids answers that it has kept before. */
const RULES_VERSION = 2

/** It covers every setting that changes the request or the lifetime, so such a change invalidates the cache. */
function digestOf({ id, path, to, cache, requestHeaders = [], directives }: CachedRoute): string {
  const settings = [RULES_VERSION, id, path, to, cacheSeconds(cache), requestHeaders, directives]
  return createHash('sha256').update(JSON.stringify(settings)).digest('hex').slice(0, 16)
}

/** The Lua call that looks a request up in the cache; empty for a route without a cache. */
export function cacheCheck(route: CachedRoute): string {
  const { id, to, cache, requestHeaders = [], directives } = route
  const seconds = cacheSeconds(cache)
  if (seconds === 0) return ''
  const digest = digestOf(route)
  // Headers that the route replaces cannot affect the answer, unless a variable in a directive passes them on.
  const replaced = directives.flat().some(word => word.includes('$'))
    ? []
    : requestHeaders.flatMap(header => /^\s*([\w-]+)/.exec(header)?.[1]?.toLowerCase() ?? [])
  const isBucket = to[0]?.startsWith('bucket:') === true
  return `require('cache').look_up('${id}', '${digest}', ${seconds}, ${isBucket}, '${replaced.join(' ')}')`
}

/** The Lua call that decides from the headers of an answer whether it is cached; empty for a route without a cache. */
export const cacheFilter = (route: CachedRoute): string =>
  cacheSeconds(route.cache) === 0 ? '' : `require('cache').filter('${hiddenControls(route).join(' ')}')`

/** Lua cannot list the headers that a route hides, so it gets the names of those that may be meant for caches. */
const hiddenControls = (route: CachedRoute): readonly string[] =>
  [...headerLines(route), ...route.directives]
    .filter(([directive, name = '']) => directive === 'proxy_hide_header' && /^[\w-]+-control$/i.test(name))
    .map(([, name = '']) => name.toLowerCase())

/** Directives for the location of a route. nginx reads and writes no file unless `lua/cache.lua` lets it. */
export function cacheDirectives({ cache }: Pick<CachedRoute, 'cache'>): ReadonlyArray<Directive | string> {
  const seconds = cacheSeconds(cache)
  return seconds === 0
    ? []
    : [
        ['set', '$hive_path', '$uri'],
        ['set', '$hive_cache_file', ''],
        ['set', '$hive_cache_status', ''],
        ['set', '$hive_cache_bypass', '1'],
        ['set', '$hive_cache_unkept', '1'],
        "log_by_lua_block { require('cache').log() require('proxy').log() }",
        ['proxy_cache', 'hive'],
        ['proxy_cache_key', '$hive_cache_file'],
        ['proxy_cache_valid', '200', '203', '301', '308', `${seconds}s`],
        ['proxy_cache_bypass', '$hive_cache_bypass'],
        ['proxy_no_cache', '$hive_cache_unkept'],
        ['proxy_cache_lock', 'on'],
        ['proxy_cache_lock_timeout', '2s'],
        ['proxy_cache_revalidate', 'on'],
        ['proxy_cache_use_stale', 'error', 'timeout', 'updating', 'http_502', 'http_503', 'http_504'],
        ['proxy_hide_header', 'X-Cache'],
        ['add_header', 'X-Cache', '$hive_cache_status', 'always']
      ]
}

/** The Lua call that may send a stale answer instead of the error page; empty for a host without a cache. */
export const fallbackCall = (routes: readonly CachedRoute[]): string =>
  routes.some(({ cache }) => cacheSeconds(cache) > 0) ? "require('cache').fall_back() " : ''

const preparesRequest = (line: Line): boolean =>
  /^(set|set_by_lua_block|rewrite)\b/.test(typeof line === 'string' ? line : line[0])

/**
 * The named location that sends such an answer, with the route's headers and access rules.
 *
 * @param own - the lines with which the route sends requests to its instances
 */
export const staleLocation = (route: CachedRoute, own: readonly Line[]): readonly [string, readonly Line[]] => [
  `@hive_stale_${digestOf(route)}`,
  ["rewrite_by_lua_block { require('cache').read_stale() }", ...own.filter(line => !preparesRequest(line))]
]

/** The cache of all routes, for the `http` block. Both indexes have room for about 250,000 answers. */
export const cacheStorage = (mib: number): string => `  proxy_cache_path cache levels=1:2 keys_zone=hive:32m max_size=${
  mib
}m min_free=1g inactive=7d use_temp_path=off;
  lua_shared_dict hive_cache 64m;
`
