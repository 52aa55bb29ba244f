/** `hivemind secret list`. */
import { defineCommand } from '@hivemind/command'
import { ageText, renderTable, resultOf, showOrWatch } from '@hivemind/command/output'
import { readableText } from './secret-text.ts'

export const secretList = defineCommand({
  name: 'secret list',
  about: 'List secrets and who may read them, never their values.',
  examples: ['hivemind secret list', 'hivemind secret list -o json'],
  operands: [],
  options: {},
  watches: true,
  async run (_given, context) {
    const client = await context.client()
    return await showOrWatch(context, async () => {
      const reply = await client.call('secret-list')
      return resultOf(reply, style => renderTable({
        columns: [
          { title: 'NAME' }, { title: 'VERSION', right: true }, { title: 'CHANGED' }, { title: 'ROLES', cut: true },
          { title: 'READABLE' }
        ],
        rows: reply.items.map(secret => [
          secret.name, secret.version, ageText(style, secret.changedAt), secret.roles.join(', ') || '-',
          readableText(secret)
        ]),
        empty: 'no secrets; add one with: hivemind secret set NAME --roles ROLE'
      }, style))
    })
  }
})
