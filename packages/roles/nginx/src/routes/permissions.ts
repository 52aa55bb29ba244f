/**
 * Which directories, unix sockets, low ports and local addresses of a node a route may use. Operators write routes, but
 * only an admin may expose these things, by listing them in the settings of the role. Pure.
 */

import { closedRangeOf, isStream, permissionAdvice, streamPortProblem } from '@hivemind/contracts'
import type { Endpoint } from '@hivemind/system'
import type { Config } from '../config.ts'
import type { Route } from './route.ts'
import { permitFor } from './target-rule.ts'

export type LocalPaths = Pick<Config, 'directories' | 'sockets'>

const isIn = (path: string, allowed: readonly string[]): boolean =>
  allowed.some(one => path === one || path.startsWith(`${one}/`))

/** Why a route must not use its directory or socket, by the settings of the role; null when it may. */
export function pathProblem({ targets: [target] }: Pick<Route, 'targets'>, paths: LocalPaths): string | null {
  const setting = (name: keyof LocalPaths): string =>
    `the role's "${name}" setting lists ${paths[name].join(', ') || 'none'}`
  if (target?.type === 'files' && !isIn(target.directory, paths.directories))
    return `files of ${target.directory} are not served: ${setting('directories')}`
  if (target?.type === 'socket' && !isIn(target.path, paths.sockets))
    return `${target.path} gets no requests: ${setting('sockets')}`
  return null
}

/**
 * Whether an address is local to the balancer. TCP routes have always needed a permit for those, even from an admin.
 */
export const isLocalAddress = (host: string): boolean => closedRangeOf(host)?.kind === 'local'

/**
 * Why a route must not use its port or its servers; null when it may.
 *
 * @param found - what the names of its servers lead to
 */
export function permissionProblem(
  route: Route,
  { tcpPermitted }: Pick<Config, 'tcpPermitted'>,
  found: readonly Endpoint[] = []
): string | null {
  if (!isStream(route)) return null
  const problem = streamPortProblem(route, tcpPermitted)
  if (problem !== null) return problem
  const missing = route.targets
    .flatMap(target => (target.type === 'server' ? [target, ...found] : []))
    .filter(({ host }) => isLocalAddress(host))
    .map(permitFor)
    .find(entry => !tcpPermitted.includes(entry))
  return missing === undefined ? null : `the target is local to the balancer: ${permissionAdvice(missing)}`
}
