/** `hivemind secret remove NAME`. */
import { EXIT } from '@hivemind/base'
import { defineCommand } from '@hivemind/command'
import { confirmOnTerminal } from '@hivemind/command/input'
import { reasonOf, reasonOption, showWritten, yesOption } from '@hivemind/command/output'

export const secretRemove = defineCommand({
  name: 'secret remove',
  about: 'Remove a secret.',
  details: 'Roles that use it fail until it is set again. The encrypted value stays in the log and in backups.',
  examples: ['hivemind secret remove provider-token'],
  operands: [{ name: 'NAME', about: 'A secret.' }],
  options: { reason: reasonOption, yes: yesOption },
  async run ({ operands: [name = ''], options: { reason, yes } }, context) {
    await confirmOnTerminal(context, yes, name, `remove the secret ${name}, whose value no command can show or bring back`)
    const client = await context.client()
    const reply = await client.call('secret-remove', { params: { name }, query: { ...reasonOf(reason) } })
    showWritten(context, reply, `removed ${name}`)
    return EXIT.ok
  }
})
