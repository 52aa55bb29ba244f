/** `hivemind join-token revoke ID`. */
import { EXIT } from '@hivemind/base'
import { defineCommand } from '@hivemind/command'
import { confirm } from '@hivemind/command/input'
import { reasonOf, reasonOption, showWritten, yesOption } from '@hivemind/command/output'

export const joinTokenRevoke = defineCommand({
  name: 'join-token revoke',
  about: 'Revoke a join token. Nodes that have joined with it stay.',
  examples: ['hivemind join-token revoke 3Qx91c --reason "posted in a chat"'],
  operands: [{ name: 'ID', about: 'ID of a token from hivemind join-token list.' }],
  options: { reason: reasonOption, yes: yesOption },
  async run ({ operands: [id = ''], options }, context) {
    await confirm(context, options.yes, id, `revoke join token ${id}`)
    const client = await context.client()
    const reply = await client.call('join-token-revoke', { params: { id }, query: reasonOf(options.reason) })
    showWritten(context, reply, `revoked ${reply.item.id}`)
    return EXIT.ok
  }
})
