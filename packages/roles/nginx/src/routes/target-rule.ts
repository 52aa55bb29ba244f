/**
 * The target rule keeps operators from pointing a route or shadow at a closed address. Closed addresses are those that
 * only the balancer can reach, such as its loopback interface; `closedRangeOf` lists them. The services of admin-only
 * applications are closed too. Admins may use both. Pure.
 *
 * The log does not say who has written a resource. So the targets of an admin are listed in the field `adminTargets`,
 * which operators cannot write, and all other targets count as an operator's.
 */

import { isDeepStrictEqual } from 'node:util'
import { type AdminNetwork, closedRangeOf, permissionAdvice } from '@hivemind/contracts'
import type { ResourceRow } from '@hivemind/role'
import type { Endpoint } from '@hivemind/system'
import { canonicalAddress } from '@hivemind/system/sockets'
import { clustersOf } from './clusters.ts'
import type { Route } from './route.ts'
import { serverId } from './target.ts'

/** A capability. The log lists it once the role has a manifest with `adminTargets`. */
export const TARGET_RULE = 'nginx.target-rule/1'

/** A capability. The log lists it once all balancers keep services in `adminTargets`. */
export const CLOSED_SERVICES = 'nginx.closed-services/1'

/** A service of an admin-only application. */
export interface ClosedService {
  readonly service: string
  readonly application: string
}

export interface TargetRule {
  /** The setting `tcpPermitted`. */
  readonly permitted: readonly string[]
  readonly networks: readonly AdminNetwork[]
  readonly services: readonly ClosedService[]
  /** What still has an earlier release, so that `adminTargets` cannot be written; null once the upgrade is finished. */
  readonly behind: 'manifest' | null
}

/** A server with the entry of `to` or `clusters` that names it. */
export interface NamedServer extends Endpoint {
  readonly text: string
  readonly isExempt?: boolean
}

export const permitFor = ({ host, port }: Endpoint): string =>
  `tcp://${serverId({ host: canonicalAddress(host), port })}`

/** Why an operator must not have a balancer connect to an address; null if anybody may, and for a name. */
export function closedProblem(endpoint: Endpoint, { permitted, networks }: TargetRule): string | null {
  const closed = closedRangeOf(endpoint.host, networks)
  return closed === undefined || permitted.includes(permitFor(endpoint)) ? null : `${endpoint.host} is ${closed.what}`
}

export const refusalText = (problem: string, endpoint: Endpoint): string =>
  `${problem}: ${permissionAdvice(permitFor(endpoint))}`

export type Targets = Pick<Route, 'to' | 'targets' | 'clusters' | 'adminTargets' | 'inheritedTargets'>

/** The servers, buckets and other clusters of a route, or the servers of a shadow. */
export const serversOf = (one: Targets): readonly NamedServer[] => [
  ...one.targets.flatMap((target, index) => ('host' in target ? [{ ...target, text: one.to[index] ?? '' }] : [])),
  ...clustersOf(one).map(cluster => ({ ...cluster, text: cluster.url }))
]

/** The closed service of a route or shadow, with its entry of `to`. A service is always the only target. */
export function closedServiceOf(
  { to: [text = ''], targets: [target] }: Targets,
  { services }: TargetRule
): (ClosedService & { readonly text: string }) | undefined {
  const closed = services.find(({ service }) => target?.type === 'service' && target.service === service)
  return closed && { ...closed, text }
}

export const closedServiceText = ({ service, application }: ClosedService): string =>
  `${service} is a service of the admin-only application ${application}`

/** Why an operator must not lead a route or shadow to its service; null if that is open, or was its target before. */
export function serviceProblem(after: Targets, before: Targets | undefined, rule: TargetRule): string | null {
  const closed = closedServiceOf(after, rule)
  if (closed === undefined || before?.to.includes(closed.text) === true) return null
  return `${closedServiceText(closed)}, so only an admin may send requests there`
}

/** The servers that a write adds, and that no admin has chosen. Existing servers must not block unrelated changes. */
export function addedServers(after: Targets, before: Targets | undefined): readonly NamedServer[] {
  const present = before === undefined ? [] : serversOf(before).map(({ text }) => text)
  return serversOf(after).filter(({ text, isExempt }) => isExempt !== true && !present.includes(text))
}

/** Why a write needs a permit, unless an admin chooses its targets. Names are checked when they are used. */
export function writeProblem(after: Targets, before: Targets | undefined, rule: TargetRule): string | null {
  for (const server of rule.behind === null ? addedServers(after, before) : []) {
    const problem = closedProblem(server, rule)
    if (problem !== null) return refusalText(problem, server)
  }
  return null
}

/** The fields of routes and shadows that decide neither who reaches a target, nor with which requests. */
const TUNING_FIELDS: ReadonlySet<string> = new Set([
  'sticky',
  'slots',
  'timeoutSeconds',
  'streaming',
  'bodyMiB',
  'maintenance',
  'rate',
  'rateBy',
  'burst',
  'spread',
  'slowPaths',
  'limitsLiftedUntil',
  'limitsLiftedFor',
  'capacity',
  'purges',
  'hsts',
  'compress',
  'percent',
  'ignoreFields'
])

/** The changed fields that need an admin if a target is closed. A new field needs one until it is listed above. */
export function guardedChanges(after: Targets, before: Targets | undefined): readonly string[] {
  const fieldsOf = (one: object = {}): ReadonlyMap<string, unknown> => new Map(Object.entries(one))
  const next = fieldsOf(after)
  const present = fieldsOf(before)
  return [...new Set([...next.keys(), ...present.keys()])]
    .filter(name => name !== 'targets' && !TUNING_FIELDS.has(name)) // `targets` only repeats `to`.
    .filter(name => !isDeepStrictEqual(next.get(name), present.get(name)))
}

type Definition = ResourceRow['definition']

/** Whether an admin's write can approve targets. For a server with `tcp://`, even an admin needs a permit. */
export const isApprovable = ({ targets }: Targets): boolean => !targets.some(target => 'tcp' in target)

/**
 * The definition with updated `adminTargets` and `inheritedTargets`. Targets that the route no longer has are dropped.
 *
 * @param chosen - entries that an admin has just named
 */
export function withChosenTargets(
  definition: Definition,
  route: Targets,
  chosen: readonly string[],
  rule: TargetRule
): Definition {
  const { adminTargets: _admin, inheritedTargets: _inherited, ...rest } = definition
  const texts = [...new Set([closedServiceOf(route, rule) ?? [], serversOf(route)].flat().map(({ text }) => text))]
  const adminTargets = texts.filter(text => route.adminTargets?.includes(text) === true || chosen.includes(text))
  const inheritedTargets = texts.filter(text => route.inheritedTargets?.includes(text) && !adminTargets.includes(text))
  return {
    ...rest,
    ...(adminTargets.length > 0 && { adminTargets }),
    ...(inheritedTargets.length > 0 && { inheritedTargets })
  }
}
