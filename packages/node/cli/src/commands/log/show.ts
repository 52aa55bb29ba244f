/** `hivemind log show N`. */
import { EXIT } from '@hivemind/base'
import { defineCommand, usageError } from '@hivemind/command'
import { ageText, fields, printable, showReply } from '@hivemind/command/output'

export const logShow = defineCommand({
  name: 'log show',
  about: 'Show an entry of the log.',
  examples: ['hivemind log show 812', 'hivemind log show 812 --consistency stale'],
  operands: [{ name: 'N', about: 'Index of the entry.' }],
  options: {
    consistency: {
      kind: 'text',
      value: 'C',
      default: 'linearizable',
      choices: ['stale', 'linearizable'],
      about: 'linearizable asks the leader first; stale reads from the disk of this agent, even without a quorum.'
    }
  },
  async run ({ operands: [text = ''], options }, context) {
    if (!/^[1-9]\d{0,14}$/.test(text)) throw usageError(`the index must be a whole number, at least 1; found "${text}"`)
    const client = await context.client()
    const reply = await client.call('log-show', {
      params: { index: Number(text) },
      query: { consistency: options.consistency as 'stale' }
    })
    const row = reply.item
    showReply(context, reply, style =>
      fields(style, [
        ['index', String(row.index)],
        ['term', String(row.term)],
        ['epoch', String(row.epoch)],
        ['kind', row.kind],
        ['type', printable(row.type)],
        ['at', ageText(style, row.at)],
        ['actor', printable(row.actor ?? '-')],
        ['txid', row.txid ?? '-'],
        ...row.cause === undefined ? [] : [['cause', printable(row.cause)] as const],
        ['reason', printable(row.reason) || '-'],
        ['hash', row.hash],
        ['payload', row.payload === undefined ? '-' : JSON.stringify(row.payload, null, 2)]
      ])
    )
    return EXIT.ok
  }
})
