/**
 * Two readiness checks for which agents wait.
 *
 * `admissionOf` says whether an instance that was just updated passes the tests of its routes, and gets traffic. It
 * sends the tests again, because the stored result for that address and port may belong to the previous version.
 *
 * `readinessObstacle` says whether this balancer is ready for clients. After a boot, nginx starts at once with its
 * saved instances, while its node has yet to learn the present ones and to join the networks of guests.
 */
import type { Admission, AdmissionInput } from '@hivemind/role'
import { runProbe } from '@hivemind/system'
import { askNginx } from '../control/client.ts'
import { instancesOf } from '../routes/groups.ts'
import { endpointOf, type Instance, type Pools } from '../routes/instance.ts'
import type { Route } from '../routes/route.ts'
import { poolNameOf } from '../routes/target.ts'
import type { View } from '../view.ts'
import { isWrongAnswer, testInstance } from './test-request.ts'

/** The longest pause of an ejected instance in health.lua, and the wait for a probe. Without clients none comes. */
const EJECTED_MS_MAX = 35_000

/** @param served - the routes that nginx has */
export async function admissionOf(
  { service, node, port, waitedMs }: AdmissionInput,
  served: readonly Route[],
  view: Pick<View, 'services' | 'draining'>
): Promise<Admission> {
  const pool = poolNameOf([{ type: 'service', service, base: null }])
  const routes = served.filter(
    ({ test, targets: [target] }) => test !== '' && target?.type === 'service' && target.service === service
  )
  const isLeaving = view.draining[pool]?.some(one => one.node === node) === true
  if (routes.length === 0 || isLeaving) return { state: 'untested', reason: '' }
  const instance = view.services[pool]?.find(one => one.node === node && one.port === port)
  if (instance === undefined) return { state: 'waiting', reason: `${node} does not offer it at port ${port}` }
  for (const route of routes) {
    const obstacle = (await testObstacle(route, instance)) ?? (await trafficObstacle(route, pool, instance, waitedMs))
    if (obstacle !== null) return obstacle
  }
  return { state: 'admitted', reason: '' }
}

async function testObstacle(route: Route, instance: Instance): Promise<Admission | null> {
  try {
    await testInstance(instance, route)
    return null
  } catch (error) {
    const state = isWrongAnswer(error) ? 'failed' : 'waiting'
    return { state, reason: `the test of route ${route.name} fails: ${route.test}: ${(error as Error).message}` }
  }
}

interface Choice {
  readonly instances: Readonly<Record<string, { readonly id: string; readonly ejected?: true }>>
}

/** Whether nginx still sends no traffic to the instance. A restart under load gets an instance ejected for a while. */
async function trafficObstacle(
  { name }: Route,
  pool: string,
  { id }: Instance,
  waitedMs: number
): Promise<Admission | null> {
  const { text } = await askNginx('GET', `/choice?${new URLSearchParams({ route: name, pool })}`)
  // Lua writes an empty list as an object.
  const known = Object.values((JSON.parse(text) as Choice).instances).find(one => one.id === id)
  if (known === undefined) return { state: 'waiting', reason: `route ${name} does not have the instance yet` }
  const isEjected = known.ejected === true && waitedMs < EJECTED_MS_MAX
  return isEjected ? { state: 'waiting', reason: `route ${name} has ejected the instance` } : null
}

const PROBE_MS = 1_000
const PROBES_MAX = 200

/** Between two routers there may never be a path, so no wait would help. */
const isAwaited = ({ nat }: Instance): boolean => nat !== 'tunnelled' && nat !== 'unusable'

/**
 * Connects to one instance of each HTTP route on each node.
 *
 * @param sent - the instances that nginx has
 * @returns what it still waits for; empty if it is ready
 */
export async function readinessObstacle(
  routes: readonly Route[],
  { services, unknownNodes }: Pick<View, 'services' | 'unknownNodes'>,
  sent: Pools
): Promise<string> {
  if (unknownNodes.length > 0) return `it does not know the services of ${unknownNodes[0]} yet`
  const offered = routes.filter(
    route => route.targets[0]?.type === 'service' && instancesOf(route, services).some(isAwaited)
  )
  const untested = offered.find(route => instancesOf(route, sent).length === 0)
  if (untested !== undefined) return `no instance of route ${untested.name} has passed its test there`
  const samples = new Map(
    offered.flatMap(route =>
      instancesOf(route, sent)
        .filter(isAwaited)
        .map(instance => [`route ${route.name} on ${instance.node}`, instance] as const)
    )
  )
  const obstacles = await Promise.all(
    [...samples].slice(0, PROBES_MAX).map(async ([name, instance]) => {
      const { ok } = await runProbe({ type: 'tcp', ...endpointOf(instance) }, { timeoutMs: PROBE_MS })
      return ok ? '' : `it cannot reach the instance of ${name}`
    })
  )
  return obstacles.find(Boolean) ?? ''
}
