/** `hivemind node remove NAME`. */
import { EXIT } from '@hivemind/base'
import { defineCommand, usageError } from '@hivemind/command'
import { confirm } from '@hivemind/command/input'
import { reasonOf, reasonOption, resultOf, showWritten, yesOption } from '@hivemind/command/output'
import { dryRunOption } from '../process/process-options.ts'
import { checkNoData, listNames } from './node-data.ts'
import { checkUnmanaged, checkVoter, removalPlan, removeProcesses } from './removal-plan.ts'

export const nodeRemove = defineCommand({
  name: 'node remove',
  about: 'Remove a node and its processes from the cluster permanently.',
  details: 'After confirmation, this stops and removes the processes of the node and releases their ports. Then it ' +
    'removes the node, which is disconnected within a second and can only join again as a new node, after hivemind ' +
    'agent reset. If the command is interrupted, run it again to continue. Guests and unmanaged processes that may be ' +
    'running prevent removal unless you use --force with --reason. A voter must leave the control plane first: ' +
    'hivemind cp remove.',
  examples: [
    'hivemind node remove px-09 --reason "disk broken"', 'hivemind node remove px-09 --dry-run',
    'hivemind node remove px-09 --yes', 'hivemind node remove px-09 --force --reason "it burnt"'
  ],
  operands: [{ name: 'NAME', about: 'Name or ID of a node.' }],
  options: {
    force: { kind: 'flag', about: 'Remove it even if it has guests, or unmanaged processes may run. Requires --reason.' },
    wait: { kind: 'duration', value: 'TIME', default: '60s', about: 'Maximum time to wait for each process to stop.' },
    'dry-run': dryRunOption, reason: reasonOption, yes: yesOption
  },
  async run ({ operands: [name = ''], options }, context) {
    const { force, wait, reason, yes } = options
    if (force && (reason ?? '') === '') throw usageError('--force requires --reason TEXT',
      'The reason is recorded in the log.')
    const client = await context.client()
    const { item: member, meta } = await client.call('member-show', { params: { name } })
    checkVoter(member)
    if (!force) checkNoData(member, `node remove ${member.name}`)
    const { data = [] } = member
    const { items: processes } = await client.call('process-list', { query: { node: member.id } })
    const steps = removalPlan(member, processes)
    const plan = steps.map(({ about }, at) => `${at + 1}. ${about}`).join('\n')
    await checkUnmanaged(client, member, processes, { force })
    if (options['dry-run']) {
      const item = { member: { id: member.id, name: member.name }, steps }
      context.output.show(resultOf({ kind: 'RemovalPlan', item, meta }, () => plan))
      return EXIT.ok
    }
    if (steps.length > 1) context.progress.print(plan)
    if (data.length > 0) context.progress.hint(`the data of ${listNames(data)} stays on its disks`)
    await confirm(context, yes, member.name, `permanently remove ${member.name} (${member.id})`)
    const more = { force, waitMs: wait, reason: reason ?? `node remove ${member.name}` }
    try {
      await removeProcesses(context, member, processes, more)
    } catch (error) {
      context.progress.hint(
        `${member.name} is draining. Run the command again, or keep the node: hivemind node drain ${member.name} --undo`
      )
      throw error
    }
    // Agents of release 0.1.1 name no data, and refuse the option.
    const query = { ...reasonOf(reason), ...data.length > 0 ? { force: 'true' as const } : {} }
    const reply = await client.call('member-remove', { params: { name: member.id }, query })
    showWritten(context, reply, `removed ${reply.item.member.name}`)
    return EXIT.ok
  }
})
