/**
 * The routes of an application, which list the replicas that get requests. Pure.
 *
 * During a rollout, a route has the test of the new revision, which an old replica that restarts must also pass. A
 * service that takes over only some routes of another answers them with 503 until it has passed.
 */
import { isDeepStrictEqual } from 'node:util'
import {
  type ApplicationSettings, isUdp, PRIVATE_NETWORKS, ROUTE, type RouteGroup, TCP_IDLE_SECONDS
} from '@hivemind/contracts'
import type { ResourceRow } from '@hivemind/role'
import { listOf, type Replica } from '../cluster.ts'
import { entrancesOf, groupName, TAGS } from '../names.ts'
import { instanceName, isFollowed, routeOf } from '../services/gates.ts'
import { leadsTo } from '../services/offers.ts'
import type { Outcome } from '../services/order.ts'
import type { RouteOwner, Situation, Version } from '../situation.ts'
import { isHeld, type RouteUsers } from './holds.ts'
import { withPurge } from './purges.ts'
import { withoutSettings, withSettings } from './route-settings.ts'

/** A revision that has a route. Of several, the one with the highest rank says where it leads. */
interface Claim extends RouteOwner {
  readonly outcome: Outcome
  readonly rank: number
  /** Of all services, since one that was renamed makes way for another. */
  readonly yielding: ReadonlySet<Replica>
}

type Claims = [Claim, ...Claim[]]

const RANK = { coming: 0, fallback: 1, current: 2, target: 3 } as const

/** Each once: the current one, that to go back to, and the target if it has begun. */
function versionsOf ({ current, service: { fallback }, next }: Outcome): readonly Version[] {
  const versions = [current, fallback, next?.version].flatMap(one => one ?? [])
  return versions.filter((one, at) => versions.findIndex(({ revision }) => revision === one.revision) === at)
}

function rankOf (version: Version, { current, service: { target, fallback } }: Outcome): number {
  if (version === current) return version === target ? RANK.target : RANK.current
  return version === fallback ? RANK.fallback : RANK.coming
}

/** By the key of the route, the highest rank first. */
function claimsOf (outcomes: readonly Outcome[], { name: app }: Situation): ReadonlyMap<string, Claims> {
  const yielding = new Set(outcomes.flatMap(outcome => [...outcome.yielding]))
  const claims = outcomes.flatMap(outcome => versionsOf(outcome).flatMap(version => entrancesOf(app, version)
    .map((entrance): Claim => ({ version, entrance, outcome, yielding, rank: rankOf(version, outcome) }))))
  const sorted = claims.sort((one, other) => other.rank - one.rank)
  return Map.groupBy(sorted, ({ entrance }) => entrance.key) as Map<string, Claims>
}

/** Those of the service that has the route. */
function groupsOf ({ entrance, outcome, yielding }: Claim, at: Situation): readonly RouteGroup[] {
  const { current, next, replicas, service: { fallback, isCanary } } = outcome
  const versions = versionsOf(outcome)
    .filter(one => entrancesOf(at.name, one).some(({ offer }) => offer === entrance.offer))
  // If the new revision does not have the route, the old one serves it until the release has passed.
  const main = versions.find(one => one === current || (one === fallback && current !== undefined))
  const isShared = isCanary && at.phase === 'canary' && main !== next?.version
  const canary = isShared ? versions.find(one => one === next?.version) : undefined
  const share = canary === undefined ? 0 : at.canaryPercent
  const group = (version: Version, weight: number, listed: readonly Replica[]): RouteGroup =>
    ({ name: groupName(version), weight, instances: listed.map(instanceName).sort() })
  return versions.toSorted((one, other) => one.number - other.number).map(version => {
    if (version === canary) return group(version, share, next?.members ?? [])
    if (version !== main) return group(version, 0, [])
    const own = replicas.filter(one => one.revision === version.revision && !yielding.has(one))
    return group(version, 100 - share, own.filter(one => version === current ? one.isLive : one.isStarted))
  })
}

/** A group without requests stays during a trial, since the balancers keep its figures. */
function allGroupsOf (claims: Claims, at: Situation): readonly RouteGroup[] {
  const own = groupsOf(claims[0], at)
  const others = new Set(claims.map(({ version }) => groupName(version)))
  for (const { name } of own) others.delete(name)
  return [...own, ...[...others].sort().map(name => ({ name, weight: 0, instances: [] }))]
}

