/** `hivemind join-token list`. */
import { defineCommand } from '@hivemind/command'
import { ageText, renderTable, resultOf, showOrWatch } from '@hivemind/command/output'

export const joinTokenList = defineCommand({
  name: 'join-token list',
  about: 'List join tokens, without their secrets.',
  examples: ['hivemind join-token list'],
  operands: [],
  options: {},
  watches: true,
  async run (_given, context) {
    const client = await context.client()
    return await showOrWatch(context, async () => {
      const reply = await client.call('join-token-list')
      return resultOf(reply, style =>
        renderTable(
          {
            columns: [
              { title: 'ID' },
              { title: 'STATUS' },
              { title: 'USES LEFT', right: true },
              { title: 'EXPIRES' },
              { title: 'VOTER' },
              { title: 'ROLE' }
            ],
            rows: reply.items.map(token => [
              token.id,
              { text: token.status, paint: token.status === 'usable' ? 'green' : 'dim' },
              `${token.usesLeft} of ${token.uses}`,
              ageText(style, token.expiresAt),
              token.voter ? 'yes' : 'no',
              token.role || '-'
            ]),
            empty: 'no join tokens; create one with: hivemind join-token create'
          },
          style
        )
      )
    })
  }
})
