/** `hivemind epoch show`. */
import { defineCommand } from '@hivemind/command'
import { fields, resultOf, showOrWatch } from '@hivemind/command/output'
import { historyTable } from './history.ts'

export const epochShow = defineCommand({
  name: 'epoch show',
  about: 'Show the current epoch and its history.',
  examples: ['hivemind epoch show'],
  operands: [],
  options: {},
  watches: true,
  async run (_given, context) {
    const client = await context.client()
    return await showOrWatch(context, async () => {
      const reply = await client.call('epoch-show')
      const { epoch, lineage, tombstones, history } = reply.item
      return resultOf(reply, style => [
        fields(style, [['epoch', epoch], ['lineage', lineage], ['tombstones', tombstones]]),
        '',
        historyTable(history, style)
      ].join('\n'))
    })
  }
})
