/**
 * Finds what in the cluster stands in the way of a release, such as a route of another application or a missing pool.
 * The order is refused then, instead of failing in its rollout. Pure.
 */
import { GUEST_KINDS, isStream, matchText, POOL, ROUTE, routeClaimProblem, routeEntryOf } from '@hivemind/contracts'
import { type ResourceRow, shellLine } from '@hivemind/role'
import { settingsClash } from '../rollout/resources/route-settings.ts'
import { ROUTED_REPLICAS_MAX } from '../rollout/services/replica-set.ts'
import type { NamedSpec } from '../state/applications.ts'
import { type Ingress, ingressesOf, networkName, TAGS, volumeResource } from '../state/names.ts'
import { handOverCommand } from '../state/ownership.ts'
import { Snapshot } from '../state/snapshot.ts'
import { argumentsProblem, mountKeysProblem, routeKeysProblem, runtimeProblem, upgradeProblems } from '../stored.ts'
import type { View } from '../view.ts'

/**
 * @param moved - the names of the routes that another application may have, because of a takeover
 * @returns sentences for the plan; none if nothing is in the way
 */
export function clashesOf(
  view: View,
  app: string,
  services: readonly NamedSpec[],
  moved: readonly string[] = []
): string[] {
  const snapshot = new Snapshot(view)
  const pools = Map.groupBy(services, ({ spec }) => spec.pool)
  const clashes = services.flatMap(service =>
    [
      ...foreignOf(service, app, snapshot, moved).map(row => describeOwner(row, app)),
      ...ingressesOf(app, service).map(ingress => routeProblem(ingress, app, snapshot)),
      ...missingVolumes(service, app, snapshot),
      routeKeysProblem(service.spec, view),
      runtimeProblem(service.spec, view),
      argumentsProblem(service.spec, view),
      mountKeysProblem(service.spec, view),
      sizeProblem(service, app),
      poolProblem(service, app, snapshot),
      service.spec.pool !== undefined && pools.get(service.spec.pool)?.[0] !== service
        ? `the pool ${service.spec.pool} can follow only one service`
        : null
    ].flatMap(clash => (clash === null ? [] : [`service ${service.name}: ${clash}`]))
  )
  return [...new Set([...clashes, ...upgradeProblems(view)])]
}

/** The resources that have a name which the service needs, but do not belong to its application. */
function foreignOf(service: NamedSpec, app: string, snapshot: Snapshot, moved: readonly string[]): ResourceRow[] {
  return [
    ...service.spec.networks
      .filter(({ external }) => !external)
      .map(network => snapshot.find(GUEST_KINDS.network, networkName(app, network, service.spec))),
    ...service.spec.volumes
      .filter(({ external }) => !external)
      .map(volume => snapshot.find(GUEST_KINDS.guest, volumeResource(app, volume))),
    ...ingressesOf(app, service)
      .filter(({ route }) => !moved.includes(route))
      .map(({ key, route }) => snapshot.routeWith(key) ?? snapshot.find(ROUTE.name, route))
  ].flatMap(row => (row === undefined || row.tags[TAGS.app] === app ? [] : [row]))
}

const missingVolumes = ({ spec }: NamedSpec, app: string, snapshot: Snapshot): readonly string[] =>
  spec.volumes
    .filter(volume => volume.external && snapshot.find(GUEST_KINDS.guest, volumeResource(app, volume)) === undefined)
    .map(({ name }) => `the external volume ${name} does not exist; add it first: hivemind volume define ${name}`)

function describeOwner(row: ResourceRow, app: string): string {
  const { kind, name, tags } = row
  const owner = tags[TAGS.app]
  const canMove = kind === ROUTE.name && !isStream(routeEntryOf(row.definition))
  return owner !== undefined
    ? `${kind}/${name} belongs to the application ${owner}` +
        (canMove ? `; apply --take-from ${owner} moves it (with --no-start, leave it out until ${app} runs)` : '')
    : `${kind}/${name} exists, and is not part of the application. Remove it, or check it and, as an admin, ` +
        `hand it over: ${shellLine(handOverCommand(row, app))}`
}

function routeProblem(ingress: Ingress, app: string, snapshot: Snapshot): string | null {
  const { match, key } = ingress
  const own = snapshot.ownedBy(app, ROUTE.name).find(({ keys }) => keys.includes(key))
  const problem = routeClaimProblem(match, snapshot.view) ?? settingsClash(ingress, own)
  return problem === null ? null : `${matchText(match)}: ${problem}`
}

function sizeProblem(service: NamedSpec, app: string): string | null {
  const { replicas, networks } = service.spec
  if (ingressesOf(app, service).length === 0) return null
  if (networks.length === 0) return 'it has routes or ports but no network'
  return replicas > ROUTED_REPLICAS_MAX
    ? `with routes or ports it can have at most ${ROUTED_REPLICAS_MAX} replicas`
    : null
}

function poolProblem(service: NamedSpec, app: string, snapshot: Snapshot): string | null {
  const { pool, volumes, job } = service.spec
  if (pool === undefined) return null
  const row = snapshot.find(POOL.name, pool)
  const [ingress] = ingressesOf(app, service)
  if (row === undefined) return `there is no pool ${pool}; add it first: hivemind pool add ${pool}`
  if (job || volumes.length > 0) return 'a job, or a service with volumes, cannot have a pool'
  if (ingress === undefined || ingress.test === '')
    return 'with a pool, its first route needs a test: the pool uses it as the baseline for response times'
  const {
    tags: { [TAGS.app]: owner },
    definition: { service: followed = '', minimum = 0 }
  } = row
  if (owner !== undefined) return owner === app ? null : describeOwner(row, app)
  if (followed !== '' && followed !== ingress.offer) return `the pool ${pool} follows the service ${followed}`
  return minimum === 0 ? `a pool with a service needs a minimum: hivemind pool change ${pool} --minimum 1` : null
}
