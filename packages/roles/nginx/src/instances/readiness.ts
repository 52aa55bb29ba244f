/**
 * Whether a balancer is ready for clients. After a boot nginx starts at once, with the instances that it had before,
 * while its node has yet to learn the present ones and to join the networks of guests.
 */
import { runProbe } from '@hivemind/system'
import type { Route } from '../routes/route.ts'
import { endpointOf, instancesOf, type Pools, type View } from '../view.ts'

const PROBE_MS = 1_000
const PROBES_MAX = 200

/**
 * Connects to one instance of each HTTP route on each node.
 *
 * @param sent - the instances that nginx has
 * @returns what it still waits for; empty if it is ready
 */
export async function readinessObstacle (
  routes: readonly Route[], { services, unknownNodes }: Pick<View, 'services' | 'unknownNodes'>, sent: Pools
): Promise<string> {
  if (unknownNodes.length > 0) return `it does not know the services of ${unknownNodes[0]} yet`
  const offered = routes
    .filter(route => route.targets[0]?.type === 'service' && instancesOf(route, services).length > 0)
  const untested = offered.find(route => instancesOf(route, sent).length === 0)
  if (untested !== undefined) return `no instance of route ${untested.name} has passed its test there`
  const samples = new Map(offered.flatMap(route => instancesOf(route, sent)
    .map(instance => [`route ${route.name} on ${instance.node}`, instance] as const)))
  const obstacles = await Promise.all([...samples].slice(0, PROBES_MAX).map(async ([name, instance]) => {
    const { ok } = await runProbe({ type: 'tcp', ...endpointOf(instance) }, { timeoutMs: PROBE_MS })
    return ok ? '' : `it cannot reach the instance of ${name}`
  }))
  return obstacles.find(Boolean) ?? ''
}
