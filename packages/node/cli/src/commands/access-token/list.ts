/** `hivemind access-token list`. */
import { readScope } from '@hivemind/base'
import { defineCommand } from '@hivemind/command'
import { ageText, renderTable, resultOf, showOrWatch } from '@hivemind/command/output'

export const accessTokenList = defineCommand({
  name: 'access-token list',
  about: 'List access tokens, without their secrets.',
  examples: ['hivemind access-token list'],
  operands: [],
  options: {},
  watches: true,
  async run (_given, context) {
    const client = await context.client()
    return await showOrWatch(context, async () => {
      const reply = await client.call('resource-list', { query: { kind: 'access-token' } })
      // Others are logins that nobody has used yet, and the provider for single sign-on.
      const tokens = reply.items.filter(({ definition }) => definition['hash'] !== undefined)
      const items = tokens.map(({
        name, createdAt, definition: { permission, scope, owner, expiresAt, usedOn, from }
      }) => ({
        name, permission: String(permission), scope: readScope(scope), person: String(owner ?? ''), createdAt,
        expiresAt: new Date(Number(expiresAt)).toISOString(),
        usedOn: usedOn === undefined ? null : String(usedOn), from: Array.isArray(from) ? from.map(String) : []
      }))
      return resultOf({ ...reply, kind: 'AccessTokenList', items }, style => renderTable({
        columns: ['NAME', 'PERMISSION', 'PERSON', 'EXPIRES', 'LAST USED', 'FROM'].map(title => ({ title })),
        rows: items.map(({ name, permission, scope, person, expiresAt, usedOn, from }) => [
          name, scope === null ? permission : `${permission} of ${scope.apps.join()}`, person || '-',
          ageText(style, expiresAt), usedOn ?? '-', from.join(',') || 'anywhere'
        ]),
        empty: 'no access tokens; create one with: hivemind access-token create NAME'
      }, style))
    })
  }
})
