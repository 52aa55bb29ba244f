/** `hivemind person remove NAME`. */
import { EXIT } from '@hivemind/base'
import { defineCommand } from '@hivemind/command'
import { reasonOf, reasonOption, showWritten } from '@hivemind/command/output'
import { revokeTokensOf } from '../access-token/revoke.ts'

export const personRemove = defineCommand({
  name: 'person remove',
  about: 'Remove a person. All access tokens of the person stop working at once.',
  examples: ['hivemind person remove ann'],
  operands: [{ name: 'NAME', about: 'Name of the person.' }],
  options: { reason: reasonOption },
  async run ({ operands: [name = ''], options: { reason } }, context) {
    const client = await context.client()
    const params = { name: `person/${name}` }
    const reply = await client.call('resource-remove', { params, query: reasonOf(reason) })
    // Agents before 0.1.2 leave the tokens. They have ended, and the caller's own may be among them.
    await revokeTokensOf(client, name, reason).catch(() => {})
    showWritten(context, reply, `removed ${name}`)
    return EXIT.ok
  }
})
