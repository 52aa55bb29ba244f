/** `hivemind process show NAME`. */
import { defineCommand } from '@hivemind/command'
import { resultOf, showOrWatch } from '@hivemind/command/output'
import { processOperand } from './process-options.ts'
import { processText } from './process-text.ts'

export const processShow = defineCommand({
  name: 'process show',
  about: 'Show details of a process.',
  examples: ['hivemind process show b.web-1', 'hivemind process show b.web-1 --json'],
  operands: [processOperand],
  options: {},
  watches: true,
  async run ({ operands: [name = ''] }, context) {
    const client = await context.client()
    return await showOrWatch(context, async () => {
      const reply = await client.call('process-show', { params: { name } })
      return resultOf(reply, style => processText(style, reply.item))
    })
  }
})
