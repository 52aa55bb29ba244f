/**
 * Plans the routes of an application. A route has a group for each revision, with a weight and a list of replicas, so
 * one write switches the traffic from the old revision to the new one. Pure.
 *
 * Two limits follow from a route having one test and one target. During a rollout the route has the test of the new
 * revision, which an old replica that restarts must also pass. And a service that takes over only some routes of
 * another service answers them with 503 until it has passed.
 */
import { isDeepStrictEqual } from 'node:util'
import {
  ALLOW_OWNER_TAG,
  type ApplicationSettings,
  bySpecificity,
  FILED_USERS_TAG,
  isDeclaredPrivate,
  isMoving,
  isUdp,
  lifeOf,
  type Match,
  type Purge,
  ROUTE,
  type RouteGroup,
  routeEntryOf,
  TCP_IDLE_SECONDS
} from '@hivemind/contracts'
import type { ResourceRow } from '@hivemind/role'
import type { ServiceVersion } from '../../state/applications.ts'
import { groupName, ingressesOf, probeOf, TAGS, targetsOf } from '../../state/names.ts'
import { listOf, type Replica } from '../../state/snapshot.ts'
import { supportsHolds, supportsRuleOwners } from '../../stored.ts'
import { LIMITS_MS } from '../model/clock.ts'
import { change, create, type Operation, type Planned, remove } from '../model/operations.ts'
import type { RolloutState, RouteOwner } from '../model/rollout-state.ts'
import { areLoaded, instanceName, ownRoute } from '../services/gates.ts'
import { leadsTo } from '../services/offers.ts'
import type { ServicePlan } from '../services/service-plan.ts'
import { planRecord } from './access-records.ts'
import { ReleaseAccess, takenOver } from './release-access.ts'
import { withSettings } from './route-settings.ts'
import { adopted, isServed, planCeded, planProbe, type TakeoverStep, takeoverStep } from './takeover.ts'

type Definition = ResourceRow['definition']

/** A revision that wants a route. Of several claims, the one with the highest rank decides where the route leads. */
interface Claim extends RouteOwner {
  readonly plan: ServicePlan
  readonly rank: number
  /** The yielding replicas of all services, because a renamed service takes its volumes from another one. */
  readonly yielding: ReadonlySet<Replica>
}

/** All claims to one route, the highest rank first. */
type Claims = [Claim, ...Claim[]]

/** `coming` is a target that has not taken over its service yet, and `target` is one that has. */
const RANK = { coming: 0, fallback: 1, current: 2, target: 3 } as const

export interface RoutesPlan extends Planned {
  /** Whether all routes are as they should be, and the balancers have loaded them. */
  readonly isSettled: boolean
  /** Whether routes have yet to come from another application. */
  readonly awaitsTakeover: boolean
}

export function planRoutes(plans: readonly ServicePlan[], rollout: RolloutState): RoutesPlan {
  const claims = claimsOf(plans, rollout)
  const present = rollout.snapshot.ownedBy(rollout.name, ROUTE.name)
  const access = accessOf(rollout)
  const taken = [...claims.values()].map(([{ ingress }]) => ingress).filter(one => rollout.takes(one))
  const step = takeoverStep(taken, rollout)
  const probes = new Set(step === 'done' ? [] : taken.map(one => probeOf(one).key))
  const records = new Map(present.map(row => [row, planRecord(row, rollout)]))
  // Routes leave only when their rules are recorded. A specific route comes before a general one and leaves after it,
  // because the general one would serve its paths without its rules.
  const unclaimed = present
    .filter(({ keys }) => !keys.some(key => claims.has(key) || probes.has(key)))
    .sort((one, other) => specificFirst(routeEntryOf(other.definition), routeEntryOf(one.definition)))
  const leaving = unclaimed.some(row => records.get(row) !== undefined) ? [] : unclaimed
  const claimed = [...claims.values()].sort(([one], [other]) => specificFirst(one.ingress.match, other.ingress.match))
  const operations = [
    ...[...records.values()].flatMap(operation => operation ?? []),
    ...leaving.map(row => remove(row, 'no service has it')),
    ...claimed.flatMap(forRoute =>
      step !== 'done' && rollout.takes(forRoute[0].ingress)
        ? planTakeover(forRoute, step, access, rollout)
        : planRoute(forRoute, access, rollout)
    ),
    ...planCeded(rollout)
  ]
  const awaitsTakeover = step !== 'done' && !rollout.isTrial
  const isSettled = areLoaded(present, rollout) && operations.length === 0 && !awaitsTakeover
  return { operations, isSettled, awaitsTakeover }
}

