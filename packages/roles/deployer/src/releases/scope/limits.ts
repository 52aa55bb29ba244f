/**
 * Default limits, as a LimitRange of Kubernetes gives them. A quota can only count what has a limit, so an application
 * that a deployer has changed gets one wherever its file has none. It gets them from everybody's later orders too,
 * or the same file would restart it each time that somebody else applies it. Pure.
 */
import { GUEST_KINDS, REPLICA_DEFAULTS, type ServiceSpec } from '@hivemind/contracts'
import { formatSize } from '@hivemind/system'
import { type Cluster, volumeResource } from '../../rollout/index.ts'
import { listed } from '../plan/notes.ts'

export interface Service { readonly name: string, readonly spec: ServiceSpec }

export const sizeText = (mib: number): string => formatSize(mib * 1_048_576)

export const ownVolumesOf = (services: readonly Service[]): ServiceSpec['volumes'] =>
  services.flatMap(({ spec }) => spec.volumes).filter(({ external }) => !external)

/** Undefined for no limit. Without runtime options, a service has the fixed sizes of release 0.1.2. */
const memoryLimitOf = ({ container, runtime }: ServiceSpec): number | undefined =>
  container.memoryMiB ?? (runtime === undefined ? REPLICA_DEFAULTS.memoryMiB : undefined)

/**
 * A limit that the file leaves out stays as it is. Memory or a volume that has none today gets none either, because a
 * database may have outgrown the default.
 *
 * @param present - the services of the releases that run, the newest first
 */
export function withDefaultLimits<Wanted extends Service> (
  app: string, wanted: readonly Wanted[], present: readonly Service[], cluster: Cluster
): Wanted[] {
  const sized = ownVolumesOf([...wanted, ...present]).filter(({ sizeMiB }) => sizeMiB !== undefined)
  const withSize = (volume: ServiceSpec['volumes'][number]): typeof volume => {
    const grows = cluster.find(GUEST_KINDS.guest, volumeResource(app, volume))?.definition['grows'] === true
    const sizeMiB = volume.sizeMiB ?? sized.find(({ name }) => name === volume.name)?.sizeMiB ??
      (grows ? undefined : REPLICA_DEFAULTS.volumeMiB)
    return volume.external || sizeMiB === undefined ? volume : { ...volume, sizeMiB }
  }
  return wanted.map(one => {
    const before = present.find(({ name }) => name === one.name)?.spec
    const {
      memoryMiB = before === undefined ? REPLICA_DEFAULTS.memoryMiB : memoryLimitOf(before),
      diskMiB = before?.container.diskMiB ?? REPLICA_DEFAULTS.diskMiB
    } = one.spec.container
    const container = { ...one.spec.container, diskMiB, ...memoryMiB !== undefined && { memoryMiB } }
    return { ...one, spec: { ...one.spec, container, volumes: one.spec.volumes.map(withSize) } }
  })
}

/** By a description such as `memory of web`; undefined for no limit. */
const limitsOf = (services: readonly Service[]): ReadonlyMap<string, number | undefined> => new Map([
  ...services.map(({ name, spec }) => [`memory of ${name}`, spec.container.memoryMiB] as const),
  ...ownVolumesOf(services).map(({ name, sizeMiB }) => [`volume ${name}`, sizeMiB] as const),
  ...services.map(({ name, spec }) => [`disk of ${name}`, spec.container.diskMiB] as const)
])

export function limitNotes (filed: readonly Service[], limited: readonly Service[]): string[] {
  const before = limitsOf(filed)
  const added = [...limitsOf(limited)]
    .flatMap(([what, mib]) => mib === undefined || before.get(what) !== undefined ? [] : [`${what} ${sizeText(mib)}`])
  return listed('it counts against a quota, so it has limits that its file does not name', added)
}

export function unlimitedRefusals (services: readonly Service[]): string[] {
  const limits = limitsOf(services.filter(({ spec }) => spec.runtime !== undefined))
  return listed(
    'a quota needs limits, so apply the file with "mem_limit" for services and "x-hivemind.size" for volumes. ' +
    'These have none today', [...limits].flatMap(([what, mib]) => mib === undefined ? [what] : []))
}
