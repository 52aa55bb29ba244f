/** `hivemind cron history NAME`. */
import { defineCommand } from '@hivemind/command'
import { resultOf, showOrWatch } from '@hivemind/command/output'
import { ticksTable } from './cron-text.ts'

export const cronHistory = defineCommand({
  name: 'cron history',
  about: 'List the latest runs of a job.',
  examples: ['hivemind cron history nightly'],
  operands: [{ name: 'NAME', about: 'Name of a job.' }],
  options: {},
  watches: true,
  async run ({ operands: [name = ''] }, context) {
    const client = await context.client()
    return await showOrWatch(context, async () => {
      const reply = await client.call('cron-show', { params: { name } })
      return resultOf(reply, style => ticksTable(reply.item, style))
    })
  }
})
