/**
 * The `VOLUME`s of images. Docker gives each one a volume, which Compose keeps through an update. Here a volume ties a
 * service to one node and makes it stop for an update, so only a new database gets one. For any other service the plan
 * names the data that an update deletes. Pure.
 */
import { posix } from 'node:path'
import { mountPathsOf, type ServiceSpec, serviceDraft, volumeNameAt } from '@hivemind/contracts'
import { isLegacySpec } from '../compat.ts'
import type { NamedSpec } from '../state/applications.ts'
import type { ScaledService } from '../state/history.ts'
import type { Inventory } from '../state/inventory.ts'
import { sha256 } from '../state/names.ts'
import { listOf } from '../state/snapshot.ts'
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

/** The `VOLUME`s of a service's image where it mounts nothing. */
export function unmountedPaths(spec: ServiceSpec, { images }: Inventory): string[] {
  const declared = (images.get(spec.image)?.definition['volumes'] ?? []) as readonly string[]
  return [...new Set(declared.map(path => posix.join('/', path, '.')))].filter(
    path => !spec.job && !mountPathsOf(spec).some(mount => `${path}/`.startsWith(`${mount}/`))
  )
}

/**
 * Add the volumes for the `VOLUME`s of a service's image. The service keeps such a volume until its file mounts
 * something else at that very path, whatever its later images declare.
 *
 * @param present - the services of the releases that run
 */
export function withImageVolumes(
  wanted: WantedService,
  present: readonly NamedSpec[],
  inventory: Inventory
): WantedService {
  const { name, spec, replicas } = wanted
  const earlier = present.filter(one => one.name === name)
  const kept = earlier
    .flatMap(one => one.spec.volumes)
    .filter(({ ofImage }) => ofImage)
    .map(({ path }) => path)
  const unmounted = unmountedPaths(spec, inventory)
  const isDatabase = isDataImage(spec) || unmounted.some(path => DATA_FOLDER.test(path))
  const getsVolumes =
    isDatabase &&
    (earlier.length === 0 || kept.length > 0) &&
    replicas <= 1 &&
    !isLegacySpec(spec) &&
    !spec.runtime?.global &&
    spec.pool === undefined
  const added = [...new Set([...kept, ...(getsVolumes ? unmounted : [])])]
    .sort()
    .filter(path => !mountPathsOf(spec).includes(path))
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
            `VOLUME. If that data is not needed, list ${volume.path} under "tmpfs"`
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
    const volume = added.find(one => !one.readOnly && !one.concurrent && !one.ofImage && hasData(one.path))
    return volume === undefined
      ? []
      : `service ${name}: its replicas would all write to the database in the volume ` +
          `${volume.name}, and destroy it. Give each server a service and a volume of its own. If these replicas can ` +
          'share the files, give the volume "x-hivemind: { concurrent: true }"'
  })
}
