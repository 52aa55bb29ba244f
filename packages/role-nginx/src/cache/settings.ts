/** How long a route keeps answers, and the configuration of nginx for that. Pure. */
import { createHash } from 'node:crypto'
import { parseDuration } from '@hivemind/role'
import type { Directive } from '../routes/directive.ts'

const SECONDS_MAX = 365 * 86_400

/** @returns how many seconds answers are kept; 0 for no cache @throws {SyntaxError} */
export function cacheSeconds (text: string): number {
  if (text === '') return 0
  try {
    const seconds = Math.round(parseDuration(text) / 1_000)
    if (seconds >= 1 && seconds <= SECONDS_MAX) return seconds
  } catch (error) { throw new SyntaxError(`cache: expected ${(error as Error).message}`) }
  throw new SyntaxError(`cache "${text}": expected from 1s to 365d`)
}

interface CachedRoute { readonly id: string, readonly to: readonly string[], readonly cache: string }

/** The call that names the answer to a request, in Lua; empty for none. Other targets give other answers. */
export function cacheCheck ({ id, to, cache }: CachedRoute): string {
  if (cacheSeconds(cache) === 0) return ''
  const digest = createHash('sha256').update(`${id} ${to.join()}`).digest('hex').slice(0, 16)
  return `require('cache').choose_name('${id}', '${digest}', ${to[0]?.startsWith('bucket:') === true})`
}

/** Directives for the location of a route. */
export function cacheDirectives ({ cache }: Pick<CachedRoute, 'cache'>): ReadonlyArray<Directive | string> {
  const seconds = cacheSeconds(cache)
  return seconds === 0 ? [] : [
    ['set', '$hive_path', '$uri'], ['set', '$hive_cache_name', ''], ['set', '$hive_cache_bypass', ''],
    ['set', '$hive_requester', 'person'],
    "log_by_lua_block { require('cache').log() require('proxy').log() }",
    ['proxy_cache', 'hive'], ['proxy_cache_key', '$hive_cache_name'],
    ['proxy_cache_valid', '200', '203', '301', '308', `${seconds}s`],
    ['proxy_cache_bypass', '$http_authorization', '$http_upgrade', '$hive_cache_bypass'],
    ['proxy_no_cache', '$http_authorization', '$http_upgrade', '$hive_cache_personal'],
    ['proxy_cache_lock', 'on'], ['proxy_cache_lock_timeout', '2s'],
    ['proxy_cache_revalidate', 'on'],
    ['proxy_cache_use_stale', 'error', 'timeout', 'updating', 'http_502', 'http_503', 'http_504'],
    ['proxy_hide_header', 'X-Cache'], ['add_header', 'X-Cache', '$upstream_cache_status', 'always']
  ]
}

/**
 * The cache of all routes, for the `http` block.
 *
 * The answer to a request that may be that of a person (`cache.lua`) is only kept if the instance says that it is for
 * everybody, as RFC 9111 3.5 has it for `Authorization`, and it varies by nothing but its form: nginx before 1.23
 * obeys only one of several `Vary`.
 */
export const cacheStorage = (mib: number): string => `  proxy_cache_path cache levels=1:2 keys_zone=hive:32m max_size=${
  mib}m min_free=1g inactive=7d use_temp_path=off;
  lua_shared_dict hive_personal 4m;
  map $upstream_http_cache_control $hive_is_public { default 0; "~*(?:^|,) *(?:public *(?:,|$)|s-maxage=)" 1; }
  map $upstream_http_vary $hive_is_uniform { default 0; "~*^(?:(?:accept[a-z-]*|origin)[, ]*)*+$" 1; "" 1; }
  map $hive_requester$hive_is_public$hive_is_uniform $hive_cache_personal { default 1; ~^anybody ""; person11 ""; }
`
