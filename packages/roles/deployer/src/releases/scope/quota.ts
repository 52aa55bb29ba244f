/**
 * The quota of a deployer token, and default limits, like a ResourceQuota and a LimitRange of Kubernetes. Pure.
 *
 * The quota counts the limits of all applications that the token covers, whoever has applied them, and the volumes that
 * removed applications have left. It can only count what has a limit, so an application that a deployer has changed
 * gets one wherever its file has none. Everybody's later orders add these limits too. Otherwise the same file would
 * restart the application each time that somebody else applies it.
 */
import { GUEST_KINDS, isOpenRun, REPLICA_DEFAULTS, type ServiceSpec, VOLUME_DRIVER } from '@hivemind/contracts'
import { coversApp, type ResourceRow, type TokenScope } from '@hivemind/role'
import { formatSize } from '@hivemind/system'
import { listed } from '../../lists.ts'
import type { NamedSpec } from '../../state/applications.ts'
import { type Releases, runningReleases, type ScaledService } from '../../state/history.ts'
import { volumeResource } from '../../state/names.ts'
import { listOf, type Snapshot } from '../../state/snapshot.ts'
import { isLegacySpec } from '../../stored.ts'

const RESOURCES = { memoryMiB: 'memory', diskMiB: 'disk' } as const
type Resource = keyof typeof RESOURCES

const sum = (amounts: readonly number[]): number => amounts.reduce((total, one) => total + one, 0)

/** What occurs several times under one name counts once, with its largest amount. */
const sumOfLargest = (amounts: ReadonlyArray<readonly [name: string, amount: number]>): number =>
  sum([...Map.groupBy(amounts, ([name]) => name).values()].map(all => Math.max(...all.map(([, amount]) => amount))))

const withStandby = (sizeMiB: number, standbySeconds: unknown): number => sizeMiB * (standbySeconds ? 2 : 1)

/** The log has only the first size of a volume that has grown. */
function volumeMiB(row: ResourceRow, snapshot: Snapshot): number {
  const [disk] = listOf<{ readonly sizeMiB?: number }>(row.definition['disks'])
  const { sizeMiB: reported } = Object(snapshot.factOf(row)) as { readonly sizeMiB?: unknown }
  return withStandby(Math.max(disk?.sizeMiB ?? 0, Number(reported) || 0), row.definition['standbySeconds'])
}

const countOf = ({ spec, replicas }: ScaledService, snapshot: Snapshot): number =>
  spec.runtime?.global && !spec.job ? replicas * Math.max(1, snapshot.eligibleNodes(spec).length) : replicas

export const asRun = ({ name, spec }: NamedSpec): ScaledService => ({ name, spec: { ...spec, job: true }, replicas: 1 })

/** The containers of `app run`. A scheduled job counts as the replica that its release has, unless it is paused. */
function extraRunsOf(app: string, snapshot: Snapshot): ScaledService[] {
  const [serving = []] = runningReleases(app, snapshot)
  return snapshot
    .runsOf(app)
    .filter(isOpenRun)
    .flatMap(({ service: name, oneOff }) => {
      const found =
        oneOff === undefined
          ? serving.find(one => one.name === name && one.replicas === 0)
          : snapshot.applications.get(app)?.revisions.get(oneOff.revision)
      return found === undefined ? [] : asRun({ name, spec: found.spec })
    })
}

function usageOf(resource: Resource, app: string, releases: Releases, snapshot: Snapshot): number {
  const runs = extraRunsOf(app, snapshot)
  const ofReplicas = Math.max(
    0,
    ...releases
      .map(services => [...services, ...runs])
      .map(services =>
        sum(services.map(one => countOf(one, snapshot) * (one.spec.container[resource] ?? REPLICA_DEFAULTS[resource])))
      )
  )
  if (resource === 'memoryMiB') return ofReplicas
  return (
    ofReplicas +
    sumOfLargest([
      ...snapshot
        .ownedBy(app, GUEST_KINDS.guest)
        .filter(({ definition }) => definition['driver'] === VOLUME_DRIVER)
        .map(row => [row.name, volumeMiB(row, snapshot)] as const),
      ...ownVolumesOf(releases.flat()).map(
        ({ name, sizeMiB = REPLICA_DEFAULTS.volumeMiB, standbySeconds }) =>
          [volumeResource(app, { name }), withStandby(sizeMiB, standbySeconds)] as const
      )
    ])
  )
}

/**
 * An order that needs no more than before is never refused, so that a token can get back below its quota.
 *
 * @param releases - those that the application has after the order
 */
