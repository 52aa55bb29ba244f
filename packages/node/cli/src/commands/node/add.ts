/** `hivemind node add NODE --role A,B`. */
import { existsSync } from 'node:fs'
import { resolve } from 'node:path'
import { EXIT } from '@hivemind/base'
import { defineCommand, usageError } from '@hivemind/command'
import { reasonOf, reasonOption, resultOf } from '@hivemind/command/output'
import { dryRunOption, processPositionText, waitForProcesses, waitOptions } from '../process/process-options.ts'
import { processTable } from '../process/process-text.ts'
import { cancelledUpdate } from '../role/losses.ts'

export const nodeAdd = defineCommand({
  name: 'node add',
  about: 'Add roles and their processes to a node, all or nothing.',
  details: 'This enables each role on the node and creates processes from its templates, in one log entry. If a port ' +
    'or a name is taken, or a role cannot be enabled, nothing changes. The node must have joined the cluster. ' +
    'Giving a role to a node cancels a running update of that role.',
  examples: [
    'hivemind node add px-09 --role pages,dns',
    'hivemind node add px-09 --role ./roles/pages --dry-run'
  ],
  operands: [{ name: 'NODE', about: 'Name or ID of a node.' }],
  options: {
    role: {
      kind: 'text', value: 'ROLES', repeats: ',',
      about: 'Roles, separated by commas: names, or a path or package for a role that is not enabled yet. Required.'
    },
    'dry-run': dryRunOption, ...waitOptions, reason: reasonOption
  },
  async run ({ operands: [node = ''], options }, context) {
    const { role, wait, detach, reason } = options
    const names = (role ?? '').split(',').map(name => name.trim()).filter(name => name !== '')
    if (names.length === 0) throw usageError('--role is missing', 'Example: --role pages,dns.')
    const roles = names.map(text => {
      const source = /^[./]/.test(text) || (text.includes('/') && existsSync(text))
        ? { type: 'path', at: resolve(text) } as const
        : { type: 'package', at: text } as const
      return { role: text, source, bare: true }
    })
    const client = await context.client()
    const { items: before } = await client.call('role-list', {})
    const reply = await client.call('process-add', {
      body: { node, roles, dryRun: options['dry-run'], ...reasonOf(reason) }
    })
    const { place: position, processes, enabled } = reply.item
    context.output.show(resultOf(reply, style => [
      `added ${names.join(', ')} to ` +
        `${reply.item.node.name}${enabled.length === 0 ? '' : `; newly enabled: ${enabled.join(', ')}`}`,
      ...processes.length === 0 ? [] : [processTable(processes, style)],
      processPositionText(style, position)
    ].join('\n')))
    for (const loss of before.filter(({ name }) => enabled.includes(name)).flatMap(cancelledUpdate))
      context.progress.print(`warning: this ${position === null ? 'would' : 'will'} ${loss}`)
    if (detach || position === null) return EXIT.ok
    return await waitForProcesses(context, processes.map(({ id }) => id), wait)
  }
})
