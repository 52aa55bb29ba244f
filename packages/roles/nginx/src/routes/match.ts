/** Which route a request gets, by the host and the pattern of the path. Pure. */
import { createHash } from 'node:crypto'
import { bySpecificity, hostRank, type Match, routeKey, routeName } from '@hivemind/contracts'

const digestOf = (text: string): string => createHash('sha256').update(text).digest('hex')

export const uniqueKeyOf = (match: Match): string => routeKey(match, digestOf)
export const routeNameOf = (match: Match): string => routeName(match, digestOf)

/** The number of segments in the path. */
export const depthOf = ({ path }: Pick<Match, 'path'>): number => (path === '/' ? 0 : path.split('/').length - 1)

/** A regular expression for what begins with a path, for nginx and for JavaScript; empty for `/`. */
export const prefixPattern = (path: string): string =>
  path === '/' ? '' : path.replaceAll(/[.+]/g, '\\$&').replaceAll('*', '[^/]+')

/**
 * Matches the path and all below it, also with line breaks, and captures what follows as the variable `$hive_rest` of
 * nginx.
 */
export const pathPattern = (path: string): string => `^${prefixPattern(path)}(?:/(?<hive_rest>[\\s\\S]*))?$`

/** Whether any host can match both of two patterns. */
export const hostsOverlap = (one: string, other: string): boolean =>
  hostRank(one, other) >= 0 || hostRank(other, one) >= 0

/**
 * The route that nginx uses for a request: of those with the best matching host, the one with the most specific path.
 *
 * @param path - decoded, without a query
 */
export function findRoute<Route extends Match>(routes: readonly Route[], host: string, path: string): Route | null {
  const ranks = routes.map(route => hostRank(route.host, host))
  const best = ranks.reduce((one, other) => Math.max(one, other), -1)
  if (best < 0) return null
  return (
    routes
      .filter((_, index) => ranks[index] === best)
      .sort(bySpecificity)
      .find(route => new RegExp(pathPattern(route.path)).test(path)) ?? null
  )
}
