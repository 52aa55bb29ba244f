/** `hivemind cron show NAME`. */
import { defineCommand } from '@hivemind/command'
import { resultOf, showOrWatch } from '@hivemind/command/output'
import { jobText } from './cron-text.ts'

export const cronShow = defineCommand({
  name: 'cron show',
  about: 'Show a job, its next run and its latest runs.',
  examples: ['hivemind cron show nightly'],
  operands: [{ name: 'NAME', about: 'Name of a job.' }],
  options: {},
  watches: true,
  async run ({ operands: [name = ''] }, context) {
    const client = await context.client()
    return await showOrWatch(context, async () => {
      const reply = await client.call('cron-show', { params: { name } })
      return resultOf(reply, style => jobText(style, reply.item))
    })
  }
})
