/**
 * Tells the agent of an instance that was just updated whether it passes the tests of its routes, and gets traffic.
 *
 * The test is sent anew: at the same address and port, the result of the version before still counts for nginx.
 */
import type { Admission, AdmissionInput } from '@hivemind/role'
import { askNginx } from '../nginx/control-client.ts'
import type { Route } from '../routes/route.ts'
import { poolOf } from '../routes/target.ts'
import type { Instance, View } from '../view.ts'
import { isWrongAnswer, testInstance } from './measurement.ts'

/** The longest pause of an ejected instance in health.lua, and the wait for a probe. Without clients none comes. */
const EJECTED_MS_MAX = 35_000

/** @param served - the routes that nginx has */
export async function admissionOf (
  { service, node, port, waitedMs }: AdmissionInput, served: readonly Route[], view: Pick<View, 'services' | 'draining'>
): Promise<Admission> {
  const pool = poolOf([{ type: 'service', service, base: null }])
  const routes = served.filter(({ test, targets: [target] }) =>
    test !== '' && target?.type === 'service' && target.service === service)
  const isLeaving = view.draining[pool]?.some(one => one.node === node) === true
  if (routes.length === 0 || isLeaving) return { state: 'untested', reason: '' }
  const instance = view.services[pool]?.find(one => one.node === node && one.port === port)
  if (instance === undefined) return { state: 'waiting', reason: `${node} does not offer it at port ${port}` }
  for (const route of routes) {
    const obstacle = await testObstacle(route, instance) ?? await trafficObstacle(route, pool, instance, waitedMs)
    if (obstacle !== null) return obstacle
  }
  return { state: 'admitted', reason: '' }
}

async function testObstacle (route: Route, instance: Instance): Promise<Admission | null> {
  try {
    await testInstance(instance, route)
    return null
  } catch (error) {
    const state = isWrongAnswer(error) ? 'failed' : 'waiting'
    return { state, reason: `the test of route ${route.name} fails: ${route.test}: ${(error as Error).message}` }
  }
}

interface Choice { readonly instances: Readonly<Record<string, { readonly id: string, readonly ejected?: true }>> }

/** A restart under load gets an instance ejected. */
async function trafficObstacle (
  { name }: Route, pool: string, { id }: Instance, waitedMs: number
): Promise<Admission | null> {
  const { text } = await askNginx('GET', `/choice?${new URLSearchParams({ route: name, pool })}`)
  // Lua writes an empty list as an object.
  const known = Object.values((JSON.parse(text) as Choice).instances).find(one => one.id === id)
  if (known === undefined) return { state: 'waiting', reason: `route ${name} does not have the instance yet` }
  const isEjected = known.ejected === true && waitedMs < EJECTED_MS_MAX
  return isEjected ? { state: 'waiting', reason: `route ${name} has ejected the instance` } : null
}
