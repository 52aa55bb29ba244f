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
    return [replica.keepsLimit ? raise : step('Try again when more memory is free.'), MORE_MEMORY]
  return [limitStep(suspect ?? replica, advice), MORE_MEMORY]
}

/** A restore whose backup is damaged never ends by itself. @param name - of the resource that it would replace */
const restoreRemedy = (vm: Vm, name: string): readonly Step[] => [
  step('The cluster keeps retrying the restore; starting a new one replaces it.'),
  isVolume(vm)
    ? step(
        'To give it up: ',
        cancelRestoreCommand([{ name: volumeNameOf({ name }), app: applicationOfVolume(vm) }]),
        '.'
      )
    : step('To cancel it, repeat its command with --cancel.')
]

function replicaRemedy({ replica: { application, service } }: Replica, code?: ProblemCode): readonly Step[] {
  const enlarge = step('If the service needs that much, give it a volume or a sufficient storage_opt.size.')
  switch (code) {
    case 'full-disk':
      return [step('Replacing the replica deletes its files outside of volumes.'), enlarge]
    case 'full-shared-disk':
      return [
        step(
          'Restart the service that filled the disk. This deletes its files outside of volumes, and frees space ' +
            'for all replicas on that disk.'
        ),
        step("The node's page in the console shows the disk use of each running replica."),
        enlarge
      ]
    default:
      return [
        step('Read its output (', hivemind`app logs ${application} ${service}`, ').'),
        step(
          `Fix the node, or fix the service ${service} in the Compose file and apply it again (`,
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
        'Put the missing files back, or reinstall the guest, which wipes all its disks (',
        hivemind`vm provision ${name}`,
        ').'
      )
    : step(
        'Put the missing files back, or restore all its disks from the last backup (',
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
        step('Keep it running, but stop all writes to it.'),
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
          `To discard only a data disk, delete ${markName('NAME')} in that directory: the next ` +
            'start recreates the disk empty.'
        )
      ]
    case 'no-disks':
      return [step('See whether a node keeps them (', hivemind`vm disks`, ').'), lostDiskStep(vm)]
    default:
      return [
        step('Fix the node or the guest (', hivemind`vm define ${name} OPTIONS`, ') and start it again, or stop it.')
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
              'Free up space on the node, or move the volume with its containers (',
              hivemind`volume migrate ${vm.volumeName} --to NODE`,
              ').'
            )
          ]
        : [step("Fix the node, or change the volume's size (x-hivemind.size in a Compose file).")]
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
  fenced: { why: 'is still fenced, and cannot tell', until: 'the placement role sees that the node is back' }
} as const
export type Doubt = keyof typeof DOUBTS

const confirmationStep = (condition: string, volume: string, node: string): Step =>
  step(`${condition}, run on ${node}: `, hivemind`volume confirm ${volume}`)

export const guestProblemTypes = {
  'guest-fails': defineProblem({
    about: ['vm'],
    meaning:
      'A guest, replica or volume cannot be installed, started or stopped, is unhealthy, or has crashed twice within ' +
      'ten minutes. After crashes, the problem ends when the guest has run for a minute, and for twice the time ' +
      'between its last two starts. It is also reported for a virtual machine after a kernel panic, or when a disk ' +
      'file is missing. The volume `shop_data` is the object `vm/volume.shop_data`.',
    advice: 'Fix the node, the guest or the Compose file.',
    cause: ({ name, vm, node, failure }: GuestStatus & { node: string }) =>
      `${titleOf(vm ?? { name })} on ${node}: ${failure}`,
    remedy: ({ vm, node, code }) =>
      vm === undefined
        ? [
            step(
              'The guest is no longer needed on this node. See why the node cannot clean it up: ',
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
      'A running guest is frozen, or its disk is read-only; it has lost its limits, a route or its image files; or ' +
      'its network link is missing, down or has too large an MTU.',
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
      step('Make sure that the node has the apparmor package and is allowed to load profiles.'),
      ...restartSteps('Then run: ', vm)
    ]
  }),

  'volume-unconfirmed': defineProblem({
    about: ['vm'],
    severity: 'critical',
    meaning:
      'The containers of a volume [wait after a boot](../how-to/standbys.md#when-the-node-boots-alone), because its ' +
      'standby may have been promoted.',
    advice:
      'Bring the voters back. If you know that the standby was not promoted, run `volume confirm` on that ' + 'node.',
    // `status` shows no remedies, so the cause has the command and its risk too.
    cause: ({ volume, node, doubt }: { volume: string; node: string; doubt: Doubt }) =>
      `the containers of this volume are waiting, because its node ${DOUBTS[doubt].why} whether the standby has ` +
      'taken its place. If it has, their writes would be lost. ' +
      confirmationStep('To start them at that risk', volume, node).text,
    remedy: ({ volume, node, doubt }) => [
      step(`They start automatically when ${DOUBTS[doubt].until}.`),
      confirmationStep('Only if you know that the standby was not promoted', volume, node)
    ]
  }),

  'disk-deleted': defineProblem({
    about: ['vm'],
    severity: 'critical',
    meaning:
      'The backing file of a mounted volume or disk was deleted, so its data will be lost when the container stops. ' +
      "Also reported when a volume's data directory is missing.",
    advice:
      'Copy the device back to the file, and then restart the container. If the directory is missing, [restore the ' +
      'volume](../how-to/restores.md), or start with an empty one.',
    cause: ({ vm, node, lost }: OnNode & { lost: DeletedFile | { volume: Volume } }) => {
      const why =
        'volume' in lost
          ? `${titleOf(lost.volume)} has lost its data directory`
          : `the file of ${lost.title} was deleted, so that data is lost when the container stops`
      return `${titleOf(vm)} on ${node}: ${why}`
    },
    remedy: ({ vm, node, lost }) =>
      'volume' in lost
        ? encloseSteps('A restart does not help, so ', [restoreAdvice(lost.volume)])
        : [
            step('Keep it running, but stop all writes to it.'),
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
        isTransient && 'one-off runs and test copies use that memory too, and are killed first'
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
      'A replica holds a [shared disk](volumes.md#shared-disks-of-replicas) that has grown and is mostly empty, ' +
      'while its node has no space for growth.',
    advice: 'Restart its service with `app restart`.',
    cause: ({ vm, node, sizeMiB }: OnNode & { sizeMiB: number }) =>
      `${titleOf(vm)} keeps a shared disk that has grown to ${formatSize(sizeMiB * MIB)} and is mostly empty, ` +
      `while ${node} has no space for volumes to grow`,
    remedy: ({ vm }) => restartSteps('The disk is deleted with its last replica, so replace the replicas: ', vm)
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
      step(
        'Delete files in it, or stop all containers that use it: it can also grow when the first of them starts again.'
      )
    ]
  }),

  'conversion-fails': defineProblem({
    about: ['vm'],
    severity: 'warning',
    adminOnly: true,
    meaning: 'A volume cannot be converted for backups and standbys.',
    advice: 'Fix the cause. The node retries within an hour.',
    cause: ({ vm, node, why }: Fault<Volume>) =>
      `${titleOf(vm)} on ${node} gets no backup or standby until it is converted: ${why}`,
    remedy: () => [step('Fix the cause; the node retries within an hour. The volume works, and its data is unchanged.')]
  })
}
