/**
 * The one place that decides what a mount of a service is, and whether it has data. Updates, restarts, drains, healing,
 * scaling and backups all ask it. Pure.
 */

import { mountPathsOf, type ServiceDraft } from '../applications/application.ts'
import { isAtOrBelow } from './guest-programs.ts'
import type { ReplicaFields } from './replica.ts'

/**
 * The capability of hypervisors that know `mountOptions`, and keep what a replica has written outside its volumes.
 * Nothing that release 0.1.8 would misread is written before the log has it.
 */
export const KEPT_WRITES = 'hypervisor.kept-writes/1'

export interface ServiceMount {
  /**
   * - `volume`: a volume of the cluster, also one that was created for a `VOLUME` or for an empty project folder.
   * - `host-path`: a path of the replica's node.
   * - `copy`: a file or folder of the project, of which each replica has its own copy.
   * - `image-volume`: a `VOLUME` of the image at which nothing is mounted. Its files are on the replica's own disk.
   */
  readonly kind: 'volume' | 'host-path' | 'copy' | 'image-volume'
  /** The path in the container. */
  readonly path: string
  /** The name of the volume, the path on the node, or the path in `filesImage`. Empty for an `image-volume`. */
  readonly source: string
  readonly isWritable: boolean
  /** Whether the file says `scratch`, or it is a `VOLUME` at a well-known place for temporary files. */
  readonly isScratch: boolean
  /** Whether what the service writes there must be kept: the mount is writable, and neither scratch nor exempt. */
  readonly hasData: boolean
  /** For a host path: all nodes have the same files there, so the replica may move. */
  readonly isShared: boolean
  /** For a volume or a host path: two revisions may write to it at once. */
  readonly isConcurrent: boolean
}

const SCRATCH_FOLDERS = ['/tmp', '/run', '/var/run', '/var/tmp', '/var/cache', '/var/log']
/** Nothing can be mounted here, although images with systemd declare `/sys/fs/cgroup`. */
const KERNEL_FOLDERS = ['/dev', '/proc', '/sys']
const SYSTEM_PATHS = [...KERNEL_FOLDERS, '/run', '/var/run', '/var/log', '/etc/localtime']

const isWithin = (path: string, folders: readonly string[]): boolean => folders.some(one => isAtOrBelow(path, one))

/** Whether a host path is how a service talks to its node, and so holds no data of the service. */
const isSystemPath = (source: string): boolean => isWithin(source, SYSTEM_PATHS) || source.endsWith('.sock')

/** An image may spell a `VOLUME` as `data` or `/data/`. */
function normalPath(path: string): string {
  const parts: string[] = []
  for (const part of path.split('/')) {
    if (part === '..') parts.pop()
    else if (part !== '' && part !== '.') parts.push(part)
  }
  return `/${parts.join('/')}`
}

type VolumeMount = Pick<ServiceDraft['volumes'][number], 'name' | 'path' | 'readOnly' | 'concurrent'>

/** What specs and replicas have in common. */
interface Mounting extends Pick<ServiceDraft, 'job' | 'files' | 'secrets' | 'rights' | 'runtime'> {
  readonly volumes: readonly VolumeMount[]
  readonly container: Pick<ServiceDraft['container'], 'tmpfs'>
  /** Set in a restored copy or a clone, whose writes to host paths never reach the node. */
  readonly copy?: object | undefined
}

/**
 * The mounts of a service, without its secrets and tmpfs mounts, which never have data.
 *
 * @param imageVolumes - the `VOLUME`s of its image; without them, the result has no `image-volume`
 */
export function serviceMounts(service: Mounting, imageVolumes: readonly string[] = []): ServiceMount[] {
  const { job, volumes, files, rights, runtime, copy } = service
  const options = runtime?.mountOptions ?? {}
  const mount = (
    kind: ServiceMount['kind'],
    { path, source, readOnly }: { path: string; source: string; readOnly: boolean },
    isExempt: boolean
  ): ServiceMount => {
    const { scratch, shared, concurrent } = options[path] ?? {}
    const isScratch = scratch === true || (kind === 'image-volume' && isWithin(path, scratchFolders))
    const hasData = !readOnly && !isScratch && !isExempt
    return {
      kind,
      path,
      source,
      isWritable: !readOnly,
      isScratch,
      hasData,
      isShared: !!shared,
      isConcurrent: !!concurrent
    }
  }
  const mounted = mountPathsOf(service)
  const scratchFolders = [...SCRATCH_FOLDERS, ...Object.keys(options).filter(path => options[path]?.scratch)]
  const unmounted = [...new Set(imageVolumes.map(normalPath))].filter(
    path => path !== '/' && !isWithin(path, [...mounted, ...KERNEL_FOLDERS])
  )
  const ignoresHostPaths = runtime?.global === true || copy !== undefined
  return [
    ...volumes.map(one => ({
      ...mount('volume', { ...one, source: one.name }, false),
      isConcurrent: one.concurrent === true
    })),
    ...(rights?.hostPaths ?? []).map(one => mount('host-path', one, ignoresHostPaths || isSystemPath(one.source))),
    ...files.map(one => mount('copy', one, false)),
    // As under `docker compose run`, each run of a job begins with the files of its image.
    ...unmounted.map(path => mount('image-volume', { path, source: '', readOnly: false }, job))
  ]
}

/** The same for a replica. Its volumes have their names in the cluster, and are concurrent only if all of them are. */
export function replicaMounts(
  { replica, volumes = [] }: { readonly replica: ReplicaFields; readonly volumes?: readonly VolumeMount[] | undefined },
  imageVolumes: readonly string[] = []
): ServiceMount[] {
  const { tmpfs, concurrent, isClone } = replica
  const own = volumes.map(one => ({ ...one, concurrent }))
  return serviceMounts({ ...replica, volumes: own, container: { tmpfs }, copy: isClone ? {} : undefined }, imageVolumes)
}

/** Whether the file of a service says that what it writes at this very path need not be kept. */
export const isScratchPath = ({ runtime }: Pick<ServiceDraft, 'runtime'>, path: string): boolean =>
  runtime?.mountOptions?.[path]?.scratch === true

/** Whether a mount is a path of the node with data. */
export const isHostData = ({ kind, hasData }: ServiceMount): boolean => kind === 'host-path' && hasData

/** Whether a mount keeps its replica on one node, although it is no volume. */
export const tiesToNode = (mount: ServiceMount): boolean => isHostData(mount) && !mount.isShared

/** Whether a mount makes an update stop the old replicas first. Even a scratch volume may have a lock file. */
export const needsSoleWriter = (mount: ServiceMount): boolean =>
  (mount.kind === 'volume' ? mount.isWritable : isHostData(mount)) && !mount.isConcurrent

/** Whether the data of a mount is on the replica's own disk, and so would end with the replica. */
export const isReplicaData = ({ kind, hasData }: ServiceMount): boolean =>
  (kind === 'copy' || kind === 'image-volume') && hasData

/** Whether two lists of host paths have any files in common. */
export const pathsOverlap = (one: readonly string[], other: readonly string[]): boolean =>
  one.some(path => isWithin(path, other)) || other.some(path => isWithin(path, one))
