/**
 * Moves routes from one application to another, for `apply --take-from`. A route is changed and never removed, so it
 * has no gap and keeps its access rules. Pure.
 *
 * 1. `testing`: the routes stay with their owner. The balancers test the new replicas at *probes*, which are routes on
 *    the same hosts that pass no request on. So a release that fails has changed nothing.
 * 2. `adopting`: the release has passed. The routes get their new owner and its rules, and keep their replicas, because
 *    a balancer follows new replicas at once, but a new password only with a reload.
 * 3. `switching`: the routes lead to the new replicas.
 * 4. `done`: the probes are removed.
 *
 * The former owner notes the routes as `ceded`, since its releases still name them.
 */
import { isDeepStrictEqual } from 'node:util'
import { ROUTE, type RouteGroup } from '@hivemind/contracts'
import type { ResourceRow } from '@hivemind/role'
import { servicesOf } from '../../state/applications.ts'
import { type Ingress, ingressesOf, PROBE_PATH, probeOf, TAGS, targetsOf } from '../../state/names.ts'
import { isAdminOnly } from '../../state/ownership.ts'
import { listOf, type Snapshot } from '../../state/snapshot.ts'
import { create, type Operation, patch } from '../model/operations.ts'
import type { RolloutState } from '../model/rollout-state.ts'
import { areLoaded, ownRoute } from '../services/gates.ts'
import { filedSettings, withoutSettings, withSettings } from './route-settings.ts'

type Definition = ResourceRow['definition']

export type TakeoverStep = 'testing' | 'adopting' | 'switching' | 'done'

/** All routes take each step together, or two hosts that swap their redirect would send clients in a circle. */
export function takeoverStep(taken: readonly Ingress[], rollout: RolloutState): TakeoverStep {
  const { takeover, snapshot, isTrial } = rollout
  const hasSwitched = (one: Ingress): boolean =>
    isDeepStrictEqual(ownRoute(one, rollout)?.definition['to'], targetsOf(one))
  if (takeover === undefined || taken.every(hasSwitched)) return 'done'
  const probes = taken.filter(({ redirect }) => redirect === undefined).map(one => ownRoute(probeOf(one), rollout))
  if (isTrial || !probes.every(probe => probe !== undefined && isServed(probe, rollout))) return 'testing'
  const rows = taken.flatMap(({ key }) => snapshot.routeWith(key) ?? [])
  const foreign = rows.filter(({ tags }) => tags[TAGS.app] !== rollout.name)
  if (foreign.length === 0) return areLoaded(rows, rollout) ? 'switching' : 'adopting'
  // The order was checked against the owner and the rights of that time.
  const mayTake = takeover.isByAdmin || !isAdminOnly({ snapshot, name: takeover.from })
  return mayTake && foreign.every(({ tags }) => tags[TAGS.app] === takeover.from) ? 'adopting' : 'testing'
}

/** Whether the balancers have a replica for the requests of a route. */
export function isServed(route: ResourceRow, { snapshot }: RolloutState): boolean {
  const { instance } = snapshot.routeStatus(route)
  return listOf<RouteGroup>(route.definition['groups']).some(({ instances = [] }) =>
    instances.some(name => instance(name).state === 'serving')
  )
}

export const isProbe = ({ definition, tags }: ResourceRow): boolean =>
  tags[TAGS.service] === undefined && String(definition['path']).endsWith(PROBE_PATH)

/** The fields that say how balancers reach and test the replicas of a route. */
const PROBE_FIELDS = ['to', 'groups', 'test', 'protocol', 'tls', 'https', 'requestHeaders']

const picked = (definition: Definition, isPicked: (name: string) => boolean): Definition =>
  Object.fromEntries(Object.entries(definition).filter(([name]) => isPicked(name)))

/** @param wanted - the definition that the real route will get */
export function planProbe(ingress: Ingress, wanted: Definition, rollout: RolloutState): Operation[] {
  const { match, route, key } = probeOf(ingress)
  const fields = picked(wanted, name => PROBE_FIELDS.includes(name))
  const definition = { ...fields, ...match, maintenance: 'This address only tests a new release.' }
  const row = ownRoute({ key }, rollout)
  const reason = `it tests the replicas that take over ${ingress.route}`
  if (row === undefined)
    return [create(ROUTE.name, route, { definition, keys: [key], tags: { [TAGS.app]: rollout.name } }, reason)]
  return isDeepStrictEqual({ ...row.definition, ...definition }, row.definition) ? [] : [patch(row, definition, reason)]
}

/**
 * A route with the access rules of its wanted definition. It keeps the other settings of the old file for the old
 * replicas, and they stay marked as a file's, so that the switch ends them.
 */
export function adopted(wanted: Definition, { definition }: ResourceRow): Definition {
  const filed = filedSettings(definition)
  const isForReplicas = (name: string): boolean => ['to', 'groups', 'test'].includes(name)
  return withSettings(
    { ...picked(withoutSettings(wanted), name => !isForReplicas(name)), ...picked(definition, isForReplicas) },
    { ...picked(definition, name => filed.includes(name)), ...picked(wanted, name => name === 'allow') }
  )
}

/** The names of the routes that the releases of an application name, and that others have taken over. */
export function cededBy(name: string, snapshot: Snapshot): string[] {
  const application = snapshot.applications.get(name)
  if (application === undefined) return []
  const { serving, wanted, ceded = [] } = application.app
  const named = [...new Set([serving, wanted])].flatMap(release => servicesOf(application, release))
  return [
    ...new Set(
      named
        .flatMap(one => ingressesOf(name, one))
        .flatMap(({ key, route }) => {
          const owner = snapshot.routeWith(key)?.tags[TAGS.app]
          if (owner === name) return []
          const other = snapshot.applications.get(owner ?? '')
          return ceded.includes(route) || other?.releases.get(other.app.serving)?.takes?.from === name ? route : []
        })
    )
  ].sort()
}

export function planCeded({ name, application, snapshot }: RolloutState): Operation[] {
  const ceded = cededBy(name, snapshot)
  if (application === undefined || isDeepStrictEqual(ceded, application.app.ceded ?? [])) return []
  return [patch(application.row, { ceded }, 'routes have moved between it and another application')]
}
