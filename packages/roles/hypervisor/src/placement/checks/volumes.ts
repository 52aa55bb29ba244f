/** Checks the disk of a volume or container, the mounts of a container, and the removal of volumes. Pure. */
import { posix } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import { isPlaced, permits, whyRefused } from '@hivemind/contracts'
import { type Container, declared, isContainer, isGuest, isVolume, type Replica, type Vm } from '../../shared/vm.ts'
import { resourceNameOf, SIZE_MIN_MIB, sizeOf } from '../../shared/volume.ts'
import { containersOf, groupOf, leaderOf } from '../cluster/groups.ts'
import { volumeResource } from '../cluster/lookup.ts'
import type { PlacementView } from '../view.ts'

/** @throws if a volume is to be removed while a container that mounts it stays */
export function expectUnused(removed: readonly Vm[], view: Pick<PlacementView, 'vms'>): void {
  const ids = new Set(removed.map(({ id }) => id))
  for (const volume of removed.filter(isVolume)) {
    const users = containersOf(volume, view)
      .filter(({ id }) => !ids.has(id))
      .slice(0, 10)
      .map(({ name }) => name)
    if (users.length > 0)
      throw new Error(`the volume ${volume.volumeName} is used by ${users.join(', ')}. Nothing was changed`)
  }
}

const CHECKED = ['driver', 'disks', 'volumes', 'whenLost', 'storage'] as const

/** Why a resource cannot have these disks or mounts; null if it can, or if they are unchanged. */
export function volumeProblem(vm: Vm, view: PlacementView): string | null {
  const before = view.vms.get(vm.id)
  if (CHECKED.every(field => isDeepStrictEqual(before && declared(before)[field], declared(vm)[field]))) return null
  if (vm.type !== 'machine') {
    if (vm.disks.length > 1) return 'a container has one disk; give it volumes instead: --volume NAME:PATH'
    if (sizeOf(vm) < SIZE_MIN_MIB && (isVolume(vm) || sizeOf(vm) > 0))
      return `expected a size of at least ${SIZE_MIN_MIB}M`
  }
  if (isVolume(vm) && vm.name !== resourceNameOf(vm.volumeName)) return 'make a volume with: hivemind volume define'
  const { volumes = [] } = vm
  if (volumes.length === 0) return null
  if (!isContainer(vm)) return `only containers have volumes, but ${vm.name} uses the ${vm.driver} driver`
  const twice = volumes.find(({ path }, index) => volumes.findIndex(one => one.path === path) !== index)
  if (twice !== undefined) return `two volumes are mounted at ${twice.path}`
  return volumes.map(({ name }) => mountProblem(vm, name, view)).find(found => found !== null) ?? null
}

/** Why a container cannot mount the volume of this name. A volume that does not exist yet is fine. */
function mountProblem(vm: Container | Replica, name: string, view: PlacementView): string | null {
  const volume = volumeResource(name, view)
  if (volume === undefined) return null
  if (!permits(volume, 'order')) return whyRefused(volume, 'order')
  if (isGuest(volume)) return `there is a guest ${volume.name}, so no volume can have the name ${name}`
  if (vm.whenLost === 'restart' && volume.storage !== vm.storage)
    return `${vm.name} can only restart elsewhere if the volume ${name} is in its storage, ${vm.storage}`
  const group = groupOf(volume, view)
  const leader = leaderOf(group, view)
  if (leader === undefined || !isPlaced(vm) || leader.parent === vm.parent || group.some(({ id }) => id === vm.id))
    return null
  // The volume is in use on another node, so this mount would force a container to stop and move.
  const node = view.hosts.get(leader.parent)?.name ?? leader.parent
  return `the volume ${name} is on ${node} with ${leader.name}; first run: hivemind vm migrate ${vm.name} --to ${node}`
}

/** What to tell the user about each `VOLUME` of the image that no volume covers. */
export function unprotectedPaths(vm: Vm, { images }: Pick<PlacementView, 'images'>): string[] {
  const { image, volumes = [] } = declared(vm)
  return (images.find(({ name }) => name === image)?.volumes ?? [])
    .map(path => posix.join('/', path, '.'))
    .filter(path => !volumes.some(mount => `${path}/`.startsWith(`${mount.path}/`)))
    .map(path => `its image keeps data in ${path}, which a reinstall deletes; to keep it: --volume NAME:${path}`)
}
