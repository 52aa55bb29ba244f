/** `hivemind join-request show ID`. */
import { defineCommand } from '@hivemind/command'
import { ageText, fields, printable, resultOf, showOrWatch } from '@hivemind/command/output'
import { requestIdOf, requestOperand } from './lookup.ts'
import { replacementText } from './replacement-text.ts'

export const joinRequestShow = defineCommand({
  name: 'join-request show',
  about: 'Show a join request.',
  details: 'The node ID is verified by the connection; name, addresses and version are not. Before you approve a ' +
    'request, compare the ID with the one that the joining node prints.',
  examples: ['hivemind join-request show J-5512'],
  operands: [requestOperand],
  options: {},
  watches: true,
  async run ({ operands: [word = ''] }, context) {
    const client = await context.client()
    const id = await requestIdOf(word, client)
    return await showOrWatch(context, async () => {
      const reply = await client.call('join-request-show', { params: { id } })
      const request = reply.item
      return resultOf(reply, style =>
        fields(style, [
          ['request', request.id],
          ['status', request.status],
          ['node', request.claim.id],
          ['name', printable(request.claim.name)],
          ['addresses', printable(request.claim.addresses.join(', '))],
          ['version', printable(request.claim.version)],
          ['voter', request.voter ? 'yes' : 'no'],
          ...request.replaces === undefined
            ? []
            : [['replaces', `an approval will ${replacementText(request.replaces)}`] as const],
          ['token', request.token ?? 'none'],
          ['via', request.via],
          ['requested', `${ageText(style, request.requestedAt)}, index ${request.requestedIndex}`],
          ['decided', request.status === 'waiting' ? '-' : `by ${request.decidedBy}, index ${request.decidedIndex}`],
          ...(request.code === '' ? [] : [['reason', printable(`${request.code}: ${request.message}`)] as const])
        ])
      )
    })
  }
})
