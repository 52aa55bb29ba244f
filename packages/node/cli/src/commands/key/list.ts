/** `hivemind key list`. */
import { defineCommand } from '@hivemind/command'
import { selectorOption } from '@hivemind/command/input'
import { ageText, emptyText, renderTable, resultOf, showOrWatch } from '@hivemind/command/output'

export const keyList = defineCommand({
  name: 'key list',
  about: 'List unique keys and their holders.',
  details: 'Keys such as IP addresses, ports or names have one holder at a time.',
  examples: [
    'hivemind key list', 'hivemind key list --family ip', 'hivemind key list --holder vm/web-1',
    'hivemind key list -l zone=ams'
  ],
  operands: [],
  options: {
    family: { kind: 'text', value: 'WORD', about: 'Show only this family: the part before the dash, such as ip.' },
    holder: { kind: 'text', value: 'NAME', about: 'Show only keys of this holder.' },
    selector: { ...selectorOption, about: 'Show only keys of resources with these tags.' }
  },
  watches: true,
  async run ({ options: { family, holder, selector } }, context) {
    const client = await context.client()
    return await showOrWatch(context, async () => {
      const reply = await client.call('key-list', { query: { family, holder, selector } })
      return resultOf(reply, style => renderTable({
        columns: [{ title: 'KEY' }, { title: 'HOLDER' }, { title: 'SINCE' }, { title: 'INDEX', right: true }],
        rows: reply.items.map(({ key, holder, at, index }) => [key, holder, ageText(style, at), index]),
        empty: emptyText('no keys', { family, holder, selector })
      }, style))
    })
  }
})
