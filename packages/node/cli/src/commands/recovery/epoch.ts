/** `hivemind epoch`: shows and increases the epoch, which can shut out the nodes that are absent at that time. */
import type { EpochState } from '@hivemind/api'
import { EXIT } from '@hivemind/base'
import { defineCommand } from '@hivemind/command'
import { confirm } from '@hivemind/command/input'
import {
  ageText,
  fields,
  reasonOf,
  reasonOption,
  renderTable,
  resultOf,
  type Style,
  showOrWatch,
  showWritten,
  yesOption
} from '@hivemind/command/output'

export const epochShow = defineCommand({
  name: 'epoch show',
  about: 'Show the current epoch and its history.',
  examples: ['hivemind epoch show'],
  operands: [],
  options: {},
  watches: true,
  async run(_given, context) {
    const client = await context.client()
    return await showOrWatch(context, async () => {
      const reply = await client.call('epoch-show')
      const { epoch, lineage, tombstones, history } = reply.item
      return resultOf(reply, style =>
        [
          fields(style, [
            ['epoch', epoch],
            ['lineage', lineage],
            ['tombstones', tombstones]
          ]),
          '',
          historyTable(history, style)
        ].join('\n')
      )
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
  async run(_given, context) {
    const client = await context.client()
    return await showOrWatch(context, async () => {
      const {
        meta,
        item: { history }
      } = await client.call('epoch-show')
      return resultOf({ kind: 'EpochChangeList', items: history, meta }, style => historyTable(history, style))
    })
  }
})

/** One row for each epoch, oldest first. */
const historyTable = (history: EpochState['history'], style: Style): string =>
  renderTable(
    {
      columns: [
        { title: 'EPOCH', right: true },
        { title: 'INDEX', right: true },
        { title: 'SINCE' },
        { title: 'BY' },
        { title: 'REASON', cut: true }
      ],
      rows: history.map(({ epoch, index, at, actor, reason }) => [
        epoch,
        index,
        ageText(style, at),
        actor,
        reason || '-'
      ]),
      empty: 'no history'
    },
    style
  )

export const epochBump = defineCommand({
  name: 'epoch bump',
  about: 'Increase the epoch, and optionally shut out the nodes that are absent now.',
  details:
    'Nodes that are online continue without interruption. Without --require-approval, no node is shut out: an absent ' +
    'voter catches up, and any other absent node archives its log and joins again by itself, or stops with ' +
    'HIVE_EPOCH_STALE if members.stale is stop. With the option, a node that does not answer within seven seconds ' +
    'gets no log, feed or secret until hivemind join-request approve NAME, and then returns with its data. No token ' +
    'replaces that approval, and no later bump lifts it. A stolen machine still has what is on its disk, so after a ' +
    'theft, run hivemind node remove and change the secrets it had; for a voter, also run hivemind secret rotate.',
  examples: [
    'hivemind epoch bump --require-approval --reason "the old rack must not return unseen"',
    'hivemind epoch bump --reason "drop used join tokens" --yes'
  ],
  operands: [],
  options: {
    from: {
      kind: 'count',
      value: 'N',
      about: 'Expected current epoch, so that two operators cannot increase it twice.'
    },
    'require-approval': {
      kind: 'flag',
      about: 'Shut out the nodes that are absent now, until an admin approves them.'
    },
    reason: reasonOption,
    yes: yesOption
  },
  async run({ options }, context) {
    const client = await context.client()
    const from = options.from ?? (await client.call('epoch-show')).item.epoch
    context.calls.exactRetry = options.from === undefined ? ['--from', String(from)] : []
    const requireApproval = options['require-approval']
    const effect = `increase the epoch from ${from} to ${from + 1}${requireApproval ? ', and shut out all absent nodes' : ''}`
    await confirm(context, options.yes, String(from + 1), effect)
    const body = { from, ...(requireApproval && { requireApproval }), ...reasonOf(options.reason) }
    const reply = await client.call('epoch-bump', { body })
    const { epoch, shutOut = [] } = reply.item
    const listed = requireApproval || shutOut.length > 0 ? `\nshut out: ${shutOut.join(', ') || 'nobody'}` : ''
    showWritten(context, reply, `epoch ${epoch}${listed}`)
    if (shutOut.length > 0) context.progress.hint('to let one return: hivemind join-request approve NAME')
    return EXIT.ok
  }
})
