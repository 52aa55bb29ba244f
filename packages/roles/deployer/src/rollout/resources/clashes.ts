/** Why the cluster cannot have the services of a release, as far as that is known before a rollout. Pure. */
import {
  GUEST_KINDS, HYPERVISOR_OFFERS, matchText, newResourceOptions, POOL, REPLICAS_FEATURE, ROUTE, RUNTIME_OPTIONS,
  readFacts, routeClaimProblem, type ServiceSpec
} from '@hivemind/contracts'
import type { ResourceRow } from '@hivemind/role'
import type { View } from '../../view.ts'
import { Cluster } from '../cluster.ts'
import { type Entrance, entrancesOf, networkName, TAGS, volumeResource } from '../names.ts'
import { ROUTED_REPLICAS_MAX } from '../services/replica-set.ts'
import { hadData } from './restores.ts'
import { settingsClash } from './route-settings.ts'

interface Named { readonly name: string, readonly spec: ServiceSpec }

/** @returns sentences for the plan; none if nothing is in the way */
export function clashesOf (view: View, app: string, services: readonly Named[]): string[] {
  const cluster = new Cluster(view)
  const pools = Map.groupBy(services, ({ spec }) => spec.pool)
  const clashes = services.flatMap(service => [
    ...foreignOf(service, app, cluster).map(row => describeOwner(row, app)),
    ...entrancesOf(app, service).map(entrance => routeProblem(entrance, app, cluster)),
    ...missingVolumes(service, app, cluster), ...removedVolumes(service, app, cluster),
    runtimeProblem(service, view), sizeProblem(service, app), poolProblem(service, app, cluster),
    service.spec.pool !== undefined && pools.get(service.spec.pool)?.[0] !== service
      ? `the pool ${service.spec.pool} can follow only one service`
      : null
  ].flatMap(clash => clash === null ? [] : [`service ${service.name}: ${clash}`]))
  return [...new Set([...clashes, ...upgradeProblems(view)])]
}

/** Its networks would be made without encryption, and stay so. */
function upgradeProblems ({ feeds }: View): readonly string[] {
  const offers = [...readFacts(HYPERVISOR_OFFERS, feeds).values()]
  return offers.length === 0 || offers.some(({ facts }) => facts.node.features.includes(REPLICAS_FEATURE))
    ? []
    : ['no hypervisor can run replicas yet; after an upgrade, run: hivemind upgrade finish']
}

const runtimeProblem = ({ spec }: Named, { capabilities }: View): string | null =>
  (spec.runtime === undefined && newResourceOptions(spec).length === 0) ||
  capabilities?.includes(RUNTIME_OPTIONS) === true
    ? null
    : 'no hypervisor knows its options yet; enable that role, or after an upgrade run: hivemind upgrade finish'

/** Resources of others with the names that it needs. */
function foreignOf (service: Named, app: string, cluster: Cluster): readonly ResourceRow[] {
  return [
    ...service.spec.networks.filter(({ external }) => !external)
      .map(network => cluster.find(GUEST_KINDS.network, networkName(app, network, service.spec))),
    ...service.spec.volumes.filter(({ external }) => !external)
      .map(volume => cluster.find(GUEST_KINDS.guest, volumeResource(app, volume))),
    ...entrancesOf(app, service).map(({ key, route }) => cluster.routeWith(key) ?? cluster.find(ROUTE.name, route))
  ].flatMap(row => row === undefined || row.tags[TAGS.app] === app ? [] : [row])
}

const missingVolumes = ({ spec }: Named, app: string, cluster: Cluster): readonly string[] => spec.volumes
  .filter(volume => volume.external && cluster.find(GUEST_KINDS.guest, volumeResource(app, volume)) === undefined)
  .map(({ name }) => `there is no volume ${name}, which is external; add it first: hivemind volume define ${name}`)

const removedVolumes = ({ spec }: Named, app: string, cluster: Cluster): readonly string[] => spec.volumes
  .filter(volume => spec.replicas > 0 && !volume.external && hadData(volume.name, app, cluster))
  .map(volume => ({ name: volume.name, resource: volumeResource(app, volume) }))
  .filter(({ resource }) => cluster.find(GUEST_KINDS.guest, resource) === undefined)
  .map(({ name, resource }) => `its volume ${name} is gone. Bring it back (hivemind vm adopt ${resource}, or hivemind ` +
    `app restore ${app}), or begin without its data: hivemind app restore ${app} --volume ${name} --empty ${name}`)

function describeOwner ({ kind, name, tags }: ResourceRow, app: string): string {
  const owner = tags[TAGS.app]
  return owner !== undefined
    ? `${kind}/${name} belongs to the application ${owner}`
    : `${kind}/${name} exists, and is not part of the application. Remove it, or give it the tag ${TAGS.app}=${app}`
}

function routeProblem (entrance: Entrance, app: string, cluster: Cluster): string | null {
  const { match, key } = entrance
  const own = cluster.ownedBy(app, ROUTE.name).find(({ keys }) => keys.includes(key))
  const problem = routeClaimProblem(match, cluster.view) ?? settingsClash(entrance, own)
  return problem === null ? null : `${matchText(match)}: ${problem}`
}

function sizeProblem (service: Named, app: string): string | null {
  const { replicas, networks } = service.spec
  if (entrancesOf(app, service).length === 0) return null
  if (networks.length === 0) return 'it has routes or ports, and no network'
  return replicas > ROUTED_REPLICAS_MAX ? `with routes or ports it can have ${ROUTED_REPLICAS_MAX} replicas` : null
}

function poolProblem (service: Named, app: string, cluster: Cluster): string | null {
  const { pool, volumes, job } = service.spec
  if (pool === undefined) return null
  const row = cluster.find(POOL.name, pool)
  const [entrance] = entrancesOf(app, service)
  if (row === undefined) return `there is no pool ${pool}; add it first: hivemind pool add ${pool}`
  if (job || volumes.length > 0) return 'a job, or a service with volumes, cannot have a pool'
  if (entrance === undefined || entrance.test === '')
    return 'with a pool, its first route needs a test: the pool compares response times with that'
  const { tags: { [TAGS.app]: owner }, definition: { service: followed = '', minimum = 0 } } = row
  if (owner !== undefined) return owner === app ? null : describeOwner(row, app)
  if (followed !== '' && followed !== entrance.offer) return `the pool ${pool} follows the service ${followed}`
  return minimum === 0 ? `a pool with a service needs a minimum: hivemind pool change ${pool} --minimum 1` : null
}
