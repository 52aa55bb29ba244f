/**
 * Finds the volumes and host paths whose data a service would no longer see at its path: the mount is gone from the
 * file, has moved, or is partly covered by a new volume. The usual cause is a forgotten override file. Pure.
 */
import {
  GUEST_KINDS,
  isHostData,
  isScratchPath,
  pathLossName,
  type ServiceMount,
  serviceMounts
} from '@hivemind/contracts'
import type { Loss } from '@hivemind/role'
import { type NamedSpec, predecessorsOf } from '../../state/applications.ts'
import { volumeName, volumeResource } from '../../state/names.ts'
import type { Snapshot } from '../../state/snapshot.ts'

const isSame = (one: ServiceMount, other: ServiceMount): boolean =>
  one.kind === other.kind && one.source === other.source

/** `isMoved`: the service still has all of the data, at another path. */
type DroppedMount = Loss & { readonly isMoved?: boolean }

/** @param present - the services of the releases that run */
export function droppedMounts(
  app: string,
  present: readonly NamedSpec[],
  wanted: readonly NamedSpec[],
  snapshot: Snapshot
): DroppedMount[] {
  const volumeAt = ({ spec }: NamedSpec, path: string) => spec.volumes.find(one => one.path === path)
  function exists(service: NamedSpec, { path }: ServiceMount): boolean {
    const volume = volumeAt(service, path)
    return volume !== undefined && snapshot.find(GUEST_KINDS.guest, volumeResource(app, volume)) !== undefined
  }
  function titleOf(service: NamedSpec, { kind, source, path }: ServiceMount): string {
    if (kind === 'host-path') return `the host path ${source}`
    return `the volume ${volumeAt(service, path)?.external ? source : volumeName(app, source)}`
  }

  function lossesOf(service: NamedSpec, old: NamedSpec, mount: ServiceMount): DroppedMount[] {
    const { name, spec } = service
    const { path } = mount
    const mounts = serviceMounts(spec)
    const title = titleOf(old, mount)
    const loss = (at: string, text: string, remedy: string): Loss => ({
      kind: 'deletes',
      name: pathLossName(app, name, at),
      text,
      remedy
    })
    const atPath = mounts.find(one => one.path === path)
    if (atPath !== undefined && isSame(atPath, mount)) {
      const known = serviceMounts(old.spec).map(one => one.path)
      return mounts
        .filter(one => one.kind === 'volume' && one.path.startsWith(`${path}/`) && !known.includes(one.path))
        .filter(one => !one.isScratch && !exists(service, one))
        .map(one =>
          loss(
            one.path,
            `hides the files of ${title} at ${one.path} behind a new, empty volume`,
            `If ${name} has files there, remove the new mount.`
          )
        )
    }
    const moved = mounts.find(one => isSame(one, mount))
    const isSwapped = moved !== undefined && atPath !== undefined && exists(service, atPath)
    // Other checks refuse a new volume or a copy in the place of a volume.
    if (mount.kind === 'volume' && !isSwapped && (atPath?.kind === 'volume' || atPath?.kind === 'copy')) return []
    const hasTmpfs = spec.container.tmpfs?.some(one => one.path === path) === true
    if (isScratchPath(spec, path) || (hasTmpfs && volumeAt(old, path)?.ofImage)) return []
    // A new service follows all removed ones, but is a renamed one only if it has the same image or the same data.
    if (old.name !== name && moved === undefined && old.spec.imageSource !== spec.imageSource) return []
    const fate = moved === undefined ? 'which keeps its files' : `which is now at ${moved.path}`
    const text = `takes from ${name} its data at ${path}, ${title}, ${fate}`
    const remedy = `If a file is missing, add it. To keep the data, mount ${title} at ${path} again.`
    return [{ ...loss(path, text, remedy), isMoved: moved !== undefined }]
  }

  return wanted.flatMap(service =>
    predecessorsOf(service.name, present, wanted).flatMap(old =>
      serviceMounts(old.spec)
        .filter(mount => isHostData(mount) || (mount.kind === 'volume' && mount.hasData && exists(old, mount)))
        .flatMap(mount => lossesOf(service, old, mount))
    )
  )
}
