/**
 * Admission control: checks a resource before a command of this role or `hivemind resource` writes it. Pure.
 *
 * A `vm` row is parsed once, and then passes through all checks. The user sees the first problem.
 */
import {
  hasDisks,
  LONG_ARGUMENTS,
  linkOf,
  longArgumentProblem,
  nodesOf,
  PROTECTED_VOLUMES,
  permits,
  wasGivenToNode,
  whyRefused
} from '@hivemind/contracts'
import type { ResourceRow } from '@hivemind/role'
import { IMAGE_KIND } from '../../shared/image.ts'
import { NETWORK_KIND } from '../../shared/network.ts'
import { CONTAINER_FIELDS } from '../../shared/run-options.ts'
import { declared, isQemuMachine, isVolume, needsProtection, readVm, VM_KIND, type Vm } from '../../shared/vm.ts'
import { lastFact } from '../cluster/nodes.ts'
import { backupRefusals, runRefusals } from '../scheduler/feasibility.ts'
import type { PlacementView } from '../view.ts'
import { guestImageProblem, imageChangeProblem } from './images.ts'
import { cardsProblem, checkNetwork } from './networks.ts'
import { volumeProblem } from './volumes.ts'

/** @returns why the resource must not be written, or null if it may be */
export function resourceProblem(row: ResourceRow, view: PlacementView): string | null {
  if (row.kind === NETWORK_KIND) return checkNetwork(row, view)
  if (row.kind === IMAGE_KIND) return imageChangeProblem(row, view)
  if (row.kind !== VM_KIND) return null
  const vm = readVm(row)
  if (typeof vm === 'string') return vm
  return (
    cardsProblem(declared(vm), view) ??
    guestImageProblem(declared(vm), view) ??
    installationProblem(vm, view) ??
    volumeProblem(vm, view) ??
    runOptionsProblem(vm, view) ??
    (view.capabilities?.includes(LONG_ARGUMENTS) ? null : longArgumentProblem(declared(vm))) ??
    backupProblem(vm, view)
  )
}

/**
 * A guest with disks keeps its driver and storage, because its node would otherwise look for the disks elsewhere and
 * abandon the present ones. Nor can a disk shrink: the target of a live migration would make it smaller than it really
 * is.
 */
function installationProblem(vm: Vm, view: PlacementView): string | null {
  const before = view.vms.get(vm.id)
  if (before === undefined) return null
  const { driver, storage, name } = before
  const isElsewhere = vm.driver !== driver || vm.storage !== storage
  const larger = before.disks.find(disk => vm.disks.some(one => one.name === disk.name && one.sizeMiB < disk.sizeMiB))
  if (!isElsewhere && larger === undefined) return null
  const fact = lastFact(before, view)
  const isBound = (hasDisks(before) && wasGivenToNode(before)) || (fact?.install ?? 0) > 0 || fact?.state === 'wiping'
  if (!isBound) return null
  const found = isElsewhere
    ? `${name} has disks for the driver ${driver} in the storage ${storage}`
    : `the disk ${larger?.name} of ${name} has ${larger?.sizeMiB} MiB, and cannot shrink`
  return `${found}. To change that, wipe them first: hivemind vm deprovision ${name}`
}

/** Refuse run options that the guest's driver, or the release on its node, would silently ignore. */
function runOptionsProblem(vm: Vm, { hosts }: PlacementView): string | null {
  const foreign = CONTAINER_FIELDS.find(name => declared(vm)[name] !== undefined)
  if (isQemuMachine(vm) && foreign !== undefined)
    return `${foreign} is for containers, and ${vm.name} is a virtual machine; a container needs --driver container`
  const refusals = nodesOf(vm)
    .flatMap(id => hosts.get(id) ?? [])
    .flatMap(host => runRefusals(vm, host).map(refusal => `${refusal} on ${host.name}; upgrade that node first`))
  return refusals[0] ?? null
}

/** Check the backup and standby settings. Users cannot change a standby or an unfinished replacement at all. */
function backupProblem(vm: Vm, { vms, hosts, capabilities = [] }: PlacementView): string | null {
  const before = vms.get(vm.id)
  if (before !== undefined && !permits(before, 'order')) return whyRefused(before, 'order')
  if (linkOf(vm) !== undefined)
    return 'standbys cannot be created directly; use: hivemind volume define NAME --standby 1m'
  if (!needsProtection(vm)) return null
  if (!isVolume(vm) && vm.standbySeconds !== undefined) return 'only volumes have standbys'
  if (!isVolume(vm) && !isQemuMachine(vm))
    return 'only volumes and virtual machines have backups; for a container: hivemind volume define NAME --backup daily'
  if (before !== undefined && needsProtection(before)) return null
  if (!capabilities.includes(PROTECTED_VOLUMES))
    return 'no hypervisor can protect data yet; enable that role, or after an upgrade run: hivemind upgrade finish'
  const host = hosts.get(vm.parent)
  return (
    backupRefusals(vm, host ?? { offer: null }).map(text => `${vm.name} is on ${host?.name}, and ${text}`)[0] ?? null
  )
}