const specificFirst = (one: Match, other: Match): number =>
  Number(one.host.startsWith('*')) - Number(other.host.startsWith('*')) || bySpecificity(one, other)

function accessOf({ name, application, release, target, fallback, isTrial, snapshot }: RolloutState): ReleaseAccess {
  const former = [...(isTrial ? fallback : target).values()]
  const next = [...target.values()]
  const origin = isTrial ? application?.releases.get(release)?.origin : undefined
  return new ReleaseAccess(name, { former, next, origin }, snapshot)
}

function tagsOf(
  [{ ingress, plan }]: Claims,
  row: ResourceRow | undefined,
  access: ReleaseAccess,
  rollout: RolloutState
): ResourceRow['tags'] {
  const { [FILED_USERS_TAG]: _users, [ALLOW_OWNER_TAG]: _owner, ...others } = row?.tags ?? {}
  const filed = access.filedUsers(ingress)
  const owner = supportsRuleOwners(rollout.snapshot.view) && access.allowOwnerOf(plan.service.name, ingress, row)
  // The balancers name this service as the cause of an outage.
  return {
    ...others,
    [TAGS.app]: rollout.name,
    [TAGS.service]: plan.service.name,
    ...(filed && { [FILED_USERS_TAG]: filed }),
    ...(owner && { [ALLOW_OWNER_TAG]: owner })
  }
}

function planTakeover(
  claims: Claims,
  step: TakeoverStep,
  access: ReleaseAccess,
  rollout: RolloutState
): readonly Operation[] {
  const [{ ingress }] = claims
  const row = rollout.snapshot.routeWith(ingress.key)
  const own = ownRoute(ingress, rollout)
  const present = own ?? (row && takenOver(row, ingress))
  const wanted = definitionOf(claims, present, access, rollout)
  const probe = ingress.redirect === undefined ? planProbe(ingress, wanted, rollout) : []
  if (step === 'switching') return [...probe, ...planRoute(claims, access, rollout)]
  if (step === 'testing' || own !== undefined || row === undefined) return probe
  const fields = { definition: adopted(wanted, row), tags: tagsOf(claims, present, access, rollout) }
  return [...probe, change(row, fields, `${rollout.name} takes it over from ${row.tags[TAGS.app]}`)]
}

function planRoute(claims: Claims, access: ReleaseAccess, rollout: RolloutState): readonly Operation[] {
  const [{ ingress, rank, plan }] = claims
  const row = ownRoute(ingress, rollout)
  const definition = withPurge(definitionOf(claims, row, access, rollout), row?.definition, rollout.takes(ingress))
  const tags = tagsOf(claims, row, access, rollout)
  if (row === undefined) {
    // A revision that has failed gets no new route, such as one that it was to take over.
    const isLeaving = !claims.some(one => isOfTarget(one) || one.version === one.plan.service.fallback)
    if (isLeaving || rollout.hasCeded(ingress)) return []
    // Until a replica runs, a new route would only take requests away from a less specific route.
    if (rank === RANK.coming && !plan.next?.members.some(isUp)) return []
    const fields = { definition, keys: [ingress.key], tags }
    return [create(ROUTE.name, ingress.route, fields, `${plan.service.name} has it`)]
  }
  if (isDeepStrictEqual(definition, row.definition) && hasSameOwners(row, tags)) return []
  const reason = `${describe(definition)}${definition['hold'] === true ? '; requests wait while none serves' : ''}`
  return [change(row, { definition, tags }, reason, rollout.lastChangeOf(plan.replicas.map(replica => replica.row)))]
}

/** A route of release 0.1.5 names no owner of its allow list. It is left alone while the tag would change nothing. */
function hasSameOwners({ definition: { allow }, tags: present }: ResourceRow, wanted: ResourceRow['tags']): boolean {
  if (wanted[FILED_USERS_TAG] !== present[FILED_USERS_TAG]) return false
  if (present[ALLOW_OWNER_TAG] !== undefined) return wanted[ALLOW_OWNER_TAG] === present[ALLOW_OWNER_TAG]
  return isDeclaredPrivate(allow, wanted) === isDeclaredPrivate(allow, present)
}