/** A route keeps the former name of a renamed service until the replicas that have only that one have ended. */
function targetOf ({ entrance, version, outcome }: Claim, present: ResourceRow | undefined, at: Situation): unknown {
  const own = outcome.replicas.filter(({ revision }) => revision === version.revision)
  const isKept = present !== undefined && at.phase !== 'done' && own.length > 0 &&
    own.every(replica => leadsTo(present, replica, entrance))
  return isKept ? present.definition['to'] : [`service:${entrance.offer}`]
}

/** New replicas have to pass the test of their own revision. */
function testOf (claims: Claims, present: ResourceRow | undefined): string {
  const coming = claims.find(({ version, entrance, outcome: { next } }) =>
    version.revision === next?.version.revision && (entrance.offer === claims[0].entrance.offer ||
      (present !== undefined && next.members.some(replica => leadsTo(present, replica, entrance)))))
  return (coming ?? claims[0]).entrance.test
}

const isOfTarget = ({ version, outcome }: Claim): boolean => version.revision === outcome.service.target?.revision

/** Those of a failed release go at once: if the balancers refuse them, no other replica can pass its gates. */
const settingsOf = (claims: Claims, at: Situation): ApplicationSettings | undefined =>
  (at.isTrial ? claims[0] : claims.find(isOfTarget) ?? claims[0]).entrance.settings

/** During a trial, the old revision may come back while the new one still waits for its dependencies. */
const usersOf = (claims: Claims, at: Situation): RouteUsers => ({
  target: claims.find(isOfTarget)?.version ?? (at.isTrial ? claims[0].version : undefined),
  live: claims.flatMap(({ outcome }) => outcome.replicas.filter(({ isLive }) => isLive)),
  yielding: claims[0].yielding
})

/** People may change what the file does not name with `route change`, and limit the networks further. */
function definitionOf (claims: Claims, present: ResourceRow | undefined, at: Situation): ResourceRow['definition'] {
  const { match, isHttp, isPublic } = claims[0].entrance
  const { allow, hold: _hold, ...others } =
    withoutSettings(present?.definition ?? (isHttp || isUdp(match) ? {} : { timeoutSeconds: TCP_IDLE_SECONDS }))
  const isOwnList = listOf(allow).length === 0 || isDeepStrictEqual(allow, PRIVATE_NETWORKS)
  // Each change of a TCP route reloads nginx, and it has no figures to keep.
  const groups = allGroupsOf(claims, at).filter(({ weight }) => isHttp || weight > 0)
  const hold = isHttp && present !== undefined && isHeld(present, usersOf(claims, at), at)
  return withSettings({
    ...others, ...match, to: targetOf(claims[0], present, at), test: testOf(claims, present), groups,
    ...isOwnList ? !isPublic && { allow: PRIVATE_NETWORKS } : { allow }, ...hold && { hold }
  }, settingsOf(claims, at))
}

/** @returns whether they are as they should be, and the balancers follow them */
export function stepRoutes (outcomes: readonly Outcome[], at: Situation): boolean {
  const claims = claimsOf(outcomes, at)
  const before = at.writes.length
  const present = at.cluster.ownedBy(at.name, ROUTE.name)
  for (const row of present)
    if (!row.keys.some(key => claims.has(key))) at.write({ type: 'remove', row }, 'no service has it')
  for (const forRoute of claims.values()) {
    const [{ entrance, rank, outcome }] = forRoute
    const row = routeOf(entrance, at)
    const definition = withPurge(definitionOf(forRoute, row, at), row?.definition)
    const cause = at.latestOf(outcome.replicas.map(replica => replica.row))
    const why = `${describe(definition)}${definition['hold'] === true ? '; requests wait while none serves' : ''}`
    if (row !== undefined && !isDeepStrictEqual(definition, row.definition))
      at.write({ type: 'change', row, fields: { definition } }, why, cause)
    // Until a replica runs, a new route would only take requests from a less specific one.
    if (row !== undefined || (rank === RANK.coming && !outcome.next?.members.some(isUp))) continue
    const fields = { definition, keys: [entrance.key], tags: { [TAGS.app]: at.name } }
    at.write({ type: 'create', kind: ROUTE.name, name: entrance.route, fields }, `${outcome.service.name} has it`)
  }
  return present.map(row => isFollowed(row, at)).every(Boolean) && at.writes.length === before
}

const isUp = ({ phase, health = 'healthy' }: Replica): boolean => phase === 'running' && health === 'healthy'

const describe = ({ groups }: ResourceRow['definition']): string => listOf<RouteGroup>(groups)
  .map(({ name, weight, instances = [] }) => `${name} has ${weight} % with ${instances.length} replicas`).join(', ') ||
  'no replica gets connections'
