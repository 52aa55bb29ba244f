/** `hivemind kind show KIND`. */
import { defineCommand } from '@hivemind/command'
import { ageText, fields, printable, resultOf, showOrWatch } from '@hivemind/command/output'

export const kindShow = defineCommand({
  name: 'kind show',
  about: 'Show a resource kind and its schema.',
  examples: ['hivemind kind show vm', 'hivemind kind show vm --json'],
  operands: [{ name: 'KIND', about: 'A kind with a schema.' }],
  options: {},
  watches: true,
  async run ({ operands: [name = ''] }, context) {
    const client = await context.client()
    return await showOrWatch(context, async () => {
      const reply = await client.call('kind-show', { params: { name } })
      const { role, revision, resources, changedAt, changedIndex, schema } = reply.item
      return resultOf(reply, style => fields(style, [
        ['kind', name],
        ['defined by', role === null ? 'an operator' : `role ${role}`],
        ['resources', resources],
        ['revision', `${revision}, ${ageText(style, changedAt)}, index ${changedIndex}`],
        ['schema', printable(JSON.stringify(schema))]
      ]))
    })
  }
})
