/** `hivemind config`: shows and changes the settings of the cluster. */
import { EXIT } from '@hivemind/base'
import { alternatives, defineCommand, usageError } from '@hivemind/command'
import { announce } from '@hivemind/command/input'
import {
  ageText,
  reasonOf,
  reasonOption,
  renderTable,
  resultOf,
  showOrWatch,
  showWritten,
  yesOption
} from '@hivemind/command/output'
import { forecastAutomaticRemoval } from '../../roles/forecast.ts'

export const configGet = defineCommand({
  name: 'config get',
  about: 'Show the settings of the cluster.',
  examples: ['hivemind config get', 'hivemind config get members.failed --json'],
  operands: [{ name: 'KEY', about: 'Name of a setting. The default is all settings.', optional: true }],
  options: {},
  watches: true,
  async run({ operands: [key] }, context) {
    const client = await context.client()
    return await showOrWatch(context, async () => {
      const reply = await client.call('config-list')
      const items = key === undefined ? reply.items : reply.items.filter(one => one.key === key)
      const known = alternatives(reply.items.map(one => one.key))
      if (items.length === 0) throw usageError(`unknown setting "${key}"; expected ${known}`)
      return resultOf({ ...reply, items }, style =>
        renderTable(
          {
            columns: [{ title: 'KEY' }, { title: 'VALUE' }, { title: 'SET' }, { title: 'ABOUT', cut: true }],
            rows: items.map(one => [
              one.key,
              one.value,
              one.set === null ? 'default' : ageText(style, one.set.at),
              one.about
            ]),
            empty: 'no settings'
          },
          style
        )
      )
    })
  }
})

const keyOperand = { name: 'KEY', about: 'Name of a setting from hivemind config get.' } as const

export const configSet = defineCommand({
  name: 'config set',
  about: 'Change a setting of the cluster.',
  details:
    'members.failed controls what happens to unreachable nodes: keep (default) leaves removal to an operator; ' +
    'remove-after=TIME removes a node that has been unreachable for that long, except voters; never forbids removal ' +
    'while a node is unreachable. members.stale controls what happens to a node that returns with the state of an ' +
    'earlier epoch: rejoin (default) archives that state in the data directory and joins again under the same ' +
    'identity, without a token; stop makes the agent exit with HIVE_EPOCH_STALE, as voters always do. lite.access is ' +
    'everyone if all accounts of a node may use hivemind-lite, and owner if only the account of the agent may.',
  examples: [
    'hivemind config set members.failed remove-after=72h',
    'hivemind config set members.failed never --reason "nodes with local data"',
    'hivemind config set members.stale stop',
    'hivemind config set tasks.keep "3 days"'
  ],
  operands: [keyOperand, { name: 'VALUE', about: 'New value.' }],
  options: { reason: reasonOption, yes: yesOption },
  async run({ operands: [key = '', value = ''], options }, context) {
    const client = await context.client()
    const body = { value, ...reasonOf(options.reason) }
    if (key === 'members.failed' && /^\s*remove-after/i.test(value))
      await announce(context, await forecastAutomaticRemoval(context), options)
    const reply = await client.call('config-set', { params: { name: key }, body })
    showWritten(context, reply, `set ${reply.item.key} to ${reply.item.value}`)
    return EXIT.ok
  }
})

export const configUnset = defineCommand({
  name: 'config unset',
  about: 'Reset a setting to its default.',
  examples: ['hivemind config unset members.failed'],
  operands: [keyOperand],
  options: { reason: reasonOption },
  async run({ operands: [key = ''], options }, context) {
    const client = await context.client()
    const reply = await client.call('config-unset', { params: { name: key }, query: reasonOf(options.reason) })
    showWritten(context, reply, `reset ${reply.item.key} to ${reply.item.value}`)
    return EXIT.ok
  }
})
