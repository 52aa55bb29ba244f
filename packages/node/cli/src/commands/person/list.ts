/** `hivemind person list`. */
import { defineCommand } from '@hivemind/command'
import { renderTable, resultOf, showOrWatch } from '@hivemind/command/output'

export const personList = defineCommand({
  name: 'person list',
  about: 'List the people who may use the cluster from anywhere.',
  examples: ['hivemind person list'],
  operands: [],
  options: {},
  watches: true,
  async run (_given, context) {
    const client = await context.client()
    return await showOrWatch(context, async () => {
      const [reply, { items: tokens }] = await Promise.all([
        client.call('resource-list', { query: { kind: 'person' } }),
        client.call('resource-list', { query: { kind: 'access-token' } })
      ])
      const items = reply.items.map(({ name, definition: { permission } }) => ({
        name, permission: String(permission),
        tokens: tokens.filter(({ definition }) => definition['owner'] === name).map(token => token.name)
      }))
      return resultOf({ ...reply, kind: 'PersonList', items }, style => renderTable({
        columns: [{ title: 'NAME' }, { title: 'PERMISSION' }, { title: 'TOKENS' }],
        rows: items.map(({ name, permission, tokens }) => [name, permission, tokens.join(' ') || '-']),
        empty: 'no people; add one with: hivemind person add NAME'
      }, style))
    })
  }
})
