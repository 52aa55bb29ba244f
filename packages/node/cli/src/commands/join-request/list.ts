/** `hivemind join-request list`. */
import { defineCommand } from '@hivemind/command'
import { ageText, emptyText, renderTable, resultOf, showOrWatch } from '@hivemind/command/output'

export const joinRequestList = defineCommand({
  name: 'join-request list',
  about: 'List join requests.',
  examples: ['hivemind join-request list', 'hivemind join-request list --status waiting -w'],
  operands: [],
  options: {
    status: {
      kind: 'text',
      value: 'S',
      choices: ['waiting', 'approved', 'denied'],
      about: 'Filter by status: waiting, approved or denied.'
    }
  },
  watches: true,
  async run ({ options: { status } }, context) {
    const client = await context.client()
    return await showOrWatch(context, async () => {
      const reply = await client.call('join-request-list', {
        query: status === undefined ? {} : { status: status as 'waiting' | 'approved' | 'denied' }
      })
      return resultOf(reply, style =>
        renderTable(
          {
            columns: [
              { title: 'ID' },
              { title: 'STATUS' },
              { title: 'NAME' },
              { title: 'ADDRESS' },
              { title: 'VOTER' },
              { title: 'REQUESTED' },
              { title: 'DECISION', cut: true }
            ],
            rows: reply.items.map(request => [
              request.id,
              {
                text: request.status,
                paint: request.status === 'waiting' ? 'yellow' : request.status === 'denied' ? 'red' : 'green'
              },
              request.replaces === undefined
                ? request.claim.name
                : { text: `${request.claim.name} (replaces the present one)`, paint: 'red' },
              request.claim.addresses.join(','),
              request.voter ? 'yes' : 'no',
              ageText(style, request.requestedAt),
              request.message || request.decidedBy || '-'
            ]),
            empty: emptyText('no join requests', { status })
          },
          style
        )
      )
    })
  }
})
