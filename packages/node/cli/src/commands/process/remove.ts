/** `hivemind process remove NAME`. */
import { EXIT } from '@hivemind/base'
import { defineCommand, usageError } from '@hivemind/command'
import { confirm } from '@hivemind/command/input'
import { reasonOf, reasonOption, yesOption } from '@hivemind/command/output'
import { dryRunOption, showProcessWritten, waitForProcesses, waitOptions } from './process-options.ts'
import { removeAll } from './remove-all.ts'
import { nameOrAll, optionalProcessOperand, selectionOptions } from './selection.ts'

export const processRemove = defineCommand({
  name: 'process remove',
  about: 'Remove a stopped process, or all of a node, and release their ports.',
  details: 'The process must be OFFLINE or FAILED; stop it first with hivemind process stop. With --force and ' +
    '--reason, any process is removed: its node stops it if it is managed, and an unmanaged process keeps running ' +
    'unknown to the cluster. --all --on NODE stops the managed processes of the node first; the node and its roles ' +
    'stay. Exit code 10 means that some processes are left.',
  examples: [
    'hivemind process remove b.web-1 --yes', 'hivemind process remove b.backup-1 --force --reason "the machine is gone"',
    'hivemind process remove --all --on b --dry-run'
  ],
  operands: [optionalProcessOperand],
  options: {
    ...selectionOptions, all: { kind: 'flag', about: 'All processes of the node of --on, instead of NAME.' },
    force: { kind: 'flag', about: 'Remove it even if it may be running. Requires --reason.' },
    'dry-run': dryRunOption, wait: waitOptions.wait, reason: reasonOption, yes: yesOption
  },
  async run ({ operands: [given], options }, context) {
    const name = nameOrAll('process remove', given, options)
    const { force, reason, yes } = options
    const dryRun = options['dry-run']
    if (force && (reason ?? '') === '') throw usageError('--force requires --reason TEXT',
      'The reason is recorded in the log.')
    if (name === null) return await removeAll(context, options)
    if (!dryRun) await confirm(context, yes, name, `remove process ${name} and release its ports`)
    const client = await context.client()
    const { item: process } = await client.call('process-show', { params: { name } })
    // The cluster keeps a process that should be online, even one that FAILED and is not started again.
    if (!force && process.settled && process.state === 'FAILED' && process.managed && process.wanted === 'online') {
      const body = { wanted: 'offline' as const, dryRun, ...reasonOf(reason) }
      const stopped = await client.call('process-want', { params: { name: process.id }, body })
      if (dryRun) {
        showProcessWritten(context, { ...stopped, kind: 'ProcessRemoved' }, `${process.name} would be removed`)
        return EXIT.ok
      }
      await waitForProcesses(context, [process.id], options.wait)
    }
    const word = (is: boolean) => is ? 'true' as const : 'false' as const
    const reply = await client.call('process-remove', {
      params: { name }, query: { force: word(force), dryRun: word(dryRun), ...reasonOf(reason) }
    })
    const { place: position, process: { name: called } } = reply.item
    showProcessWritten(context, reply, position === null ? `${called} would be removed` : `removed ${called}`)
    return EXIT.ok
  }
})
