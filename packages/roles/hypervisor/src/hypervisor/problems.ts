/** What fails on this node: its guests, their disks and networks, and its storages. Pure. */

import { applicationOfVolume, hasDisks, restoreCommand, volumeStateOf } from '@hivemind/contracts'
import { type Problem, shellLine } from '@hivemind/role'
import { formatSize } from '@hivemind/system'
import { restoreAdvice, showCommand, titleOf } from '../shared/advice.ts'
import { isStandby, isVolume, type Replica, type Vm, type Volume } from '../shared/vm.ts'
import { resourceNameOf, volumeNameOf } from '../shared/volume.ts'
import { MIB } from './os/files.ts'
import { NEARLY_FULL_PERCENT } from './os/storages.ts'

export interface GuestStatus {
  readonly name: string
  /** Undefined if the log does not put the guest on this node. */
  readonly vm: Vm | undefined
  readonly shouldRun: boolean
  /** Why the guest is not in the ordered state; empty if it is, or is still getting there. */
  readonly failure: string
}

export const fullStorageProblems = (names: readonly string[], node: string): readonly Problem[] => names.map(name => ({
  type: 'storage-full', object: `storage/${name}`, severity: 'warning',
  cause: `storage ${name} on ${node} is at least ${NEARLY_FULL_PERCENT} % full; when it is full, its guests cannot write`,
  remedy: 'Remove snapshots, images (hivemind image list) or kept disks (hivemind vm disks) that you do not need, ' +
    'move a guest away, or make the storage larger.'
}))

export const unusedDirectoryProblem = (present: string, node: string): Problem => ({
  type: 'directory-unused', object: `node/${node}`, severity: 'warning', adminOnly: true,
  cause: `${node} does not follow the setting "directory" yet, because it has guests or kept disks in ${present}`,
  remedy: `Move its guests away (hivemind node drain ${node}), discard its kept disks (hivemind vm disks), restart ` +
    'its agent, and end the drain. Or give the setting its former value.'
})

/** @param sharedMiB - what the node's replicas without a limit have together */
export function memoryKillProblem (
  { name, replica, memoryMiB }: Replica, node: string, kills: number, sharedMiB: number
): Problem {
  const { service, application, sharesMemory = false } = replica
  const bound = sharesMemory
    ? `the services without mem_limit share ${formatSize(sharedMiB * MIB)} there`
    : `its limit is ${formatSize(memoryMiB * MIB)}`
  return {
    type: 'out-of-memory', object: `vm/${name}`, severity: 'warning',
    cause: `a process of the service ${service} of ${application} was killed for lack of memory on ${node} in the ` +
      `last hour${kills > 1 ? ` (${kills} kills in all)` : ''}; ${bound}`,
    remedy: sharesMemory
      ? `Give ${service} a mem_limit in the Compose file, which reserves that much for it, and apply the file again. ` +
        'If no node has that much, add memory or a node.'
      : `Give ${service} a higher mem_limit in the Compose file, and apply the file again.`
  }
}

/** A restore whose backup is damaged never ends by itself. @param name - of the resource that it would replace */
function restoreRemedy (vm: Vm, name: string): string {
  const way = isVolume(vm)
    ? `: ${shellLine(restoreCommand([{ name: volumeNameOf({ name }), app: applicationOfVolume(vm) }]))} --cancel.`
    : ', repeat its command with --cancel.'
  return `The restore is tried further, and a new one takes its place. To give it up${way}`
}

/** How the driver `container` begins its report of a full disk. */
const FULL_DISK =
  /^(its disk|(?<shared>its shared disk|the disk that it shares [a-z ]+)) is (full|running out of space)/

function replicaRemedy ({ replica: { application, service } }: Replica, failure: string): string {
  const full = FULL_DISK.exec(failure)
  if (full === null) {
    return `Read its output (hivemind app logs ${application} ${service}). Correct the node, ` +
      `or correct the service ${service} in the Compose file and apply that again.`
  }
  const effect = full.groups?.['shared'] === undefined
    ? 'Replacing the replica deletes its files outside of volumes.'
    : 'Restart the service that has filled the disk, which deletes its files outside of volumes and so helps all ' +
      "replicas there. The node's page in the console shows the disk use of each running replica."
  return `${effect} If the service needs that much, give it a volume or a sufficient storage_opt.size.`
}

