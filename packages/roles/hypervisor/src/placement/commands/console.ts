/** `hivemind vm console`: this role knows where the guest is, and the role `hypervisor` there has its console. */

import { defineAsk, } from '@hivemind/role'
import * as z from 'zod'
import { startAdvice } from '../../shared/advice.ts'
import { guestState } from '../guest-state.ts'
import { findVm, guestName, } from '../lookup.ts'
import type { PlacementView } from '../view.ts'
import type { Asks, Commands, } from './asks.ts'

/** The input for the role `hypervisor`, and its node. @throws when the guest does not run */
export function locateRunning (name: string, view: PlacementView): { readonly on: string, readonly vm: string } {
  const vm = findVm(name, view)
  const { state, node } = guestState(vm, view)
  if (node === '' || state === 'stopped')
    throw new Error(`${vm.name} does not run; ${startAdvice(vm)}`)
  return { on: vm.parent, vm: vm.id }
}

export const consoleAsks: Asks = {
  'vm-locate': defineAsk(z.strictObject({ name: guestName.describe('Name of the guest.') }),
    ({ name }, { view }) => locateRunning(name, view), { reads: true })
}

export const consoleCommands: Commands = {
  'vm console': {
    about: 'Use the console of a guest. Leave it with Ctrl-].', ask: 'vm-locate', arguments: ['name'],
    details: 'Several people can use it at the same time. Without a terminal, stdin and stdout are copied.',
    examples: ['hivemind vm console web', 'hivemind vm console web < /dev/null > boot.log'],
    next: { role: 'hypervisor', ask: 'console' }, terminal: { input: 'console-input' }
  }
}
