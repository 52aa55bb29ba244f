/** What fails on this node: its guests, their disks and networks, and its storages. Pure. */

import { hasDisks } from '@hivemind/contracts'
import type { Problem } from '@hivemind/role'
import { isStandby, type Vm, type Volume } from '../shared/vm.ts'
import { resourceNameOf } from '../shared/volume.ts'
import type { DeletedFile, Doubt, GuestStatus, MemoryKill } from './problem-types/guests.ts'
import { problem } from './problem-types/index.ts'
import type { KeptService, MemoryShortage } from './problem-types/node.ts'

/** @param storages - the problem of each unusable storage, by name */
export const hypervisorProblems = (
  guests: readonly GuestStatus[],
  storages: ReadonlyMap<string, string>,
  node: string
): readonly Problem[] => [
  ...guests
    // One failed transfer is harmless. `placement` reports the standby when it is behind.
    .filter(({ failure, vm }) => failure !== '' && !(vm !== undefined && isStandby(vm) && hasDisks(vm)))
    .map(guest => problem('guest-fails', `vm/${guest.name}`, { ...guest, node })),
  ...[...storages].map(([name, why]) => problem('storage-fails', `storage/${name}`, { name, why }))
]

/** A node need not have every driver, so only those of running guests count. @param failures - by driver */
export const driverProblems = (
  running: ReadonlyArray<Pick<Vm, 'driver'>>,
  failures: Readonly<Record<string, string>>,
  node: string
): readonly Problem[] =>
  Object.entries(failures)
    .filter(([name]) => running.some(({ driver }) => driver === name))
    .map(([driver, why]) => problem('driver-fails', `node/${node}`, { node, driver, why }))

export const fullStorageProblems = (names: readonly string[], node: string): readonly Problem[] =>
  names.map(name => problem('storage-full', `storage/${name}`, { name, node }))

/** @param sharedMiB - what the node's replicas without a limit have together */
export const memoryKillProblem = (kill: MemoryKill): Problem => problem('out-of-memory', `vm/${kill.vm.name}`, kill)

export const memoryPressureProblem = (shortage: MemoryShortage): Problem =>
  problem('memory-pressure', `node/${shortage.node}`, shortage)

export const impairedGuestProblem = (vm: Vm, node: string, why: string): Problem =>
  problem('guest-impaired', `vm/${vm.name}`, { vm, node, why })

export const unconfinedGuestProblem = (vm: Vm, node: string, why: string): Problem =>
  problem('guest-unconfined', `vm/${vm.name}`, { vm, node, why })

export const growthProblem = (vm: Vm, node: string, why: string, isByInodes = false): Problem =>
  problem('growth-fails', `vm/${vm.name}`, { vm, node, why, isByInodes })

export const conversionProblem = (vm: Volume, node: string, why: string): Problem =>
  problem('conversion-fails', `vm/${vm.name}`, { vm, node, why })

export const refusedPortProblem = (vm: Pick<Vm, 'name' | 'replica'>, node: string, why: string): Problem =>
  problem('port-refused', `vm/${vm.name}`, { vm, node, why })

export const deletedDiskProblem = (vm: Vm, node: string, lost: DeletedFile | { volume: Volume }): Problem =>
  problem('disk-deleted', `vm/${vm.name}`, { vm, node, lost })

export const oversizedDiskProblem = (vm: Vm, node: string, sizeMiB: number): Problem =>
  problem('disk-oversized', `vm/${vm.name}`, { vm, node, sizeMiB })

export const unconfirmedVolumeProblem = (volume: string, node: string, doubt: Doubt): Problem =>
  problem('volume-unconfirmed', `vm/${resourceNameOf(volume)}`, { volume, node, doubt })

export const keptFilesProblem = (kept: KeptService, node: string): Problem =>
  problem('files-kept', `app/${kept.application}/${kept.service}`, { ...kept, node })

export const unusedDirectoryProblem = (present: string, node: string): Problem =>
  problem('directory-unused', `node/${node}`, { node, present })

export const unusableRuncProblem = (node: string, why: string): Problem =>
  problem('runc-unusable', `node/${node}`, { node, why })

export const sharedMemoryProblem = (node: string, why: string): Problem =>
  problem('shared-memory-fails', `node/${node}`, { node, why })

export const forwardingProblem = (node: string): Problem => problem('forwarding-unfiltered', `node/${node}`, node)

export const networkProblem = (network: string, node: string, why: string): Problem =>
  problem('network-fails', `network/${network}`, { network, node, why })
