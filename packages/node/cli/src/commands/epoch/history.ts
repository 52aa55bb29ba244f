/** `hivemind epoch history`. */
import type { EpochState } from '@hivemind/api'
import { defineCommand } from '@hivemind/command'
import { ageText, renderTable, resultOf, showOrWatch, type Style } from '@hivemind/command/output'

export const epochHistory = defineCommand({
  name: 'epoch history',
  about: 'List all epochs: when each began, who started it and why.',
  details: 'To see the log entry that started an epoch, use hivemind log show INDEX.',
  examples: ['hivemind epoch history', 'hivemind epoch history -o ndjson'],
  operands: [],
  options: {},
  watches: true,
  async run (_given, context) {
    const client = await context.client()
    return await showOrWatch(context, async () => {
      const { meta, item: { history } } = await client.call('epoch-show')
      return resultOf({ kind: 'EpochChangeList', items: history, meta }, style => historyTable(history, style))
    })
  }
})

/** One row for each epoch, oldest first. */
export const historyTable = (history: EpochState['history'], style: Style): string =>
  renderTable({
    columns: [
      { title: 'EPOCH', right: true }, { title: 'INDEX', right: true }, { title: 'SINCE' }, { title: 'BY' },
      { title: 'REASON', cut: true }
    ],
    rows: history.map(({ epoch, index, at, actor, reason }) =>
      [epoch, index, ageText(style, at), actor, reason || '-']),
    empty: 'no history'
  }, style)
