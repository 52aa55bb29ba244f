/**
 * The lines of `nginx.conf` for a target with a path of its own, called its base. The base replaces the path of the
 * route: with the route `/api` and the target `service:shop/v2`, `/api/orders` becomes `/v2/orders`. See
 * `lua/prefix.lua`. Pure.
 */
import type { Line } from '../routes/directive.ts'
import { depthOf, prefixPattern } from '../routes/match.ts'
import type { Route } from '../routes/route.ts'
import { isProxied } from '../routes/target.ts'

/** The base of the route's target; null for none. The paths of buckets are rewritten in `location.ts`. */
const baseOf = ({ targets: [target] }: Route): string | null =>
  target !== undefined && isProxied(target) && target.type !== 'bucket' ? target.base : null

/**
 * Whether the path can keep the client's percent-encoding. That needs a variable in `proxy_pass`, which nginx does not
 * allow with gRPC, or beside `proxy_redirect default`.
 */
const keepsEncoding = (route: Route): boolean =>
  baseOf(route) !== null &&
  route.protocol !== 'grpc' &&
  !route.directives.some(([name, value]) => name === 'proxy_redirect' && value === 'default')

/** What follows the upstream in `proxy_pass`. Without it, nginx would send the decoded path, encoded anew. */
export const targetVariable = (route: Route): string => (keepsEncoding(route) ? '$hive_target' : '')

const SET_TARGET = 'set $hive_prefix ""; set_by_lua_block $hive_target'

/** The path of the route itself becomes the base without a further slash. Directives find the new path in `$uri`. */
export function prefixLines(route: Route): readonly Line[] {
  const base = baseOf(route)
  const pattern = prefixPattern(route.path)
  return base === null
    ? []
    : [
        ...(keepsEncoding(route)
          ? [`${SET_TARGET} { return require('prefix').target('${base}', ${depthOf(route)}) }`]
          : []),
        ['rewrite', `^${pattern}$`, base, 'break'],
        ['rewrite', `^${pattern}/([\\s\\S]*)$`, `${base.replace(/\/$/, '')}/$1`, 'break']
      ]
}

export const replacesPath = (line: Line): boolean =>
  typeof line === 'string' ? line.startsWith(SET_TARGET) : line[0] === 'rewrite'

/** The Lua call that maps an instance's redirects back to the route's path; empty if the route has `proxy_redirect`. */
export const prefixFilter = (route: Route): string =>
  !keepsEncoding(route) || route.directives.some(([name]) => name === 'proxy_redirect')
    ? ''
    : `require('prefix').restore('${baseOf(route)?.replace(/\/$/, '')}')`
