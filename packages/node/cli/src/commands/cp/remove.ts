/** `hivemind cp remove NAME`. */
import { EXIT } from '@hivemind/base'
import { defineCommand } from '@hivemind/command'
import { confirm } from '@hivemind/command/input'
import { reasonOf, reasonOption, showWritten, yesOption } from '@hivemind/command/output'
import { waitForVoterChange } from './voter-wait.ts'

export const cpRemove = defineCommand({
  name: 'cp remove',
  about: 'Remove a voter from the control plane. The node remains a member.',
  examples: ['hivemind cp remove c', 'hivemind cp remove c --yes --detach'],
  operands: [{ name: 'NAME', about: 'Name or ID of a voter.' }],
  options: {
    reason: reasonOption,
    yes: yesOption,
    wait: { kind: 'duration', value: 'TIME', default: '5m', about: 'Maximum time to wait.' },
    detach: { kind: 'flag', about: 'Return without waiting.' }
  },
  async run ({ operands: [name = ''], options }, context) {
    const client = await context.client()
    const found = await client.call('member-show', { params: { name } })
    await confirm(context, options.yes, found.item.name, `remove ${found.item.name} from the control plane`)
    const reply = await client.call('control-plane-remove', {
      params: { name: found.item.id },
      query: reasonOf(options.reason)
    })
    if (!options.detach) await waitForVoterChange(context, client, reply.item.member, 'none', options.wait)
    showWritten(
      context,
      reply,
      options.detach ? `removing voter ${reply.item.member.name}` : `removed voter ${reply.item.member.name}`
    )
    return EXIT.ok
  }
})
