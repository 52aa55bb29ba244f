/** `hivemind resource list`. */
import { defineCommand, usageError } from '@hivemind/command'
import { selectorOption } from '@hivemind/command/input'
import { ageText, emptyText, renderTable, resultOf, showOrWatch } from '@hivemind/command/output'

export const resourceList = defineCommand({
  name: 'resource list',
  about: 'List resources.',
  examples: [
    'hivemind resource list',
    'hivemind resource list vm -l zone=ams,!retired',
    'hivemind resource list --on b'
  ],
  operands: [{ name: 'KIND', about: 'Show only this kind.', optional: true }],
  options: {
    kind: { kind: 'text', value: 'KIND', about: 'Same as KIND.' },
    selector: selectorOption,
    on: { kind: 'text', value: 'NAME', about: 'Show only resources on this node or resource.' }
  },
  watches: true,
  async run ({ operands: [operand], options: { kind = operand, selector, on } }, context) {
    if (kind !== (operand ?? kind)) throw usageError(`two kinds are given: ${operand} and ${kind}`)
    const client = await context.client()
    return await showOrWatch(context, async () => {
      const query = { kind, selector, parent: on }
      const reply = await client.call('resource-list', { query })
      return resultOf(reply, style =>
        renderTable(
          {
            columns: [
              { title: 'KIND' },
              { title: 'NAME' },
              { title: 'ON' },
              { title: 'VERSION', right: true },
              { title: 'CHANGED' },
              { title: 'TAGS', cut: true },
              { title: 'KEYS', cut: true },
              { title: 'ID' }
            ],
            rows: reply.items.map(({ id, kind, name, parentName, version, changedAt, tags, keys }) => [
              kind,
              name,
              parentName || '-',
              version,
              ageText(style, changedAt),
              Object.entries(tags)
                .map(([tag, value]) => (value === '' ? tag : `${tag}=${value}`))
                .join(',') || '-',
              keys.join(',') || '-',
              id
            ]),
            empty: emptyText('no resources', query, 'create one with: hivemind resource create KIND NAME')
          },
          style
        )
      )
    })
  }
})