const isUp = ({ phase, health = 'healthy' }: Replica): boolean => phase === 'running' && health === 'healthy'

const describe = ({ groups }: Definition): string =>
  listOf<RouteGroup>(groups)
    .map(({ name, weight, instances = [] }) => `${name} has ${weight} % with ${instances.length} replicas`)
    .join(', ') || 'no replica gets connections'

/** @returns the claims by the key of their route */
function claimsOf(plans: readonly ServicePlan[], { name: app }: RolloutState): ReadonlyMap<string, Claims> {
  const yielding = new Set(plans.flatMap(plan => [...plan.yielding]))
  const claims = plans.flatMap(plan =>
    versionsOf(plan).flatMap(version =>
      ingressesOf(app, version).map(
        (ingress): Claim => ({ version, ingress, plan, yielding, rank: rankOf(version, plan) })
      )
    )
  )
  const sorted = claims.sort((one, other) => other.rank - one.rank)
  return Map.groupBy(sorted, ({ ingress }) => ingress.key) as Map<string, Claims>
}

/** The distinct revisions of a service: the current one, the fallback, and the target if it has begun. */
function versionsOf({ current, service: { fallback }, next }: ServicePlan): readonly ServiceVersion[] {
  const versions = [current, fallback, next?.version].flatMap(one => one ?? [])
  return versions.filter((one, index) => versions.findIndex(({ revision }) => revision === one.revision) === index)
}

function rankOf(version: ServiceVersion, { current, service: { target, fallback } }: ServicePlan): number {
  if (version === current) return version === target ? RANK.target : RANK.current
  return version === fallback ? RANK.fallback : RANK.coming
}

/**
 * The definition that a route should have. It keeps what people have set with `route change` and the file does not
 * name, including their own list of allowed networks.
 */
function definitionOf(
  claims: Claims,
  present: ResourceRow | undefined,
  access: ReleaseAccess,
  rollout: RolloutState
): Definition {
  const [{ ingress, plan }] = claims
  const { match, isHttp } = ingress
  const { hold: _hold, groups: _groups, ...others } = access.definitionOf(plan.service.name, ingress, present)
  if (ingress.redirect !== undefined)
    return withSettings({ ...others, ...match, to: targetsOf(ingress), test: '' }, ingress.settings)
  const isNewTcp = present === undefined && !isHttp && !isUdp(match)
  // A TCP route gets no empty groups: each change reloads nginx, and there are no figures to keep.
  const groups = allGroupsOf(claims, rollout).filter(({ weight }) => isHttp || weight > 0)
  const hold = isHttp && present !== undefined && holdsRequests(present, claims, rollout)
  return withSettings(
    {
      ...others,
      ...match,
      to: targetOf(claims[0], present, rollout),
      test: testOf(claims, present),
      groups,
      ...(isNewTcp && { timeoutSeconds: TCP_IDLE_SECONDS }),
      ...(hold && { hold })
    },
    settingsOf(claims, rollout)
  )
}

/** A group without requests stays in the route during a trial, so that the balancers keep its figures. */
function allGroupsOf(claims: Claims, rollout: RolloutState): readonly RouteGroup[] {
  const own = groupsOf(claims[0], rollout)
  const others = new Set(claims.map(({ version }) => groupName(version)))
  for (const { name } of own) others.delete(name)
  return [...own, ...[...others].sort().map(name => ({ name, weight: 0, instances: [] }))]
}

