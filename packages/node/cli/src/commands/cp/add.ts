/** `hivemind cp add NAME`. */
import { EXIT } from '@hivemind/base'
import { defineCommand } from '@hivemind/command'
import { reasonOf, reasonOption, showWritten } from '@hivemind/command/output'
import { waitForVoterChange } from './voter-wait.ts'

export const cpAdd = defineCommand({
  name: 'cp add',
  about: 'Make a node a voter and wait until it votes.',
  details: 'The node first catches up as a learner, so it never slows down the quorum. Ctrl-C stops the wait, not ' +
    'the change.',
  examples: ['hivemind cp add d', 'hivemind cp add d --detach'],
  operands: [{ name: 'NAME', about: 'Name or ID of a node.' }],
  options: {
    reason: reasonOption,
    wait: { kind: 'duration', value: 'TIME', default: '5m', about: 'Maximum time to wait.' },
    detach: { kind: 'flag', about: 'Return without waiting.' }
  },
  async run ({ operands: [name = ''], options }, context) {
    const client = await context.client()
    const reply = await client.call('control-plane-add', { params: { name }, body: reasonOf(options.reason) })
    if (!options.detach) await waitForVoterChange(context, client, reply.item.member, 'voter', options.wait)
    showWritten(
      context,
      reply,
      options.detach ? `adding voter ${reply.item.member.name}` : `added voter ${reply.item.member.name}`
    )
    return EXIT.ok
  }
})
