/** `hivemind epoch bump`. */
import { EXIT } from '@hivemind/base'
import { defineCommand } from '@hivemind/command'
import { confirm } from '@hivemind/command/input'
import { reasonOf, reasonOption, showWritten, yesOption } from '@hivemind/command/output'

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
