/** `hivemind cp transfer [NAME]`. */
import { EXIT } from '@hivemind/base'
import { defineCommand } from '@hivemind/command'
import { showReply } from '@hivemind/command/output'

export const cpTransfer = defineCommand({
  name: 'cp transfer',
  about: 'Transfer leadership to another voter.',
  details: 'Nothing changes if NAME is the leader already. Without NAME, the voter with the most complete log becomes leader. This writes no log entry, so there is ' +
    'no transaction ID.',
  examples: ['hivemind cp transfer', 'hivemind cp transfer b'],
  operands: [{ name: 'NAME', about: 'Name or ID of a voter.', optional: true }],
  options: {},
  async run ({ operands: [to] }, context) {
    const client = await context.client()
    const reply = await client.call('control-plane-transfer', { body: to === undefined ? {} : { to } })
    showReply(context, reply, () =>
      `${reply.item.leader.name} is the leader${reply.item.unchanged === true ? ' already; nothing changed' : ''}`)
    return EXIT.ok
  }
})
