/** `hivemind node rename NAME NEW`. */
import { EXIT } from '@hivemind/base'
import { defineCommand } from '@hivemind/command'
import { reasonOf, reasonOption, showWritten } from '@hivemind/command/output'
import { checkedName } from '../../agent/first-start.ts'

export const nodeRename = defineCommand({
  name: 'node rename',
  about: 'Rename a node.',
  details: 'Its identity stays the same and nothing restarts. Another node can use the old name immediately.',
  examples: ['hivemind node rename px-09 px-90'],
  operands: [
    { name: 'NAME', about: 'Name or ID of a node.' },
    { name: 'NEW', about: 'New name: a DNS label that no other node has.' }
  ],
  options: { reason: reasonOption },
  async run ({ operands: [name = '', wanted = ''], options }, context) {
    const client = await context.client()
    const body = { name: checkedName(wanted), ...reasonOf(options.reason) }
    const reply = await client.call('member-rename', { params: { name }, body })
    showWritten(context, reply, `renamed ${reply.item.before} to ${reply.item.member.name}`)
    return EXIT.ok
  }
})
