/** `hivemind consumers`: shows how far the consumers of all roles have read. */
import { defineCommand } from '@hivemind/command'
import { resultOf, showOrWatch } from '@hivemind/command/output'
import { readConsumers } from '../../cluster/consumer-list.ts'
import { consumersTable } from '../../terminal/consumers-text.ts'

export const consumers = defineCommand({
  name: 'consumers',
  about: 'List the consumers of roles, with their position and lag.',
  details: 'If one of your own roles has this name, use hivemind hive:consumers.',
  examples: ['hivemind consumers', 'hivemind consumers --watch'],
  operands: [],
  options: {},
  watches: true,
  async run(_given, context) {
    const client = await context.client()
    return await showOrWatch(context, async () => {
      const list = await readConsumers(await client.call('role-list'), params => client.call('role-nodes', { params }))
      return resultOf(list, style => consumersTable(list.items, style))
    })
  }
})
