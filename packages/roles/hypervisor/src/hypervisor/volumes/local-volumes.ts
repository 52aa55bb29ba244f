/** Finds the volumes that a container of this node may mount. */
import type { ResourceRow } from '@hivemind/role'
import { isVolume, readVm, type Vm } from '../../shared/vm.ts'
import { resourceNameOf, sizeOf } from '../../shared/volume.ts'
import { DisksBusyError, type VolumeFile } from '../drivers/driver.ts'
import type { Guests } from '../guests/guests.ts'
import type { NodeServices } from '../guests/services.ts'
import { volumeFile } from './driver.ts'

/**
 * @param rows - all guests in the log
 * @throws unless it is complete on this node, and stays there
 */
export function findVolume (
  name: string, rows: Iterable<ResourceRow>, guests: Pick<Guests, 'get'> | null,
  node: Pick<NodeServices, 'self' | 'isCurrent'>
): VolumeFile {
  const row = [...rows].find(one => one.name === resourceNameOf(name))
  const vm = row === undefined ? 'missing' : readVm(row)
  if (typeof vm === 'string' || !isVolume(vm))
    throw new Error(`there is no volume "${name}"; hivemind volume list shows all`)
  const worker = guests?.get(vm.id)
  const { state, install, origin, received } = worker?.fact ?? {}
  const isOrdered = vm.parent === node.self && vm.moveTo === '' && vm.installed && node.isCurrent(vm)
  // A standby reports `received` until it has become a volume.
  const isComplete = state === 'stopped' && install === vm.install && origin === vm.moved && received === undefined
  if (worker !== undefined && isOrdered && isComplete) {
    const place = worker.placeOf(vm)
    return { file: volumeFile(place), directory: place.directory, sizeMiB: sizeOf(vm), grows: vm.grows }
  }
  const failure = worker?.report.failure ?? ''
  throw new DisksBusyError(`it waits for the volume ${name}${failure && `: ${failure}`}`)
}

/** Whether this node has its volumes, or has found space for them. One that has no disk yet needs none. */
export function areVolumesPrepared (
  { volumes = [] }: Vm, rows: Iterable<ResourceRow>, guests: Pick<Guests, 'get'> | null, self: string
): boolean {
  if (volumes.length === 0) return true
  const names = new Set(volumes.map(({ name }) => resourceNameOf(name)))
  return [...rows].filter(({ name }) => names.has(name)).map(readVm).every(vm => {
    if (typeof vm === 'string' || !vm.installed || vm.parent === '' || vm.parent === self) return true
    const { move, fact } = guests?.get(vm.id) ?? {}
    // One that was copied before this role began is not prepared again.
    return vm.moveTo === self && move?.move === vm.move && (move.prepared === true || Boolean(fact?.exchanged))
  })
}
