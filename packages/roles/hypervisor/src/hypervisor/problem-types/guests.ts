/** The types of problems of the guests and volumes on this node. Pure. */

import {
  applicationOfVolume,
  cancelRestoreCommand,
  encloseSteps,
  hasDisks,
  hasMemoryLimit,
  type ProblemCode,
  volumeStateOf
} from '@hivemind/contracts'
import { defineProblem, hivemind, type Step, step } from '@hivemind/role'
import { formatSize } from '@hivemind/system'
import { restoreAdvice, showCommand, titleOf } from '../../shared/advice.ts'
import { isVolume, markName, type Replica, type Vm, type Volume } from '../../shared/vm.ts'
import { volumeNameOf } from '../../shared/volume.ts'
import { MIB } from '../os/files.ts'
import { type LimitAdvice, limitStep, MORE_MEMORY, type Suspect, serviceOf } from './node.ts'

export interface GuestStatus {
  readonly name: string
  /** Undefined if the log does not put the guest on this node. */
  readonly vm: Vm | undefined
  readonly shouldRun: boolean
  /** Why the guest is not in the ordered state; empty if it is, or is still getting there. */
  readonly failure: string
  readonly code?: ProblemCode | undefined
}

export interface OnNode<Guest = Vm> {
  readonly vm: Guest
  readonly node: string
}
export interface Fault<Guest = Vm> extends OnNode<Guest> {
  readonly why: string
}
export type DeletedFile = Readonly<Record<'title' | 'device' | 'file', string>>

export interface MemoryKill extends OnNode<Replica> {
  readonly kills: number
  readonly sharedMiB: number
  readonly suspect: Suspect | undefined
  /** For the suspect, or without one for the replica's own service. */
  readonly advice: LimitAdvice | undefined
}

function killRemedy({ vm: { replica }, suspect, advice }: MemoryKill): readonly Step[] {
  const raise = step(`Give ${replica.service} a higher mem_limit in the Compose file, and apply the file again.`)
  if (!replica.sharesMemory) return [raise]
  if (replica.isTransient && suspect === undefined)
    return [replica.keepsLimit ? raise : step('Try it again when more memory is free.'), MORE_MEMORY]
  return [limitStep(suspect ?? replica, advice), MORE_MEMORY]
}

/** A restore whose backup is damaged never ends by itself. @param name - of the resource that it would replace */
const restoreRemedy = (vm: Vm, name: string): readonly Step[] => [
  step('The restore is tried further, and a new one takes its place.'),
  isVolume(vm)
    ? step(
        'To give it up: ',
        cancelRestoreCommand([{ name: volumeNameOf({ name }), app: applicationOfVolume(vm) }]),
        '.'
      )
    : step('To give it up, repeat its command with --cancel.')
]

function replicaRemedy({ replica: { application, service } }: Replica, code?: ProblemCode): readonly Step[] {
  const enlarge = step('If the service needs that much, give it a volume or a sufficient storage_opt.size.')
  switch (code) {
    case 'full-disk':
      return [step('Replacing the replica deletes its files outside of volumes.'), enlarge]
    case 'full-shared-disk':
      return [
        step(
          'Restart the service that has filled the disk, which deletes its files outside of volumes and so helps ' +
            'all replicas there.'
        ),
        step("The node's page in the console shows the disk use of each running replica."),
        enlarge
      ]
    default:
      return [
        step('Read its output (', hivemind`app logs ${application} ${service}`, ').'),
        step(
          `Correct the node, or correct the service ${service} in the Compose file and apply that again (`,
          hivemind`apply`,
          ').'
        )
      ]
  }
}

/** A node sees no backups, so it goes by the schedule. */
const lostDiskStep = ({ name, backup }: Vm): Step =>
  backup === undefined
    ? step(
        'Put the missing files back, or install it afresh, which wipes all its disks (',
        hivemind`vm provision ${name}`,
        ').'
      )
    : step(
        'Put the missing files back, or take all its disks from the last backup (',
        hivemind`vm restore-backup ${name}`,
        ').'
      )

