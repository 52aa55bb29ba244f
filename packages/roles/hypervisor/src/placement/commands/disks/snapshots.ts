/**
 * `hivemind vm snapshot` and related commands. `placement` only finds the node of the guest, and the command line then
 * asks the role `hypervisor` there, which has the snapshots.
 */
import { defineAsk } from '@hivemind/role'
import * as z from 'zod'
import { startAdvice } from '../../../shared/advice.ts'
import { hasNode } from '../../../shared/vm.ts'
import { findVm, guestName } from '../../cluster/lookup.ts'
import { guestState } from '../../guests/state.ts'
import type { PlacementAskContext } from '../../view.ts'
import type { Asks, Commands } from '../asks.ts'

const guest = guestName.describe('Name of the guest.')
const snapshot = z.string().min(1).max(63).describe('Name of the snapshot: letters, digits, "-" and "_".')

export function locate(name: string, context: PlacementAskContext): { readonly on: string; readonly vm: string } {
  const vm = findVm(name, context.view)
  if (!hasNode(vm)) throw new Error(`${vm.name} is not on a node yet; ${startAdvice(vm)}`)
  const { state, problem } = guestState(vm, context.view)
  if (state === 'unknown') throw new Error(`cannot ask the node of ${vm.name}: ${problem}`)
  return { on: vm.parent, vm: vm.id }
}

export const snapshotAsks: Asks = {
  'vm-snapshots': defineAsk(z.strictObject({ guest }), ({ guest }, context) => locate(guest, context), { reads: true }),
  'vm-snapshot': defineAsk(
    z.strictObject({ guest, snapshot }),
    ({ guest, snapshot }, context) => ({ ...locate(guest, context), snapshot }),
    { reads: true, dryRun: true }
  )
}

const change = { ask: 'vm-snapshot', arguments: ['guest', 'snapshot'], columns: ['message'] }

export const snapshotCommands: Commands = {
  'vm snapshot': {
    about: 'Take a snapshot of all disks of a guest, even while it runs.',
    ...change,
    examples: ['hivemind vm snapshot web before-update'],
    next: { role: 'hypervisor', ask: 'snapshot' }
  },
  'vm snapshots': {
    about: 'List the snapshots of a guest.',
    arguments: ['guest'],
    columns: ['name', 'createdAt', 'sizeMiB'],
    examples: ['hivemind vm snapshots web'],
    next: { role: 'hypervisor', ask: 'snapshots', reads: true }
  },
  'vm restore': {
    about: 'Revert the disks of a stopped guest to a snapshot.',
    ...change,
    details: 'Later changes are lost, unless you take another snapshot first.',
    confirm: 'discard what was written since a snapshot',
    examples: ['hivemind vm restore web before-update'],
    next: { role: 'hypervisor', ask: 'restore' }
  },
  'vm snapshot-remove': {
    about: 'Remove a snapshot.',
    ...change,
    confirm: 'remove a snapshot',
    examples: ['hivemind vm snapshot-remove web before-update'],
    next: { role: 'hypervisor', ask: 'snapshot-remove' }
  }
}
