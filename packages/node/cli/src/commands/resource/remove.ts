/** `hivemind resource remove NAME`. */
import { EXIT } from '@hivemind/base'
import { defineCommand } from '@hivemind/command'
import { confirm } from '@hivemind/command/input'
import { reasonOf, reasonOption, showWritten, yesOption } from '@hivemind/command/output'

export const resourceRemove = defineCommand({
  name: 'resource remove',
  about: 'Remove a resource and release its unique keys.',
  details: 'A resource with children cannot be removed.',
  examples: ['hivemind resource remove vm/web-1', 'hivemind resource remove web-1 --from 3 --yes'],
  operands: [{ name: 'NAME', about: 'Name, KIND/NAME or ID of a resource.' }],
  options: {
    from: { kind: 'count', minimum: 1, value: 'VERSION', about: 'Expected current version.' },
    reason: reasonOption,
    yes: yesOption
  },
  async run ({ operands: [name = ''], options }, context) {
    const { from: version, reason, yes } = options
    await confirm(context, yes, name, `remove resource ${name} and release its keys`)
    const client = await context.client()
    const reply = await client.call('resource-remove', { params: { name }, query: { version, ...reasonOf(reason) } })
    const { kind, name: called } = reply.item.resource
    showWritten(context, reply, `removed ${kind}/${called}`)
    return EXIT.ok
  }
})