export function quotaRefusals(scope: TokenScope, app: string, releases: Releases, snapshot: Snapshot): string[] {
  const others = snapshot.names.filter(name => name !== app && coversApp(scope, name))
  return (Object.keys(RESOURCES) as Resource[]).flatMap(resource => {
    const presentOf = (name: string): number => usageOf(resource, name, runningReleases(name, snapshot), snapshot)
    const needed = usageOf(resource, app, releases, snapshot)
    const used = sum(others.map(presentOf))
    if (used + needed <= scope[resource] || needed <= presentOf(app)) return []
    return [
      `${app} needs ${sizeText(needed)} of ${RESOURCES[resource]}, and this token has a quota of ` +
        `${sizeText(scope[resource])}, of which its other applications use ${sizeText(used)}`
    ]
  })
}

const sizeText = (mib: number): string => formatSize(mib * 1_048_576)

const ownVolumesOf = (services: readonly NamedSpec[]): ServiceSpec['volumes'] =>
  services.flatMap(({ spec }) => spec.volumes).filter(({ external }) => !external)

/** Undefined for no limit. */
const memoryLimitOf = (spec: ServiceSpec): number | undefined =>
  spec.container.memoryMiB ?? (isLegacySpec(spec) ? REPLICA_DEFAULTS.memoryMiB : undefined)

/**
 * Fill in the limits that a file leaves out: the present ones, or the defaults for what is new. Memory or a volume that
 * is unlimited at present stays so, because a database may have outgrown the default.
 *
 * @param present - the services of the releases that run, the newest first
 */
export function withDefaultLimits<Wanted extends NamedSpec>(
  app: string,
  wanted: readonly Wanted[],
  present: readonly NamedSpec[],
  snapshot: Snapshot
): Wanted[] {
  const sized = ownVolumesOf([...wanted, ...present]).filter(({ sizeMiB }) => sizeMiB !== undefined)
  const withSize = (volume: ServiceSpec['volumes'][number]): typeof volume => {
    const grows = snapshot.find(GUEST_KINDS.guest, volumeResource(app, volume))?.definition['grows'] === true
    const sizeMiB =
      volume.sizeMiB ??
      sized.find(({ name }) => name === volume.name)?.sizeMiB ??
      (grows ? undefined : REPLICA_DEFAULTS.volumeMiB)
    return volume.external || sizeMiB === undefined ? volume : { ...volume, sizeMiB }
  }
  return wanted.map(one => {
    const before = present.find(({ name }) => name === one.name)?.spec
    const {
      memoryMiB = before === undefined ? REPLICA_DEFAULTS.memoryMiB : memoryLimitOf(before),
      diskMiB = before?.container.diskMiB ?? REPLICA_DEFAULTS.diskMiB
    } = one.spec.container
    const container = { ...one.spec.container, diskMiB, ...(memoryMiB !== undefined && { memoryMiB }) }
    return { ...one, spec: { ...one.spec, container, volumes: one.spec.volumes.map(withSize) } }
  })
}

/** The limits in MiB, by a description such as `memory of web`; undefined where there is none. */
const limitsOf = (services: readonly NamedSpec[]): ReadonlyMap<string, number | undefined> =>
  new Map([
    ...services.map(({ name, spec }) => [`memory of ${name}`, spec.container.memoryMiB] as const),
    ...ownVolumesOf(services).map(({ name, sizeMiB }) => [`volume ${name}`, sizeMiB] as const),
    ...services.map(({ name, spec }) => [`disk of ${name}`, spec.container.diskMiB] as const)
  ])

export function limitNotes(filed: readonly NamedSpec[], limited: readonly NamedSpec[]): string[] {
  const before = limitsOf(filed)
  const added = [...limitsOf(limited)].flatMap(([what, mib]) =>
    mib === undefined || before.get(what) !== undefined ? [] : [`${what} ${sizeText(mib)}`]
  )
  return listed('it counts against a quota, so it gets limits that its file does not set', added)
}

const withoutLimit = (services: readonly NamedSpec[]): string[] =>
  [...limitsOf(services.filter(({ spec }) => !isLegacySpec(spec)))].flatMap(([what, mib]) =>
    mib === undefined ? what : []
  )

/** What a deployer would be refused for, if it applied the present file again. */
export const unlimitedParts = (app: string, present: readonly NamedSpec[], snapshot: Snapshot): string[] =>
  withoutLimit(withDefaultLimits(app, present, present, snapshot))

const LIMIT_KEYS = { memory: '"mem_limit"', disk: '"storage_opt.size"', volume: '"x-hivemind.size"' } as const

export function unlimitedRefusals(services: readonly NamedSpec[]): string[] {
  const parts = withoutLimit(services)
  const keys = Object.entries(LIMIT_KEYS).flatMap(([what, key]) => (parts.some(one => one.startsWith(what)) ? key : []))
  return listed(`a quota needs limits, so apply the file with ${keys.join(' and ')}. These have no limit yet`, parts)
}