/** The remedy depends on the type: for example, `vm define` refuses to change a replica. */
function remedyFor (vm: Vm, failure: string): string {
  const { name } = vm
  const state = volumeStateOf(vm)
  if (state.name === 'replacement' && hasDisks(vm)) return restoreRemedy(vm, state.set.name)
  switch (vm.type) {
    case 'volume':
      return vm.grows === true
        ? `Make space on the node, or move the volume with its containers (hivemind vm migrate ${name} --to NODE).`
        : 'Correct the node, or the size of the volume. In a Compose file, that is x-hivemind.size.'
    case 'replica': return replicaRemedy(vm, failure)
    default: return `Correct the node or the guest (hivemind vm define ${name} OPTIONS) and start it again, or stop it.`
  }
}

/** @param storages - the problem of each unusable storage, by name */
export const hypervisorProblems = (
  guests: readonly GuestStatus[], storages: ReadonlyMap<string, string>, node: string
): readonly Problem[] => [
  ...guests
    // One failed transfer is harmless. `placement` reports the standby when it is behind.
    .filter(({ failure, vm }) => failure !== '' && !(vm !== undefined && isStandby(vm) && hasDisks(vm)))
    .map(
      ({ name, vm, shouldRun, failure }): Problem => ({
        type: 'guest-fails',
        object: `vm/${name}`,
        severity: shouldRun ? 'critical' : 'warning',
        cause: `${titleOf(vm ?? { name })} on ${node}: ${failure}`,
        remedy: vm === undefined
          ? `The node no longer has to run it. See why it cannot clean up: hivemind role logs hypervisor --on ${node}`
          : `${remedyFor(vm, failure)} For details: ${showCommand(vm)}`
      })
    ),
  ...[...storages].map(
    ([name, cause]): Problem => ({
      type: 'storage-fails',
      object: `storage/${name}`,
      severity: 'warning',
      cause: `storage ${name} cannot be used: ${cause}`,
      remedy: 'Mount it, or correct the setting "storages": hivemind role show hypervisor'
    })
  )
]

const restartCommand = ({ name, replica }: Vm): string => replica === undefined
  ? `hivemind vm stop ${name} and hivemind vm start ${name}`
  : `hivemind app restart ${replica.application} ${replica.service}`

export const impairedGuestProblem = (vm: Vm, node: string, why: string): Problem => ({
  type: 'guest-impaired', object: `vm/${vm.name}`, severity: 'critical', cause: `${titleOf(vm)} on ${node}: ${why}`,
  remedy: `Restart it: ${restartCommand(vm)}`
})

export const unconfinedGuestProblem = (vm: Vm, node: string, why: string): Problem => ({
  type: 'guest-unconfined', object: `vm/${vm.name}`, severity: 'warning', adminOnly: true,
  cause: `${titleOf(vm)} on ${node} runs without its AppArmor profile: ${why}`,
  remedy: `Make sure that the node has the package apparmor and may load profiles. Then run: ${restartCommand(vm)}`
})

export const deletedDiskProblem = (
  vm: Vm, node: string, { title, device, file }: Readonly<Record<'title' | 'device' | 'file', string>>
): Problem => ({
  type: 'disk-deleted', object: `vm/${vm.name}`, severity: 'critical',
  cause: `${titleOf(vm)} on ${node}: the file of ${title} was deleted, so that data is lost when the container stops`,
  remedy: `Keep it running, but let nobody write to it. Copy the data back on ${node} (sync && cp ${device} ${file}), ` +
    `and only then restart it: ${restartCommand(vm)}`
})

export const emptiedVolumeProblem = (vm: Vm, node: string, volume: Volume): Problem => ({
  type: 'disk-deleted', object: `vm/${vm.name}`, severity: 'critical',
  cause: `${titleOf(vm)} on ${node}: ${titleOf(volume)} has lost the directory of its files`,
  remedy: `A restart does not help, so ${restoreAdvice(volume).text}`
})

/** A node need not have every driver, so only those of running guests count. @param failures - by driver */
export const driverProblems = (
  running: ReadonlyArray<Pick<Vm, 'driver'>>, failures: Readonly<Record<string, string>>, node: string
): readonly Problem[] => Object.entries(failures).filter(([name]) => running.some(({ driver }) => driver === name))
  .map(([name, why]) => ({
    type: 'driver-fails', object: `node/${node}`, severity: 'warning',
    cause: `${node} could not restart its guests with the driver ${name}: ${why}`,
    remedy: 'Correct that on the node. It checks again every 30 seconds.'
  }))

