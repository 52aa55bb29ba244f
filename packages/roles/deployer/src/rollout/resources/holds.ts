/** When the balancers hold the requests of a route, because its replicas stop on purpose and others follow. Pure. */
import { type RouteGroup, RUNTIME_OPTIONS } from '@hivemind/contracts'
import type { ResourceRow } from '@hivemind/role'
import { listOf, type Replica } from '../cluster.ts'
import type { Situation, Version } from '../situation.ts'
import { LIMITS_MS } from '../timers.ts'

export interface RouteUsers {
  /** The revision that is to have the route; undefined if the route goes. */
  readonly target: Version | undefined
  /** The live replicas of the services that have it, and those of any service that make way for another revision. */
  readonly live: readonly Replica[]
  readonly yielding: ReadonlySet<Replica>
}

const isMoving = ({ row }: Replica): boolean => Boolean(row.definition['moveTo'])

function isServed (route: ResourceRow, { cluster }: Situation): boolean {
  const { instance } = cluster.standingOf(route)
  return listOf<RouteGroup>(route.definition['groups'])
    .some(({ instances = [] }) => instances.some(name => instance(name).state === 'serving'))
}

/** A hold begins before the last replica stops, and lasts until all balancers have another. A crash begins none. */
export function isHeld (route: ResourceRow, { target, live, yielding }: RouteUsers, at: Situation): boolean {
  // A balancer of 0.1.2 would leave out a route with the field.
  const isKnown = at.cluster.view.capabilities?.includes(RUNTIME_OPTIONS) === true
  if (!isKnown || target === undefined || target.replicas === 0) return false
  if (at.awaitsSwitch(target) || live.some(one => yielding.has(one) || isMoving(one))) return true
  return route.definition['hold'] === true && !isServed(route, at) &&
    !at.timers.hasLasted(`hold ${route.id}`, LIMITS_MS.gate)
}
