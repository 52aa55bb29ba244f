/** What backups, standbys and restores need of a guest and of its node. Pure. */
import { PROTECTED_VOLUMES } from '@hivemind/contracts'
import type { ResourceRow } from '@hivemind/role'
import { isVolume, needsProtection, readVm, VM_KIND, type Vm } from '../../shared/vm.ts'
import { PROTECTION_FEATURE } from '../../shared/volume.ts'
import { replacementProblem } from '../replacements/sets.ts'
import type { Host, PlacementView } from '../view.ts'

/** Whether it is a volume with btrfs. */
export const isProtected = (vm: Vm): boolean => isVolume(vm) && (needsProtection(vm) || vm.restored !== undefined)

/** Why a node cannot have a guest; nothing if it can. */
export function backupRefusals (vm: Vm, { offer }: Pick<Host, 'offer'>): readonly string[] {
  const isNeeded = isProtected(vm) || vm.backup !== undefined || (vm.replaces && vm.restored) !== undefined
  if (!isNeeded || offer === null || offer.features?.includes(PROTECTION_FEATURE) === true) return []
  const task = vm.standbySeconds === undefined ? 'make or restore backups' : 'have volumes with standbys'
  return [`it cannot ${task}: ${offer.problems[PROTECTION_FEATURE] ?? 'it runs an older release'}`]
}

/** @returns null for other resources, and those that can be written */
export function backupProblem (row: ResourceRow, { vms, hosts, capabilities = [] }: PlacementView): string | null {
  const [vm, before] = [row.kind === VM_KIND ? readVm(row) : 'another kind', vms.get(row.id)]
  if (typeof vm === 'string') return null
  if (before !== undefined && (before.replaces ?? before.follows) !== undefined) return replacementProblem(before)
  if (vm.follows !== undefined) return 'only placement makes standbys: hivemind volume define NAME --standby 1m'
  if (!needsProtection(vm)) return null
  if (!isVolume(vm) && vm.standbySeconds !== undefined) return 'only volumes have standbys'
  if (!isVolume(vm) && vm.driver !== 'qemu')
    return 'only volumes and virtual machines have backups; for a container: hivemind volume define NAME --backup daily'
  if (before !== undefined && needsProtection(before)) return null
  if (!capabilities.includes(PROTECTED_VOLUMES))
    return 'no hypervisor can protect data yet; enable that role, or after an upgrade run: hivemind upgrade finish'
  const host = hosts.get(vm.parent)
  return (
    backupRefusals(vm, host ?? { offer: null }).map(text => `${vm.name} is on ${host?.name}, and ${text}`)[0] ?? null
  )
}