export const unusableRuncProblem = (node: string, why: string): Problem => ({
  type: 'runc-unusable', object: `node/${node}`, severity: 'warning', adminOnly: true,
  cause: `${node} uses the runc of its system, and not that of the setting "runc": ${why}`,
  remedy: 'Put that program on the node, or correct the setting: hivemind role update hypervisor --set runc=PATH'
})

export const sharedMemoryProblem = (node: string, why: string): Problem => ({
  type: 'shared-memory-fails', object: `node/${node}`, severity: 'critical',
  cause: `${node} cannot cap the memory of its services without mem_limit: ${why}`,
  remedy: 'Let the agent write to the memory controller in /sys/fs/cgroup, or give these services a mem_limit.'
})

export function growthProblem (owner: Vm, node: string, why: string): Problem {
  const what = isVolume(owner) ? `the volume ${owner.volumeName}` : `the disk of ${owner.name}`
  return {
    type: 'growth-fails', object: `vm/${owner.name}`, severity: 'warning',
    cause: `${what} on ${node} needs more space: ${why}`,
    remedy: 'Delete files in it, or stop all containers that use it: it also grows when the first one starts.'
  }
}

export const oversizedDiskProblem = (vm: Vm, node: string, sizeMiB: number): Problem => ({
  type: 'disk-oversized', object: `vm/${vm.name}`, severity: 'warning',
  cause: `${titleOf(vm)} keeps a shared disk that has grown to ${formatSize(sizeMiB * MIB)} and is mostly empty, ` +
    `while ${node} has no space for volumes to grow`,
  remedy: `The disk is deleted with its last replica, so replace them: ${restartCommand(vm)}`
})

export const conversionProblem = ({ name, volumeName }: Volume, node: string, why: string): Problem => ({
  type: 'conversion-fails', object: `vm/${name}`, severity: 'warning', adminOnly: true,
  cause: `the volume ${volumeName} on ${node} gets no backup or standby before it is converted: ${why}`,
  remedy: 'Correct that, and the node tries again within an hour. The volume works, and its data is unchanged.'
})

/** Why a node cannot be sure that its copy of a volume is the current one. */
const DOUBTS = {
  'old-log': { why: 'cannot tell without a quorum', until: 'a majority of the voters is back' },
  'fenced': { why: 'is still fenced, and cannot tell', until: 'the role placement sees that the node is back' }
} as const
export type Doubt = keyof typeof DOUBTS

/** `status` shows no remedies, so the cause has the command and its risk too. */
export function unconfirmedVolumeProblem (volume: string, node: string, doubt: Doubt): Problem {
  const { why, until } = DOUBTS[doubt]
  const command = `run on ${node}: hivemind volume confirm ${volume}`
  return {
    type: 'volume-unconfirmed', object: `vm/${resourceNameOf(volume)}`, severity: 'critical',
    cause: `the containers of this volume wait, because its node ${why} whether the standby has taken its place. ` +
      `If it has, their writes would be lost. To start them at that risk, ${command}`,
    remedy: `They start by themselves when ${until}. Only if you know that the standby was not promoted, ${command}`
  }
}

export const forwardingProblem = (node: string): Problem => ({
  type: 'forwarding-unfiltered', object: `node/${node}`, severity: 'info', adminOnly: true,
  cause: `${node} forwards packets between other hosts, and an earlier release may have turned that on`,
  remedy: 'This ends with its next reboot. If it is no router, run there: sysctl -w net.ipv4.ip_forward=0. Within ' +
    'three seconds it is turned on again, for guests only; until then they have no way out.'
})

export const networkProblem = (name: string, node: string, why: string): Problem => ({
  type: 'network-fails', object: `network/${name}`, severity: 'warning', cause: `network ${name} on ${node}: ${why}`,
  remedy: 'Correct that on the node. It tries again every 30 seconds.'
})

export const refusedPortProblem = (vm: Pick<Vm, 'name' | 'replica'>, node: string, why: string): Problem => ({
  type: 'port-refused', object: `vm/${vm.name}`, severity: 'warning',
  cause: `a port of ${titleOf(vm)} is not published on ${node}: ${why}`,
  remedy: vm.replica === undefined
    ? `Choose another one (hivemind vm define ${vm.name} --publish PORT:PORT), or move it: hivemind vm migrate ${vm.name}`
    : `Free that port, or give the service ${vm.replica.service} another one in the Compose file: hivemind apply`
})
