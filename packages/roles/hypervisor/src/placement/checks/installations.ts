/** What cannot happen to a guest because of its disks or its process. Pure. */
import type { ResourceRow } from '@hivemind/role'
import { factName } from '../../shared/facts.ts'
import { readVm, VM_KIND, type Vm } from '../../shared/vm.ts'
import { guestState, type ShownState } from '../guest-state.ts'
import type { PlacementView } from '../view.ts'
import { isOff } from '../volumes/groups.ts'

/**
 * Its node would look for the disks elsewhere, and the present ones would be left over. Or it would keep a disk that is
 * larger than the next node makes it, so the guest could not move while it runs.
 *
 * @returns null if it can be
 */
export function installationProblem (row: ResourceRow, { vms, hosts }: PlacementView): string | null {
  const before = vms.get(row.id)
  const vm = row.kind === VM_KIND ? readVm(row) : 'another kind'
  if (before === undefined || typeof vm === 'string') return null
  const { driver, storage, installed, install, placed, parent, name } = before
  const isElsewhere = vm.driver !== driver || vm.storage !== storage
  const larger = before.disks.find(disk => vm.disks.some(one => one.name === disk.name && one.sizeMiB < disk.sizeMiB))
  if (!isElsewhere && larger === undefined) return null
  const fact = hosts.get(parent)?.guests.get(factName(before.id))
  const hasDisks = (installed && placed === install) || (fact?.install ?? 0) > 0 || fact?.state === 'wiping'
  if (!hasDisks) return null
  const found = isElsewhere
    ? `${name} has disks for the driver ${driver} in the storage ${storage}`
    : `the disk ${larger?.name} of ${name} has ${larger?.sizeMiB} MiB, and cannot shrink`
  return `${found}. To change that, wipe them first: hivemind vm deprovision ${name}`
}

/** An installation that fails again and again must not keep a guest from being removed. */
const WITHOUT_PROCESS: ReadonlySet<ShownState> = new Set(['stopped', 'placing', 'installing', 'wiping'])

/** @throws {Error} with what to do first, unless a guest is stopped, or its node is certainly off */
export function expectStopped (vm: Vm, view: PlacementView): void {
  const { name, wanted, placed } = vm
  const { state, node, problem } = guestState(vm, view)
  // Without an installation, no node has ever run it.
  if (wanted === 'stopped' && (placed === 0 || WITHOUT_PROCESS.has(state))) return
  if (isOff(vm.parent, view)) return
  const removal = `hivemind node remove ${node} --force --reason TEXT`
  const advice =
    wanted === 'running'
      ? `shut it down first: hivemind vm shutdown ${name}`
      : state === 'unknown'
        ? `it may run: ${problem}${node && `. If that node does not come back, run: ${removal}`}`
        : 'try again when it is stopped'
  throw new Error(`${name} is ${state}; ${advice}. Nothing was changed`)
}