function guestRemedy(vm: Vm, code?: ProblemCode): readonly Step[] {
  const { name } = vm
  switch (code) {
    case 'halted':
      return [
        step('Read its last output (', hivemind`vm logs ${name}`, ').'),
        ...encloseSteps('', restartSteps('Then restart it: ', vm), '.')
      ]
    case 'deleted-disk':
      return [
        step('Keep it running, but let nobody write to it.'),
        step('Save its disks (', hivemind`vm snapshot ${name} rescued`, '),'),
        step('and only then run ', hivemind`vm stop ${name}`, ','),
        step('', hivemind`vm restore ${name} rescued`),
        step('and ', hivemind`vm start ${name}`, '.')
      ]
    case 'missing-disk':
      return [
        step('See whether a snapshot has the disk (', hivemind`vm snapshots ${name}`, ').'),
        lostDiskStep(vm),
        step(
          `To give up only a data disk, delete ${markName('NAME')} in that directory: the next start makes it empty.`
        )
      ]
    case 'no-disks':
      return [step('See whether a node keeps them (', hivemind`vm disks`, ').'), lostDiskStep(vm)]
    default:
      return [
        step(
          'Correct the node or the guest (',
          hivemind`vm define ${name} OPTIONS`,
          ') and start it again, or stop it.'
        )
      ]
  }
}

/** The remedy depends on the type: for example, `vm define` refuses to change a replica. */
function failureRemedy(vm: Vm, code?: ProblemCode): readonly Step[] {
  const state = volumeStateOf(vm)
  if (state.name === 'replacement' && hasDisks(vm)) return restoreRemedy(vm, state.set.name)
  switch (vm.type) {
    case 'volume':
      return vm.grows === true
        ? [
            step(
              'Make space on the node, or move the volume with its containers (',
              hivemind`volume migrate ${vm.volumeName} --to NODE`,
              ').'
            )
          ]
        : [step('Correct the node, or the size of the volume. In a Compose file, that is x-hivemind.size.')]
    case 'replica':
      return replicaRemedy(vm, code)
    default:
      return guestRemedy(vm, code)
  }
}

const restartSteps = (before: string, { name, replica }: Vm): readonly Step[] =>
  replica === undefined
    ? [step(before, hivemind`vm stop ${name}`), step('and ', hivemind`vm start ${name}`)]
    : [step(before, hivemind`app restart ${replica.application} ${replica.service}`)]

/** Why a node cannot be sure that its copy of a volume is the current one. */
const DOUBTS = {
  'old-log': { why: 'cannot tell without a quorum', until: 'a majority of the voters is back' },
  fenced: { why: 'is still fenced, and cannot tell', until: 'the role placement sees that the node is back' }
} as const
export type Doubt = keyof typeof DOUBTS

const confirmationStep = (condition: string, volume: string, node: string): Step =>
  step(`${condition}, run on ${node}: `, hivemind`volume confirm ${volume}`)

