/** `hivemind epoch`: shows and increases the epoch, which fences off the nodes that were offline at that time. */
import type { EpochState } from '@hivemind/api'
import { EXIT } from '@hivemind/base'
import { defineCommand } from '@hivemind/command'
import { confirm } from '@hivemind/command/input'
import {
  ageText, fields, reasonOf, reasonOption, renderTable, resultOf, type Style, showOrWatch, showWritten, yesOption
} from '@hivemind/command/output'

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
const historyTable = (history: EpochState['history'], style: Style): string =>
  renderTable({
    columns: [
      { title: 'EPOCH', right: true }, { title: 'INDEX', right: true }, { title: 'SINCE' }, { title: 'BY' },
      { title: 'REASON', cut: true }
    ],
    rows: history.map(({ epoch, index, at, actor, reason }) =>
      [epoch, index, ageText(style, at), actor, reason || '-']),
    empty: 'no history'
  }, style)

export const epochBump = defineCommand({
  name: 'epoch bump',
  about: 'Increase the epoch, so that nodes that are offline now must join again.',
  details: 'Nodes that are online continue without interruption. A node that returns with an older epoch is rejected ' +
    'with HIVE_EPOCH_STALE.',
  examples: ['hivemind epoch bump --reason "stolen servers must not return" --yes'],
  operands: [],
  options: {
    from: {
      kind: 'count', value: 'N',
      about: 'Expected current epoch, so that two operators cannot increase it twice.'
    },
    reason: reasonOption,
    yes: yesOption
  },
  async run ({ options }, context) {
    const client = await context.client()
    const from = options.from ?? (await client.call('epoch-show')).item.epoch
    await confirm(context, options.yes, String(from + 1), `increase the epoch from ${from} to ${from + 1}`)
    const reply = await client.call('epoch-bump', { body: { from, ...reasonOf(options.reason) } })
    showWritten(context, reply, `epoch ${reply.item.epoch}`)
    return EXIT.ok
  }
})
