/**
 * The quota of a deployer. It counts the limits of all applications that the token covers, whoever has applied them,
 * and the volumes that removed ones have left. Pure.
 */
import { GUEST_KINDS, isOpenRun, REPLICA_DEFAULTS, VOLUME_DRIVER } from '@hivemind/contracts'
import { coversApp, type ResourceRow, type TokenScope } from '@hivemind/role'
import { servicesOf } from '../../applications.ts'
import type { App } from '../../kinds.ts'
import { type Cluster, listOf } from '../../rollout/cluster.ts'
import { volumeResource } from '../../rollout/index.ts'
import { isUnderway } from '../history.ts'
import { ownVolumesOf, type Service, sizeText } from './limits.ts'

interface ScaledService extends Service { readonly replicas: number }
/** The releases of an application of which one will serve in the end. The largest counts. */
type Releases = ReadonlyArray<readonly ScaledService[]>

const RESOURCES = { memoryMiB: 'memory', diskMiB: 'disk' } as const
type Resource = keyof typeof RESOURCES

const sum = (amounts: readonly number[]): number => amounts.reduce((total, one) => total + one, 0)

/** What occurs several times under one name counts once, with its largest amount. */
const sumOfLargest = (amounts: ReadonlyArray<readonly [name: string, amount: number]>): number =>
  sum([...Map.groupBy(amounts, ([name]) => name).values()].map(all => Math.max(...all.map(([, amount]) => amount))))

const withStandby = (sizeMiB: number, standbySeconds: unknown): number => sizeMiB * (standbySeconds ? 2 : 1)

/** The log has only the first size of a volume that has grown. */
function volumeMiB (row: ResourceRow, cluster: Cluster): number {
  const [disk] = listOf<{ readonly sizeMiB?: number }>(row.definition['disks'])
  const { sizeMiB: reported } = Object(cluster.factOf(row)) as { readonly sizeMiB?: unknown }
  return withStandby(Math.max(disk?.sizeMiB ?? 0, Number(reported) || 0), row.definition['standbySeconds'])
}

const countOf = ({ spec, replicas }: ScaledService, cluster: Cluster): number =>
  spec.runtime?.global && !spec.job ? replicas * Math.max(1, cluster.eligibleNodes(spec).length) : replicas

export const asRun = ({ name, spec }: Service): ScaledService => ({ name, spec: { ...spec, job: true }, replicas: 1 })

/** The containers of `app run`. A scheduled job counts as the replica that its release has, unless it is paused. */
function extraRunsOf (app: string, cluster: Cluster): ScaledService[] {
  const [serving = []] = runningReleases(app, cluster)
  return cluster.runsOf(app).filter(isOpenRun).flatMap(({ service: name, oneOff }) => {
    const found = oneOff === undefined
      ? serving.find(one => one.name === name && one.replicas === 0)
      : cluster.applications.get(app)?.revisions.get(oneOff.revision)
    return found === undefined ? [] : asRun({ name, spec: found.spec })
  })
}

function usageOf (resource: Resource, app: string, releases: Releases, cluster: Cluster): number {
  const runs = extraRunsOf(app, cluster)
  const ofReplicas = Math.max(0, ...releases.map(services => [...services, ...runs]).map(services =>
    sum(services.map(one => countOf(one, cluster) * (one.spec.container[resource] ?? REPLICA_DEFAULTS[resource])))))
  if (resource === 'memoryMiB') return ofReplicas
  return ofReplicas + sumOfLargest([
    ...cluster.ownedBy(app, GUEST_KINDS.guest).filter(({ definition }) => definition['driver'] === VOLUME_DRIVER)
      .map(row => [row.name, volumeMiB(row, cluster)] as const),
    ...ownVolumesOf(releases.flat()).map(({ name, sizeMiB = REPLICA_DEFAULTS.volumeMiB, standbySeconds }) =>
      [volumeResource(app, { name }), withStandby(sizeMiB, standbySeconds)] as const)
  ])
}

/** The release that serves, and then the one on trial. @param scale - instead of the application's own */
export function runningReleases (app: string, cluster: Cluster, scale?: App['scale']): Releases {
  const application = cluster.applications.get(app)
  if (application === undefined) return []
  const scaled = { ...application, app: { ...application.app, ...scale && { scale } } }
  const { serving, wanted } = scaled.app
  return (isUnderway(scaled.app) ? [serving, wanted] : [serving]).map(number => servicesOf(scaled, number))
}

/**
 * An order that needs no more than before is never refused, so that a token can get back below its quota.
 *
 * @param releases - those that the application has after the order
 */
export function quotaRefusals (scope: TokenScope, app: string, releases: Releases, cluster: Cluster): string[] {
  const others = cluster.names.filter(name => name !== app && coversApp(scope, name))
  return (Object.keys(RESOURCES) as Resource[]).flatMap(resource => {
    const presentOf = (name: string): number => usageOf(resource, name, runningReleases(name, cluster), cluster)
    const [needed, used] = [usageOf(resource, app, releases, cluster), sum(others.map(presentOf))]
    if (used + needed <= scope[resource] || needed <= presentOf(app)) return []
    return [`${app} needs ${sizeText(needed)} of ${RESOURCES[resource]}, and this token has a quota of ` +
      `${sizeText(scope[resource])}, of which its other applications use ${sizeText(used)}`]
  })
}
