/**
 * `hivemind vm console`, `vm logs` and `vm exec`. `placement` only finds the node of the guest, and the command line
 * then sends the request to the role `hypervisor` there (`next`).
 */
import { execOptions, execRequestOf } from '@hivemind/contracts'
import { defineAsk, requireApp } from '@hivemind/role'
import * as z from 'zod'
import { startAdvice } from '../../shared/advice.ts'
import { hasNode } from '../../shared/vm.ts'
import { findVm, guestName } from '../cluster/lookup.ts'
import { guestState } from '../guests/state.ts'
import type { PlacementView } from '../view.ts'
import type { Asks, Commands } from './asks.ts'

/** The input for the role `hypervisor`, and its node. @throws when the guest does not run */
function locateRunning(name: string, view: PlacementView): { readonly on: string; readonly vm: string } {
  const vm = findVm(name, view)
  const { state, node } = guestState(vm, view)
  if (node === '' || state === 'stopped') throw new Error(`${vm.name} does not run; ${startAdvice(vm)}`)
  return { on: vm.parent, vm: vm.id }
}

export const consoleAsks: Asks = {
  'vm-locate': defineAsk(
    z.strictObject({ name: guestName.describe('Name of the guest.') }),
    ({ name }, { view }) => locateRunning(name, view),
    { reads: true }
  )
}

export const consoleCommands: Commands = {
  'vm console': {
    about: 'Attach to the console of a guest. Detach with Ctrl-].',
    ask: 'vm-locate',
    arguments: ['name'],
    details: 'Several people can use it at the same time. Without a terminal, stdin and stdout are copied.',
    examples: ['hivemind vm console web', 'hivemind vm console web < /dev/null > boot.log'],
    next: { role: 'hypervisor', ask: 'console' },
    terminal: { input: 'console-input' }
  }
}

const name = guestName.describe('Name of the guest.')

export const programAsks: Asks = {
  'vm-logs': defineAsk(
    z.strictObject({
      name,
      follow: z.boolean().default(false).describe('Keep running and show new lines, also after a restart.'),
      tail: z.int().min(0).optional().describe('Number of lines to show from the end of the log.'),
      health: z
        .boolean()
        .optional()
        .describe('Show the health check output from when the guest was last unhealthy, instead of the logs.')
    }),
    ({ name, ...options }, { view, caller }) => {
      // A token for one application may read the logs of its replicas, because `apply` shows them after a failure. Its
      // scope is checked first, since the error for an unknown name would reveal other names.
      requireApp(caller, [...view.vms.values()].find(vm => vm.name === name)?.replica?.application)
      const vm = findVm(name, view)
      if (!hasNode(vm)) throw new Error(`${vm.name} is not on a node yet; ${startAdvice(vm)}`)
      return { on: vm.parent, vm: vm.id, ...options }
    },
    { fromLog: true, scoped: { app: null } }
  ),
  'vm-exec': defineAsk(
    z.strictObject({ name, ...execOptions }),
    ({ name, ...program }, { view }) => ({ ...locateRunning(name, view), ...execRequestOf(program) }),
    { reads: true }
  )
}

export const programCommands: Commands = {
  'vm logs': {
    about: 'Show the logs of a guest on its node, including earlier runs.',
    details:
      'For a virtual machine, this is the serial console output. With -o ndjson, container log lines include ' +
      'timestamps. A node keeps the last 1 to 4 MiB of stdout and stderr of a container, merged; each line takes 46 ' +
      'bytes more than its text. For a virtual machine it keeps up to 2 MiB of this run and the previous one, and ' +
      'enforces that limit only while the role runs. Colors are removed. A line longer than 32 KiB is split, and all ' +
      'its parts but the last are marked. It keeps more for the replicas of applications: see "hivemind app logs".',
    arguments: ['name'],
    options: { follow: { short: 'f' }, tail: { short: 'n' } },
    format: 'lines',
    examples: ['hivemind vm logs web --tail 50', 'hivemind vm logs web -f'],
    next: { role: 'hypervisor', ask: 'logs', reads: true }
  },
  'vm exec': {
    about: 'Run a program in a container, and exit with its code.',
    details:
      'The program gets stdin, and a TTY if stdin and stdout are terminals. It is stopped when you disconnect. It ' +
      'then gets SIGHUP, and later SIGKILL. Stdin and stdout are copied byte for byte. Exit code 255 means that it ' +
      'could not start. Redirect the output of background processes, or their next write fails once the command has ' +
      'returned.',
    arguments: ['name', 'command'],
    options: { command: { split: false }, user: { short: 'u' } },
    examples: [
      'hivemind vm exec web -- sh',
      'hivemind vm exec db -- psql -U postgres < dump.sql',
      'hivemind vm exec web --user root -- ls -l /root'
    ],
    next: { role: 'hypervisor', ask: 'exec' },
    pipe: { input: 'exec-input', tunnel: true }
  }
}
