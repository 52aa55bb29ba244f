/**
 * Which ports and targets TCP and UDP routes may use. An admin decides that, and an operator writes routes. Pure.
 *
 * Balancers also skip an instance that another node has registered at a local address, unless that node advertises it
 * as its own. They skip those with an IPv6 zone too, and those that lead back to the balancer.
 */
import { BlockList } from 'node:net'
import { isStream, permissionAdvice, streamPortProblem } from '@hivemind/contracts'
import { ipFamily } from '@hivemind/role'
import type { Endpoint } from '@hivemind/system'
import type { Config } from '../config.ts'
import { canonicalAddress } from '../listeners/sockets.ts'
import type { Route } from '../routes/route.ts'
import { serverId } from '../routes/target.ts'

const LOCAL = new BlockList()
LOCAL.addSubnet('0.0.0.0', 8)
LOCAL.addSubnet('127.0.0.0', 8)
LOCAL.addSubnet('169.254.0.0', 16)
LOCAL.addSubnet('::', 127, 'ipv6')
LOCAL.addSubnet('fe80::', 10, 'ipv6')

/** Loopback, unspecified or link-local. What listens there often trusts everybody who reaches it. */
export const isLocalAddress = (host: string): boolean =>
  ipFamily(host) !== 0 && LOCAL.check(host, ipFamily(host) === 4 ? 'ipv4' : 'ipv6')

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
    .map(({ host, port }) => `tcp://${serverId({ host: canonicalAddress(host), port })}`)
    .find(entry => !tcpPermitted.includes(entry))
  return missing === undefined ? null : `the target is local to the balancer: ${permissionAdvice(missing)}`
}
