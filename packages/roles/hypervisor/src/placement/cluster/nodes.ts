/** Queries about the state of a hypervisor, and about what it reports of a guest. Pure. */
import { factName, type GuestFact } from '../../shared/facts.ts'
import type { Vm } from '../../shared/vm.ts'
import { sizeOf } from '../../shared/volume.ts'
import type { Host, PlacementView } from '../view.ts'

export const isReachable = (node: string, { hosts }: Pick<PlacementView, 'hosts'>): boolean =>
  hosts.get(node)?.reachable === true

/** Whether a node is certainly off, so that it cannot write to shared disks any more. */
export const isOff = (node: string, { hosts }: Pick<PlacementView, 'hosts'>): boolean =>
  hosts.get(node)?.reachable === false && hosts.get(node)?.fence?.isOff === true

/** Whether a node is drained, or its machine is about to be deleted. */
export const isDeparting = (host: Host | undefined): boolean => host?.isDraining === true || host?.isLeaving === true

/** What the node of a guest has last reported about it, even if that node is unreachable now. */
export const lastFact = (vm: Pick<Vm, 'id' | 'parent'>, view: Pick<PlacementView, 'hosts'>): GuestFact | undefined =>
  view.hosts.get(vm.parent)?.guests.get(factName(vm.id))

/** What the node of a guest reports about it. The report of an unreachable node may be outdated, and is left out. */
export const currentFact = (vm: Pick<Vm, 'id' | 'parent'>, view: PlacementView): GuestFact | undefined =>
  isReachable(vm.parent, view) ? lastFact(vm, view) : undefined

/**
 * The guest or volume with the disk size that its node reports. The log has only the initial size of a disk that grows.
 * The result is for scheduling and display, and is not written back.
 */
export function withRealSize(vm: Vm, hosts: PlacementView['hosts']): Vm {
  const { sizeMiB = 0 } = lastFact(vm, { hosts }) ?? {}
  if (sizeMiB <= sizeOf(vm)) return vm
  return { ...vm, disks: vm.disks.map((disk, index) => (index === 0 ? { ...disk, sizeMiB } : disk)) }
}
