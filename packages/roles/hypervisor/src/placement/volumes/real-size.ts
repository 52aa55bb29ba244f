/** The log has only the first size of a disk that grows. Its node reports the present one. Pure. */
import { factName } from '../../shared/facts.ts'
import type { Vm } from '../../shared/vm.ts'
import { sizeOf } from '../../shared/volume.ts'
import type { PlacementView } from '../view.ts'

/** For counting and showing; it is not written to the log. */
export function withRealSize (vm: Vm, hosts: PlacementView['hosts']): Vm {
  const { sizeMiB = 0 } = hosts.get(vm.parent)?.guests.get(factName(vm.id)) ?? {}
  if (sizeMiB <= sizeOf(vm)) return vm
  return { ...vm, disks: vm.disks.map((disk, at) => at === 0 ? { ...disk, sizeMiB } : disk) }
}
