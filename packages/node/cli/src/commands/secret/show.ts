/** `hivemind secret show NAME`. */
import { defineCommand } from '@hivemind/command'
import { ageText, fields, resultOf, showOrWatch } from '@hivemind/command/output'
import { readableText } from './secret-text.ts'

export const secretShow = defineCommand({
  name: 'secret show',
  about: 'Show a secret, but not its value.',
  details: 'No command prints a value. Roles read it with context.secret.',
  examples: ['hivemind secret show provider-token'],
  operands: [{ name: 'NAME', about: 'A secret.' }],
  options: {},
  watches: true,
  async run ({ operands: [name = ''] }, context) {
    const client = await context.client()
    return await showOrWatch(context, async () => {
      const reply = await client.call('secret-show', { params: { name } })
      const { version, roles, changedAt, changedIndex } = reply.item
      return resultOf(reply, style => fields(style, [
        ['secret', name],
        ['version', `${version}, ${ageText(style, changedAt)}, index ${changedIndex}`],
        ['roles', roles.join(', ') || 'none may read it'],
        ['readable', readableText(reply.item)]
      ]))
    })
  }
})
