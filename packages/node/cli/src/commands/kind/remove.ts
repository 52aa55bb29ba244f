/** `hivemind kind remove KIND`. */
import { EXIT } from '@hivemind/base'
import { defineCommand } from '@hivemind/command'
import { reasonOf, reasonOption, showWritten } from '@hivemind/command/output'

export const kindRemove = defineCommand({
  name: 'kind remove',
  about: 'Remove the schema of a resource kind.',
  details: 'Existing resources stay, and definitions are no longer validated. The command fails with exit code 6 ' +
    'while a resource holds unique keys through the schema.',
  examples: ['hivemind kind remove vm'],
  operands: [{ name: 'KIND', about: 'A kind with a schema.' }],
  options: { reason: reasonOption },
  async run ({ operands: [name = ''], options: { reason } }, context) {
    const client = await context.client()
    const reply = await client.call('kind-remove', { params: { name }, query: { ...reasonOf(reason) } })
    showWritten(context, reply, `removed the schema of ${name}`)
    return EXIT.ok
  }
})
