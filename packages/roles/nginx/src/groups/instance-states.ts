/** How far each instance of a route with groups has come on this balancer, also one that is in no group. Pure. */
import type { InstanceReport } from '@hivemind/contracts'
import type { InstanceTests } from '../baselines/instance-tests.ts'
import type { Route } from '../routes/route.ts'
import type { Instance, Pools, View } from '../view.ts'
import { targetPool } from './membership.ts'

export interface InstanceState extends Omit<InstanceReport, 'open'> { readonly instance: Instance }

export interface Balancing {
  /** The instances of services that have passed their checks and tests. */
  readonly passed: Pools
  /** Those that get the requests of a route. */
  readonly serving: (route: Route) => readonly Instance[]
  /** Whether a route may use an instance at all. */
  readonly isUsable: (route: Route, instance: Instance) => boolean
  readonly tests: Pick<InstanceTests, 'verdictOf'>
}

export function instanceStates (
  route: Route, view: Pick<View, 'offered' | 'services' | 'draining'>, balancing: Balancing
): readonly InstanceState[] {
  const pool = targetPool(route)
  const keysOf = (instances: readonly Instance[] = []): ReadonlySet<string> => new Set(instances.map(keyOf))
  const [serving, passed] = [keysOf(balancing.serving(route)), keysOf(balancing.passed[pool])]
  const [healthy, draining] = [keysOf(view.services[pool]), keysOf(view.draining[pool])]
  const stateOf = (instance: Instance): Omit<InstanceState, 'instance'> => {
    const key = keyOf(instance)
    if (serving.has(key)) return { state: 'serving', problem: '' }
    if (draining.has(key)) return { state: 'draining', problem: '' }
    if (!healthy.has(key) && !passed.has(key)) return waiting('it has not passed its check, or its node is away')
    if (!balancing.isUsable(route, instance)) return waiting(`the route may not use the address ${instance.id}`)
    return balancing.tests.verdictOf(route, instance) ??
      (passed.has(key) ? { state: 'ready', problem: '' } : waiting('it has not passed the test of another route'))
  }
  const all = [...balancing.passed[pool] ?? [], ...view.offered[pool] ?? []]
  return [...new Map(all.map(one => [keyOf(one), one])).values()].map(instance => ({ instance, ...stateOf(instance) }))
}

/** The facts of a lost node still have its guests when others have got their addresses. */
const keyOf = ({ id, name }: Instance): string => `${id} ${name}`

const waiting = (problem: string): Omit<InstanceState, 'instance'> => ({ state: 'waiting', problem })
