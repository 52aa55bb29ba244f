/**
 * How messages name a resource of the kind `vm`, and which commands they suggest. Users know a replica through its
 * application and a volume by its own name, and most `vm` commands refuse both. Pure.
 */
import { APPLICATION_TAG, permits } from '@hivemind/contracts'
import type { Vm, Volume } from './vm.ts'

type Named = Pick<Vm, 'name' | 'replica'> & { readonly volumeName?: string }

export const titleOf = ({ name, replica, volumeName }: Named): string =>
  volumeName !== undefined ? `the volume ${volumeName}` : `${replica === undefined ? 'guest' : 'replica'} ${name}`

export function showCommand (vm: Vm): string {
  if (vm.type === 'replica') return `hivemind app show ${vm.replica.application}`
  const isListed = vm.type === 'volume' && permits(vm, 'order') && vm.copy === undefined
  return isListed ? `hivemind volume show ${vm.volumeName}` : `hivemind vm show ${vm.name}`
}

/** Advice for a guest that does not run. Only the deployer starts a replica, so users can only look for the cause. */
export const startAdvice = (vm: Vm): string =>
  vm.type === 'replica' ? `see why: ${showCommand(vm)}` : `start it with: hivemind vm start ${vm.name}`

/**
 * Advice on how to find the node of a guest.
 *
 * @param vm - null if the guest is unknown
 */
export const whereAdvice = (vm: Vm | null): string =>
  `${vm?.type === 'replica' ? showCommand(vm) : 'hivemind vm list'} shows where it is`

/** Advice for a volume whose data is lost. Without a backup, a restore is possible only with `--empty`. */
export function restoreAdvice ({ volumeName, backup, tags: { [APPLICATION_TAG]: app } }: Volume): string {
  const own = app === undefined ? volumeName : volumeName.slice(`${app}_`.length)
  const command = app === undefined ? `hivemind volume restore ${own}` : `hivemind app restore ${app} --volume ${own}`
  return backup === undefined ? `begin again without its data: ${command} --empty ${own}` : `restore it: ${command}`
}

/** Stands in for a standby's time that lies in the future, which would say that nothing is lost. */
export const MISDATED_TRANSFER = 'the last transfer (a wrong clock hides its time)'
