/** `hivemind kind list`. */
import { defineCommand } from '@hivemind/command'
import { ageText, renderTable, resultOf, showOrWatch } from '@hivemind/command/output'

export const kindList = defineCommand({
  name: 'kind list',
  about: 'List resource kinds with a schema.',
  examples: ['hivemind kind list', 'hivemind kind list -o ndjson'],
  operands: [],
  options: {},
  watches: true,
  async run (_given, context) {
    const client = await context.client()
    return await showOrWatch(context, async () => {
      const reply = await client.call('kind-list')
      return resultOf(reply, style => renderTable({
        columns: [
          { title: 'KIND' }, { title: 'RESOURCES', right: true }, { title: 'ROLE' },
          { title: 'REVISION', right: true }, { title: 'CHANGED' }, { title: 'FIELDS', cut: true }
        ],
        rows: reply.items.map(({ name, resources, role, revision, changedAt, schema }) => [
          name, resources, role ?? '-', revision, ageText(style, changedAt),
          Object.keys(schema['properties'] ?? {}).join(', ') || '-'
        ]),
        empty: 'no schemas; define one with: hivemind kind define KIND SCHEMA'
      }, style))
    })
  }
})
