/** `hivemind cron list`. */
import { defineCommand } from '@hivemind/command'
import { resultOf, showOrWatch } from '@hivemind/command/output'
import { jobsTable } from './cron-text.ts'

export const cronList = defineCommand({
  name: 'cron list',
  about: 'List scheduled jobs.',
  examples: ['hivemind cron list', 'hivemind cron list -w'],
  operands: [],
  options: {},
  watches: true,
  async run (_given, context) {
    const client = await context.client()
    return await showOrWatch(context, async () => {
      const reply = await client.call('cron-list')
      return resultOf(reply, style => jobsTable(reply.items, style))
    })
  }
})