/** The groups for the revisions of the service that owns the route. */
function groupsOf({ ingress, plan, yielding }: Claim, rollout: RolloutState): readonly RouteGroup[] {
  const {
    current,
    next,
    replicas,
    service: { fallback, isCanary }
  } = plan
  const versions = versionsOf(plan).filter(one =>
    ingressesOf(rollout.name, one).some(({ offer }) => offer === ingress.offer)
  )
  // If the new revision does not have the route, the old one serves it until the release has passed.
  const main = versions.find(one => one === current || (one === fallback && current !== undefined))
  const isShared = isCanary && rollout.phase === 'canary' && main !== next?.version
  const canary = isShared ? versions.find(one => one === next?.version) : undefined
  const share = canary === undefined ? 0 : rollout.canaryPercent
  const group = (version: ServiceVersion, weight: number, listed: readonly Replica[]): RouteGroup => ({
    name: groupName(version),
    weight,
    instances: listed.map(instanceName).sort()
  })
  return versions
    .toSorted((one, other) => one.number - other.number)
    .map(version => {
      if (version === canary) return group(version, share, next?.members ?? [])
      if (version !== main) return group(version, 0, [])
      const own = replicas.filter(one => one.revision === version.revision && !yielding.has(one))
      return group(
        version,
        100 - share,
        own.filter(one => (version === current ? one.isLive : one.isStarted))
      )
    })
}

/** A route keeps leading to the former name of a renamed service until the old replicas have ended. */
function targetOf({ ingress, version, plan }: Claim, present: ResourceRow | undefined, rollout: RolloutState): unknown {
  const own = plan.replicas.filter(({ revision }) => revision === version.revision)
  const isKept =
    present !== undefined &&
    rollout.phase !== 'done' &&
    own.length > 0 &&
    own.every(replica => leadsTo(present, replica, ingress))
  return isKept ? present.definition['to'] : targetsOf(ingress)
}

/** New replicas have to pass the test of their own revision. */
function testOf(claims: Claims, present: ResourceRow | undefined): string {
  const coming = claims.find(
    ({ version, ingress, plan: { next } }) =>
      version.revision === next?.version.revision &&
      (ingress.offer === claims[0].ingress.offer ||
        (present !== undefined && next.members.some(replica => leadsTo(present, replica, ingress))))
  )
  return (coming ?? claims[0]).ingress.test
}

const isOfTarget = ({ version, plan }: Claim): boolean => version.revision === plan.service.target?.revision

/**
 * The settings of a failed release are taken back at once. If the balancers refuse them, the replicas of the previous
 * release could not pass their gates either.
 */
const settingsOf = (claims: Claims, rollout: RolloutState): ApplicationSettings | undefined =>
  (rollout.isTrial ? claims[0] : (claims.find(one => isOfTarget(one) && !one.ingress.redirect) ?? claims[0])).ingress
    .settings

/**
 * Whether the balancers should let requests wait, because the replicas stop on purpose and others follow. A hold
 * begins before the last replica stops, and lasts until all balancers have another one. A crash begins no hold.
 */
function holdsRequests(route: ResourceRow, claims: Claims, rollout: RolloutState): boolean {
  const [{ version, yielding }] = claims
  // During a trial, the old revision may come back while the new one still waits for its dependencies.
  const target = claims.find(isOfTarget)?.version ?? (rollout.isTrial ? version : undefined)
  if (!supportsHolds(rollout.snapshot.view) || target === undefined || target.replicas === 0) return false
  const live = claims.flatMap(({ plan }) => plan.replicas.filter(({ isLive }) => isLive))
  if (rollout.awaitsSwitch(target) || live.some(one => yielding.has(one) || isOnTheMove(one))) return true
  return (
    route.definition['hold'] === true &&
    !isServed(route, rollout) &&
    !rollout.clock.hasLasted(`hold ${route.id}`, LIMITS_MS.gate)
  )
}

const isOnTheMove = ({ row }: Replica): boolean => isMoving(lifeOf(row))

const servingIn = ({ groups }: Definition): readonly string[] =>
  listOf<RouteGroup>(groups)
    .filter(({ weight }) => weight > 0)
    .map(({ name }) => name)

/**
 * Purge the cache of a route when a revision loses its requests, since the cache has that revision's answers. The purge
 * is a part of the write that changes the groups, so no balancer has one without the other.
 *
 * @param isTaken - whether the route comes from another application, whose groups may have the same names
 */
export function withPurge(next: Definition, present: Definition = {}, isTaken = false): Definition {
  const serving = servingIn(next)
  const hasMoved = isTaken && !isDeepStrictEqual(next['to'], present['to'])
  if (!present['cache'] || (!hasMoved && servingIn(present).every(name => serving.includes(name)))) return next
  const number = Math.max(0, ...listOf<Purge>(present['purges']).map(purge => purge.number)) + 1
  return { ...next, purges: [{ path: '/', number }] }
}
