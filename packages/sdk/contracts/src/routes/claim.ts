/** The rules for a role that writes routes on behalf of operators, such as which ports those may have. Pure. */

import { publishersOf, readFacts } from '../topic.ts'
import { type BalancerState, ROUTE_GROUPS } from './groups.ts'
import { isUdp, type Match, matchProblem, streamPortOf } from './match.ts'
import { ROUTES } from './route.ts'

/** For `allow`: RFC 1918, unique local addresses (RFC 4193), and loopback. */
export const PRIVATE_NETWORKS: readonly string[] = [
  '10.0.0.0/8',
  '172.16.0.0/12',
  '192.168.0.0/16',
  '127.0.0.0/8',
  'fc00::/7',
  '::1'
]

/** For `timeoutSeconds` of TCP routes. The connection pools of applications keep idle connections for hours. */
export const TCP_IDLE_SECONDS = 86_400

const FIRST_UNPRIVILEGED_PORT = 1_024
/** The ports of VXLAN, WireGuard and the guests' resolvers. They look free until a node gets its first network. */
const RESERVED_UDP = [
  [4_789, 4_789],
  [7_400, 7_499]
] as const

export const permissionAdvice = (entry: string): string =>
  `an admin must add ${entry} to the "tcpPermitted" setting of the nginx role`

/**
 * Why a route of TCP or UDP may not have its port; null when it may.
 *
 * @param permitted - such as `tcp:25`
 */
export function streamPortProblem(match: Pick<Match, 'host'>, permitted: readonly string[]): string | null {
  const port = streamPortOf(match) ?? 0
  if (isUdp(match) && RESERVED_UDP.some(([first, last]) => port >= first && port <= last))
    return 'the port is reserved for guest networks'
  return port >= FIRST_UNPRIVILEGED_PORT || permitted.includes(match.host)
    ? null
    : `the port is below ${FIRST_UNPRIVILEGED_PORT}: ${permissionAdvice(match.host)}`
}

/**
 * Why balancers would not serve a route with groups for this match; null when they would. Whether another route has
 * the match is decided by its unique key.
 *
 * @param state - of a role that watches the topics `ROUTES` and `ROUTE_GROUPS`
 */
export function routeClaimProblem(match: Match, { members, feeds }: BalancerState): string | null {
  const balancers = publishersOf(ROUTES, members)
  if (balancers.length > publishersOf(ROUTE_GROUPS, balancers).length)
    return 'the nginx role still has the manifest of an earlier release: hivemind upgrade finish'
  const port = streamPortOf(match)
  if (port === null) return matchProblem(match)
  const facts = readFacts(ROUTES, feeds)
  const settings = balancers.flatMap(({ id }) => facts.get(id)?.facts.ports ?? [])
  if (!isUdp(match) && settings.some(({ own }) => own.includes(port)))
    return `the balancers serve HTTP on port ${port}: use a route with a host name, or another port`
  return (
    streamPortProblem(
      match,
      settings.flatMap(({ permitted }) => permitted)
    ) ?? matchProblem(match)
  )
}