export const guestProblemTypes = {
  'guest-fails': defineProblem({
    about: ['vm'],
    meaning:
      'A guest, replica or volume cannot be installed, started or stopped, is unhealthy, or has crashed twice ' +
      'within ten minutes. After crashes, the problem ends when the guest has run for a minute, and for twice ' +
      'the time between its last two starts. A virtual machine also has it after a kernel panic, or when the file ' +
      'of a disk is gone. The volume `shop_data` is the object `vm/volume.shop_data`.',
    advice: 'Correct the node, the guest or the Compose file.',
    cause: ({ name, vm, node, failure }: GuestStatus & { node: string }) =>
      `${titleOf(vm ?? { name })} on ${node}: ${failure}`,
    remedy: ({ vm, node, code }) =>
      vm === undefined
        ? [
            step(
              'The node no longer has to run it. See why it cannot clean up: ',
              hivemind`role logs hypervisor --on ${node}`
            )
          ]
        : [...failureRemedy(vm, code), step('For details: ', showCommand(vm))],
    severity: {
      rule: 'critical if it should run, otherwise warning',
      of: ({ shouldRun }) => (shouldRun ? 'critical' : 'warning')
    }
  }),

  'guest-impaired': defineProblem({
    about: ['vm'],
    severity: 'critical',
    meaning:
      'A running guest is frozen, has a read-only disk, has lost its limits, a route or the files of its ' +
      'image, or has a link that is gone, is down or has too large an MTU.',
    advice: 'Restart it with `app restart` or `vm reboot`.',
    cause: ({ vm, node, why }: Fault) => `${titleOf(vm)} on ${node}: ${why}`,
    remedy: ({ vm }) => restartSteps('Restart it: ', vm)
  }),

  'guest-unconfined': defineProblem({
    about: ['vm'],
    severity: 'warning',
    adminOnly: true,
    meaning:
      'A container runs without its [AppArmor profile](../how-to/containers.md#apparmor), because the node ' +
      'could not load the profile, or something has unloaded it.',
    advice: 'Install `apparmor` on the node, and restart the container.',
    cause: ({ vm, node, why }: Fault) => `${titleOf(vm)} on ${node} runs without its AppArmor profile: ${why}`,
    remedy: ({ vm }) => [
      step('Make sure that the node has the package apparmor and may load profiles.'),
      ...restartSteps('Then run: ', vm)
    ]
  }),

  'volume-unconfirmed': defineProblem({
    about: ['vm'],
    severity: 'critical',
    meaning:
      'The containers of a volume [wait after a boot](../how-to/standbys.md#when-the-node-boots-alone), ' +
      'because its standby may have taken its place.',
    advice:
      'Bring the voters back. If you know that the standby was not promoted, run `volume confirm` on that ' + 'node.',
    // `status` shows no remedies, so the cause has the command and its risk too.
    cause: ({ volume, node, doubt }: { volume: string; node: string; doubt: Doubt }) =>
      `the containers of this volume wait, because its node ${DOUBTS[doubt].why} whether the standby has taken its ` +
      'place. If it has, their writes would be lost. ' +
      confirmationStep('To start them at that risk', volume, node).text,
    remedy: ({ volume, node, doubt }) => [
      step(`They start by themselves when ${DOUBTS[doubt].until}.`),
      confirmationStep('Only if you know that the standby was not promoted', volume, node)
    ]
  }),

  'disk-deleted': defineProblem({
    about: ['vm'],
    severity: 'critical',
    meaning:
      'The file of a mounted volume or disk was deleted. Its data lasts until the container stops. It is also ' +
      'reported if a volume has lost the directory of its files, and so its data.',
    advice:
      'Copy the device back to the file, and then restart the container. Without the directory, [restore the ' +
      'volume](../how-to/restores.md), or let it begin empty.',
    cause: ({ vm, node, lost }: OnNode & { lost: DeletedFile | { volume: Volume } }) => {
      const why =
        'volume' in lost
          ? `${titleOf(lost.volume)} has lost the directory of its files`
          : `the file of ${lost.title} was deleted, so that data is lost when the container stops`
      return `${titleOf(vm)} on ${node}: ${why}`
    },
    remedy: ({ vm, node, lost }) =>
      'volume' in lost
        ? encloseSteps('A restart does not help, so ', [restoreAdvice(lost.volume)])
        : [
            step('Keep it running, but let nobody write to it.'),
            // Both are commands, because a copy without the `sync` would lack the last writes.
            step(`Copy the data back on ${node} (`, ['sync']),
            step('&& ', ['cp', lost.device, lost.file], '),'),
            ...restartSteps('and only then restart it: ', vm)
          ]
  }),

  'out-of-memory': defineProblem({
    about: ['vm'],
    severity: 'warning',
    meaning: 'A process of a replica was killed for lack of memory in the last hour.',
    advice: 'Give the service a higher `mem_limit`, or limit the service that is named as the likely cause.',
    cause: ({ vm, node, kills, sharedMiB, suspect }: MemoryKill) => {
      const { service, application, sharesMemory, isTransient } = vm.replica
      const bounds = [
        hasMemoryLimit(vm.replica) && `its limit is ${formatSize(vm.memoryMiB * MIB)}`,
        sharesMemory && `the services without mem_limit share ${formatSize(sharedMiB * MIB)} there`,
        isTransient && 'runs and test copies use that memory too, and are killed first'
      ]
      const bound = bounds.filter(Boolean).join('; ')
      const blame =
        suspect &&
        `; the likely cause is ${serviceOf(suspect)}, which had grown by ${formatSize(suspect.grownMiB * MIB)}`
      return (
        `a process of the service ${service} of ${application} was killed for lack of memory on ${node} in the ` +
        `last hour${kills > 1 ? ` (${kills} kills in all)` : ''}; ${bound}${blame ?? ''}`
      )
    },
    remedy: killRemedy
  }),

  'port-refused': defineProblem({
    about: ['vm'],
    severity: 'warning',
    meaning: 'A port cannot be published.',
    advice: 'Free the port, or choose another.',
    cause: ({ vm, node, why }: Fault<Pick<Vm, 'name' | 'replica'>>) =>
      `a port of ${titleOf(vm)} is not published on ${node}: ${why}`,
    remedy: ({ vm: { name, replica } }) =>
      replica === undefined
        ? [
            step('Choose another one (', hivemind`vm define ${name} --publish PORT:PORT`, '),'),
            step('or move it: ', hivemind`vm migrate ${name}`)
          ]
        : [
            step(
              `Free that port, or give the service ${replica.service} another one in the Compose file: `,
              hivemind`apply`
            )
          ]
  }),

  'disk-oversized': defineProblem({
    about: ['vm'],
    severity: 'warning',
    meaning:
      'A replica keeps a [shared disk](volumes.md#shared-disks-of-replicas) that has grown and is mostly ' +
      'empty, while its node has no space for growth.',
    advice: 'Restart its service with `app restart`.',
    cause: ({ vm, node, sizeMiB }: OnNode & { sizeMiB: number }) =>
      `${titleOf(vm)} keeps a shared disk that has grown to ${formatSize(sizeMiB * MIB)} and is mostly empty, ` +
      `while ${node} has no space for volumes to grow`,
    remedy: ({ vm }) => restartSteps('The disk is deleted with its last replica, so replace them: ', vm)
  }),

  'growth-fails': defineProblem({
    about: ['vm'],
    severity: 'warning',
    meaning: 'A disk or volume needs space, and cannot grow.',
    advice: 'Delete files in it, or stop the containers that use it.',
    cause: ({ vm, node, why, isByInodes }: Fault & { readonly isByInodes: boolean }) =>
      `${isVolume(vm) ? titleOf(vm) : `the disk of ${vm.name}`} on ${node} needs more ` +
      `${isByInodes ? 'inodes, because it has too many files' : 'space'}: ${why}`,
    remedy: () => [
      step('Delete files in it, or stop all containers that use it: it also grows when the first one starts.')
    ]
  }),

  'conversion-fails': defineProblem({
    about: ['vm'],
    severity: 'warning',
    adminOnly: true,
    meaning: 'A volume cannot be converted for backups and standbys.',
    advice: 'Remove the cause. The node tries again within an hour.',
    cause: ({ vm, node, why }: Fault<Volume>) =>
      `${titleOf(vm)} on ${node} gets no backup or standby before it is converted: ${why}`,
    remedy: () => [
      step('Correct that, and the node tries again within an hour. The volume works, and its data is unchanged.')
    ]
  })
}
