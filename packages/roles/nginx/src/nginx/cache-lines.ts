/** The lines of `nginx.conf` for routes with a cache. Pure. */
import { createHash } from 'node:crypto'
import { cacheSeconds, type RouteDefinition } from '@hivemind/contracts'
import type { Directive } from '../routes/directive.ts'

interface CachedRoute extends Readonly<Pick<RouteDefinition, 'path' | 'to' | 'cache' | 'requestHeaders'>> {
  readonly id: string
  readonly directives: readonly Directive[]
}

/** The Lua call that looks a request up in the cache; empty for a route without a cache. */
export function cacheCheck ({ id, path, to, cache, requestHeaders = [], directives }: CachedRoute): string {
  const seconds = cacheSeconds(cache)
  if (seconds === 0) return ''
  // The digest covers every setting that changes the request or the lifetime, so such a change invalidates the cache.
  const digest = createHash('sha256').update(JSON.stringify([id, path, to, seconds, requestHeaders, directives]))
    .digest('hex').slice(0, 16)
  // Headers that the route replaces cannot affect the answer, unless a variable in a directive passes them on.
  const replaced = directives.flat().some(word => word.includes('$')) ? []
    : requestHeaders.flatMap(header => /^\s*([\w-]+)/.exec(header)?.[1]?.toLowerCase() ?? [])
  const isBucket = to[0]?.startsWith('bucket:') === true
  return `require('cache').look_up('${id}', '${digest}', ${seconds}, ${isBucket}, '${replaced.join(' ')}')`
}

/** The Lua call that decides from the headers of an answer whether it is cached; empty for a route without a cache. */
export const cacheFilter = ({ cache }: Pick<CachedRoute, 'cache'>): string =>
  cacheSeconds(cache) === 0 ? '' : "require('cache').filter()"

/** Directives for the location of a route. nginx reads and writes no file unless `lua/cache.lua` lets it. */
export function cacheDirectives ({ cache }: Pick<CachedRoute, 'cache'>): ReadonlyArray<Directive | string> {
  const seconds = cacheSeconds(cache)
  return seconds === 0 ? [] : [
    ['set', '$hive_path', '$uri'], ['set', '$hive_cache_file', ''],
    ['set', '$hive_cache_bypass', '1'], ['set', '$hive_cache_unkept', '1'],
    "log_by_lua_block { require('cache').log() require('proxy').log() }",
    ['proxy_cache', 'hive'], ['proxy_cache_key', '$hive_cache_file'],
    ['proxy_cache_valid', '200', '203', '301', '308', `${seconds}s`],
    ['proxy_cache_bypass', '$hive_cache_bypass'], ['proxy_no_cache', '$hive_cache_unkept'],
    ['proxy_cache_lock', 'on'], ['proxy_cache_lock_timeout', '2s'],
    ['proxy_cache_revalidate', 'on'],
    ['proxy_cache_use_stale', 'error', 'timeout', 'updating', 'http_502', 'http_503', 'http_504'],
    ['proxy_hide_header', 'X-Cache'], ['add_header', 'X-Cache', '$upstream_cache_status', 'always']
  ]
}

/** The cache of all routes, for the `http` block. Both indexes have room for about 250,000 answers. */
export const cacheStorage = (mib: number): string => `  proxy_cache_path cache levels=1:2 keys_zone=hive:32m max_size=${
  mib}m min_free=1g inactive=7d use_temp_path=off;
  lua_shared_dict hive_cache 64m;
`
