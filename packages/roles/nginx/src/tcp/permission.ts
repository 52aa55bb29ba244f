/**
 * Which ports and targets TCP and UDP routes may use. An admin decides that, and an operator writes routes. Pure.
 *
 * Balancers also skip an instance that another node has registered at a local address, unless that node advertises it
 * as its own. They skip those with an IPv6 zone too, and those that lead back to the balancer.
 */
import { closedRangeOf, isStream, permissionAdvice, streamPortProblem } from '@hivemind/contracts'
import type { Endpoint } from '@hivemind/system'
import type { Config } from '../config.ts'
import type { Route } from '../routes/route.ts'
import { permitFor } from '../targets/rule.ts'

/** No route of TCP has ever reached one without a permit, so none is exempt. */
export const isLocalAddress = (host: string): boolean => closedRangeOf(host)?.kind === 'local'

/**
 * Why a route must not use its port or its servers; null when it may.
 *
 * @param found - what the names of its servers lead to
 */
export function permissionProblem (
  route: Route, { tcpPermitted }: Pick<Config, 'tcpPermitted'>, found: readonly Endpoint[] = []
): string | null {
  if (!isStream(route)) return null
  const problem = streamPortProblem(route, tcpPermitted)
  if (problem !== null) return problem
  const missing = route.targets.flatMap(target => target.type === 'server' ? [target, ...found] : [])
    .filter(({ host }) => isLocalAddress(host))
    .map(permitFor)
    .find(entry => !tcpPermitted.includes(entry))
  return missing === undefined ? null : `the target is local to the balancer: ${permissionAdvice(missing)}`
}
