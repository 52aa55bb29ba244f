/** The rate limit of a route, as configuration of nginx. Pure. */
import { clientVariable, parseRate, type RouteDefinition } from '@hivemind/contracts'

type LimitFields = Pick<RouteDefinition, 'rate' | 'rateBy' | 'burst' | 'limitsLiftedUntil'>

/**
 * The call that checks the limit of a route for each request, in Lua; empty for none.
 *
 * @param client - the variable of Lua that has its address, if nginx does not know that yet
 * @throws {SyntaxError} when the rate or `rateBy` is invalid
 */
export function limitCheck({ rate, rateBy, burst, limitsLiftedUntil }: LimitFields, client = ''): string {
  const variable = clientVariable(rateBy)
  if (rate === '') return ''
  const { count, seconds } = parseRate(rate)
  const liftedUntil = limitsLiftedUntil === '' ? 0 : Math.ceil(Date.parse(limitsLiftedUntil) / 1_000)
  const values = [variable === null ? 'nil' : `'${variable}'`, seconds / count, burst || count, liftedUntil]
  return `require('rate_limit').check(${[...values, ...(client === '' ? [] : [client])].join(', ')})`
}

/**
 * Lines for a server with rate limits. Internal requests, as for an index or error page, must not be counted. They are
 * recognised here, before any rewrite, because nginx calls every rewritten request internal.
 */
export const limitLines = (routes: ReadonlyArray<Pick<LimitFields, 'rate'>>): string =>
  routes.every(({ rate }) => rate === '')
    ? ''
    : '    set_by_lua_block $hive_internal { return ngx.req.is_internal() and 1 or 0 }\n'
