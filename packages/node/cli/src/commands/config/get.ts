/** `hivemind config get [KEY]`. */
import { alternatives, defineCommand, usageError } from '@hivemind/command'
import { ageText, renderTable, resultOf, showOrWatch } from '@hivemind/command/output'

export const configGet = defineCommand({
  name: 'config get',
  about: 'Show the settings of the cluster.',
  examples: ['hivemind config get', 'hivemind config get members.failed --json'],
  operands: [{ name: 'KEY', about: 'Name of a setting. The default is all settings.', optional: true }],
  options: {},
  watches: true,
  async run ({ operands: [key] }, context) {
    const client = await context.client()
    return await showOrWatch(context, async () => {
      const reply = await client.call('config-list')
      const items = key === undefined ? reply.items : reply.items.filter(one => one.key === key)
      const known = alternatives(reply.items.map(one => one.key))
      if (items.length === 0) throw usageError(`unknown setting "${key}"; expected ${known}`)
      return resultOf({ ...reply, items }, style => renderTable({
        columns: [{ title: 'KEY' }, { title: 'VALUE' }, { title: 'SET' }, { title: 'ABOUT', cut: true }],
        rows: items.map(one => [
          one.key, one.value, one.set === null ? 'default' : ageText(style, one.set.at), one.about
        ]),
        empty: 'no settings'
      }, style))
    })
  }
})
