/** `hivemind key show KEY`. */
import { defineCommand } from '@hivemind/command'
import { ageText, fields, resultOf, showOrWatch } from '@hivemind/command/output'

export const keyShow = defineCommand({
  name: 'key show',
  about: 'Show the holder of a unique key.',
  examples: ['hivemind key show ip-10.0.0.5'],
  operands: [{ name: 'KEY', about: 'Key as FAMILY-VALUE, such as ip-10.0.0.5.' }],
  options: {},
  watches: true,
  async run ({ operands: [key = ''] }, context) {
    const client = await context.client()
    return await showOrWatch(context, async () => {
      const reply = await client.call('key-show', { params: { key } })
      const { item } = reply
      return resultOf(reply, style => fields(style, [
        ['key', item.key],
        ['holder', item.holder],
        ['resource', item.resource ?? '-'],
        ['since', `${ageText(style, item.at)}, index ${item.index}`]
      ]))
    })
  }
})
