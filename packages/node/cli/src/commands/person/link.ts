/** `hivemind person link NAME`. */
import { EXIT } from '@hivemind/base'
import { defineCommand } from '@hivemind/command'
import { createLogin, explainLogin, tokenTtlOption } from './login.ts'

export const personLink = defineCommand({
  name: 'person link',
  about: 'Make a login link for a person, which is valid for ten minutes, and once.',
  details: 'The person opens it with "hivemind context add" on a machine without an agent, or with "hivemind auth ' +
    'login" on a node, and gets an access token with the permission of the person.',
  examples: ['hivemind person link ann'],
  operands: [{ name: 'NAME', about: 'Name of the person.' }],
  options: { ttl: tokenTtlOption },
  async run ({ operands: [person = ''], options: { ttl } }, context) {
    const client = await context.client()
    const { item: { definition } } = await client.call('resource-show', { params: { name: `person/${person}` } })
    const login = await createLogin(client, person, String(definition['permission']), ttl)
    context.output.show({ kind: 'LoginLink', item: { person, ...login }, text: () => login.link })
    explainLogin(context, login)
    return EXIT.ok
  }
})
