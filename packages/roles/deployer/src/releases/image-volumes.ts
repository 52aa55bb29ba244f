/**
 * The `VOLUME`s of images. Docker gives each one a volume, which Compose keeps through an update. Here a volume ties a
 * service to one node and makes it stop for an update, so only a new service with one replica gets one. For any other
 * service, `mounts/written-files.ts` guards what it writes there. Pure.
 */
import { posix } from 'node:path'
import {
  isHostData,
  isScratchPath,
  mountPathsOf,
  type ServiceSpec,
  serviceDraft,
  serviceMounts,
  volumeNameAt
} from '@hivemind/contracts'
import type { NamedSpec } from '../state/applications.ts'
import type { ScaledService } from '../state/history.ts'
import type { Inventory } from '../state/inventory.ts'
import { sha256 } from '../state/names.ts'
import { listOf, type Snapshot } from '../state/snapshot.ts'
import { isLegacySpec } from '../stored.ts'
import type { Draft, WantedService } from './draft.ts'

const DATA_IMAGES = new Set(
  `
  postgres postgresql postgis pgvector timescaledb mysql mysql-server mariadb percona percona-server mongo mongodb redis
  valkey keydb rabbitmq cassandra couchdb neo4j influxdb clickhouse clickhouse-server minio prometheus zookeeper kafka
`
    .trim()
    .split(/\s+/)
)
/** An image that is built from a database's image has another name, but the same folder. */
const DATA_FOLDER = /^\/var\/lib\/(postgresql|mysql|rabbitmq|clickhouse|cassandra)(\/|$)|^\/data\/db$/

const isDataImage = ({ imageSource }: ServiceSpec): boolean =>
  DATA_IMAGES.has(posix.basename(imageSource).replace(/[:@].*/, ''))

/** The `VOLUME`s without a mount that need a volume. On a read-only root, even scratch files have no other place. */
const unmountedPaths = (spec: ServiceSpec, snapshot: Snapshot): string[] =>
  snapshot
    .mountsOf(spec)
    .filter(({ kind, hasData }) => kind === 'image-volume' && !spec.job && (hasData || spec.container.readOnly))
    .map(({ path }) => path)

/**
 * Add the volumes for the `VOLUME`s of a service's image. The service keeps such a volume until its file mounts
 * something else at that very path or calls it scratch, whatever its later images declare.
 *
 * @param present - the services of the releases that run
 */
export function withImageVolumes(
  wanted: WantedService,
  present: readonly NamedSpec[],
  snapshot: Snapshot
): WantedService {
  const { name, spec, replicas } = wanted
  const earlier = present.filter(one => one.name === name)
  const kept = earlier
    .flatMap(one => one.spec.volumes)
    .filter(({ ofImage }) => ofImage)
    .map(({ path }) => path)
  // Replicas may have data at such a path already, and an unchanged file must not replace them.
  const used = earlier.flatMap(one => unmountedPaths(one.spec, snapshot))
  const unmounted = unmountedPaths(spec, snapshot).filter(path => !used.includes(path))
  const getsVolumes =
    (earlier.length === 0 || kept.length > 0) &&
    replicas <= 1 &&
    !isLegacySpec(spec) &&
    !spec.runtime?.global &&
    spec.pool === undefined
  const added = [...new Set([...kept, ...(getsVolumes ? unmounted : [])])]
    .sort()
    .filter(path => !mountPathsOf(spec).includes(path) && !isScratchPath(spec, path))
    .map(path => ({ name: volumeNameAt(name, path, sha256), path, readOnly: false, ofImage: true }) as const)
  return added.length === 0 ? wanted : { ...wanted, spec: { ...spec, volumes: [...added, ...spec.volumes] } }
}

export const imageVolumeRefusals = ({ services }: Draft): string[] =>
  services.flatMap(({ name, spec, replicas }) => {
    const volume = spec.volumes.find(({ ofImage }) => ofImage)
    if (volume === undefined) return []
    if (!serviceDraft.shape.volumes.safeParse(spec.volumes).success)
      return [`service ${name}: its image has too many VOLUMEs, or one at a path where nothing can be mounted`]
    return replicas <= 1
      ? []
      : [
          `service ${name}: several replicas would all write to the volume ${volume.name}, created for its image's ` +
            `VOLUME. If that data is not needed, add this under its "volumes:": ` +
            `{ type: volume, target: ${volume.path}, x-hivemind: { scratch: true } }`
        ]
  })

/**
 * Two servers on the same files destroy a database. What runs that way already is left alone, and so is a client with
 * the image of a database, whose volume is at another path.
 */
export function sharedDatabaseRefusals(
  { services }: Draft,
  present: readonly ScaledService[],
  { images }: Inventory
): string[] {
  const several = services.filter(({ change: { action, replicas } }) => action !== 'keep' && replicas > 1)
  return several.flatMap(({ name, spec }) => {
    const shared = present
      .filter(one => one.name === name && one.replicas > 1)
      .flatMap(one => one.spec.volumes)
      .filter(({ readOnly }) => !readOnly)
    const added = spec.volumes.filter(one => !shared.some(old => old.name === one.name && old.path === one.path))
    const declared = isDataImage(spec) ? listOf<string>(images.get(spec.image)?.definition['volumes']) : []
    const hasData = (path: string): boolean =>
      DATA_FOLDER.test(path) || declared.some(one => `${one}/`.startsWith(`${path}/`))
    const sharedPaths = present
      .filter(one => one.name === name && one.replicas > 1)
      .flatMap(one => serviceMounts(one.spec))
    const hostPath = serviceMounts(spec)
      .filter(one => isHostData(one) && !one.isConcurrent && hasData(one.path))
      .find(one => !sharedPaths.some(old => isHostData(old) && old.source === one.source))
    if (hostPath !== undefined)
      return (
        `service ${name}: its replicas would all write to the database in ${hostPath.source}, and destroy it. ` +
        'Give each server a service and a folder of its own'
      )
    const volume = added.find(one => !one.readOnly && !one.concurrent && !one.ofImage && hasData(one.path))
    return volume === undefined
      ? []
      : `service ${name}: its replicas would all write to the database in the volume ` +
          `${volume.name}, and destroy it. Give each server a service and a volume of its own. If these replicas can ` +
          'share the files, give the volume "x-hivemind: { concurrent: true }"'
  })
}
