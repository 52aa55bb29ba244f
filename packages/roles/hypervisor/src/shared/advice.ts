/**
 * How messages name a resource of the kind `vm`, and which commands they suggest. Users know a replica through its
 * application and a volume by its own name, and most `vm` commands refuse both. Pure.
 */
import { applicationOfVolume, permits, restoreCommand, type VolumeIdentifier } from '@hivemind/contracts'
import { type CommandWords, hivemind, remedyText, type Step, shellLine, step } from '@hivemind/role'
import type { Vm, Volume } from './vm.ts'

type Named = Pick<Vm, 'name' | 'replica'> & { readonly volumeName?: string }

export const titleOf = ({ name, replica, volumeName }: Named): string =>
  volumeName !== undefined ? `the volume ${volumeName}` : `${replica === undefined ? 'guest' : 'replica'} ${name}`

export function showCommand(vm: Vm): CommandWords {
  if (vm.type === 'replica') return hivemind`app show ${vm.replica.application}`
  const isListed = vm.type === 'volume' && permits(vm, 'order') && vm.copy === undefined
  return isListed ? hivemind`volume show ${vm.volumeName}` : hivemind`vm show ${vm.name}`
}

/** Advice for a guest that does not run. Only the deployer starts a replica, so users can only look for the cause. */
export const startAdvice = (vm: Vm): string =>
  vm.type === 'replica' ? `see why: ${shellLine(showCommand(vm))}` : `start it with: hivemind vm start ${vm.name}`

/**
 * Advice on how to find the node of a guest.
 *
 * @param vm - null if the guest is unknown
 */
export const whereAdvice = (vm: Vm | null): string =>
  `${vm?.type === 'replica' ? shellLine(showCommand(vm)) : 'hivemind vm list'} shows where it is`

export function missingDisksAdvice(vm: Vm): string {
  switch (vm.type) {
    case 'volume':
      return `Look for them with hivemind volume disks, or ${remedyText([restoreAdvice(vm)])}`
    case 'replica':
      return `Replace it with hivemind app restart ${vm.replica.application} ${vm.replica.service}`
    default:
      return 'Look for them with hivemind vm disks, or give them up with hivemind vm provision'
  }
}

export const identifierOf = (volume: Volume): VolumeIdentifier => ({
  name: volume.volumeName,
  app: applicationOfVolume(volume)
})

/**
 * A node's advice for a volume whose files are lost. A node sees no backups, so it goes by the schedule. The restore
 * itself warns if newer data exists.
 */
export function restoreAdvice(volume: Volume): Step {
  const named = [identifierOf(volume)]
  return volume.backup === undefined
    ? step('start over without its data: ', restoreCommand(named, named))
    : step('restore it: ', restoreCommand(named))
}
