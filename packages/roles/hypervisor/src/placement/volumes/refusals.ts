/** Why a node cannot have a guest because of its volumes, and the containers that share them. Pure. */
import { isContainer, isVolume, type Vm } from '../../shared/vm.ts'
import { sizeOf, VOLUME_DRIVER } from '../../shared/volume.ts'
import { diskMiB, type NodeCapacity, refusalsOf } from '../scoring/scoring.ts'
import type { PlacementView } from '../view.ts'
import { groupOf, isLost, isPlaced, leaderOf, namespaceOf } from './groups.ts'
import { withRealSize } from './real-size.ts'

/** @param more - what else keeps one of the others from the node */
export function groupRefusals (
  vm: Vm, capacity: NodeCapacity, view: Pick<PlacementView, 'vms' | 'hosts'>, more: (other: Vm) => readonly string[]
): readonly string[] {
  const { id: node, offer } = capacity.host
  const needsFileSystem = isContainer(vm) && (sizeOf(vm) > 0 || (vm.volumes ?? []).length > 0)
  if (needsFileSystem && offer?.drivers.includes(VOLUME_DRIVER) !== true)
    return [`it has no volumes or limits for disks: ${offer?.problems[VOLUME_DRIVER] ?? 'it runs an older release'}`]
  const others = groupOf(vm, view).filter(({ id }) => id !== vm.id).map(other => withRealSize(other, view.hosts))
  if (vm.parent === '') {
    const lost = others.find(one => isVolume(one) && isLost(one))
    if (lost !== undefined) return [`${lost.name} was on a node that has left the cluster`]
    const anchor = leaderOf(others, view) ?? others.find(isPlaced)
    const home = anchor?.moveTo || anchor?.parent
    if (home !== undefined && home !== node) return [`${anchor?.name} is on ${view.hosts.get(home)?.name ?? home}`]
  }
  const isFirst = ![vm, ...others].some(isPlaced)
  let left = without(capacity, vm)
  for (const other of others) {
    const needsRoom = isPlaced(other) || isVolume(other) || (isFirst && isWaitingPartner(other, vm))
    if (other.parent === node || other.moveTo === node || !needsRoom) continue
    const refusals = [
      ...refusalsOf(isVolume(other) ? { ...other, cpus: 0, memoryMiB: 0 } : other, left),
      ...more(other)
    ]
    if (refusals.length > 0) return refusals.map(refusal => `for ${other.name}, ${refusal}`)
    left = without(left, other)
  }
  return []
}

/** The first replica of a network namespace chooses the node for those of the other services. */
const isWaitingPartner = (other: Vm, vm: Vm): boolean =>
  namespaceOf(vm) !== undefined && namespaceOf(other) === namespaceOf(vm) && other.placed === 0

const without = (capacity: NodeCapacity, vm: Vm): NodeCapacity => ({
  ...capacity, freeMemoryMiB: capacity.freeMemoryMiB - (isVolume(vm) ? 0 : vm.memoryMiB),
  reservedMiB: new Map(capacity.reservedMiB).set(vm.storage, (capacity.reservedMiB.get(vm.storage) ?? 0) + diskMiB(vm))
})
