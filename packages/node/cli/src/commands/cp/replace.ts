/** `hivemind cp replace OLD NEW`. */
import type { Client, Member } from '@hivemind/api'
import { EXIT, HivemindError } from '@hivemind/base'
import { defineCommand } from '@hivemind/command'
import { confirm } from '@hivemind/command/input'
import { reasonOf, reasonOption, showWritten, yesOption } from '@hivemind/command/output'
import { waitForVoterChange } from './voter-wait.ts'

export const cpReplace = defineCommand({
  name: 'cp replace',
  about: 'Replace a voter with another node, even if the voter is down.',
  details:
    'NEW first catches up as a learner. Then a single configuration change swaps the two, so the number of voters ' +
      'never ' +
    'drops. This requires a quorum. Both nodes remain members. Ctrl-C stops the wait, not the change; repeat the command to wait again.',
  examples: ['hivemind cp replace c d', 'hivemind cp replace c d --yes --detach'],
  operands: [{ name: 'OLD', about: 'Name or ID of a voter.' }, { name: 'NEW', about: 'Name or ID of another node.' }],
  options: {
    reason: reasonOption,
    yes: yesOption,
    wait: { kind: 'duration', value: 'TIME', default: '5m', about: 'Maximum time to wait.' },
    detach: { kind: 'flag', about: 'Return without waiting.' }
  },
  async run ({ operands: [old = '', by = ''], options }, context) {
    const client = await context.client()
    const found = await client.call('member-show', { params: { name: old } })
    await confirm(context, options.yes, found.item.name, `replace voter ${found.item.name}`)
    const reply = await client.call('control-plane-replace', {
      params: { name: found.item.id },
      body: { by, ...reasonOf(options.reason) }
    }).catch(async (error: unknown) => {
      if (await isReplaced(client, error, found.item, by)) return null
      throw error
    })
    const { member, by: successor } = reply?.item ?? {
      member: found.item, by: (await client.call('member-show', { params: { name: by } })).item
    }
    if (!options.detach) {
      await waitForVoterChange(context, client, successor, 'voter', options.wait)
      await waitForVoterChange(context, client, member, 'none', options.wait)
    }
    const sentence = `${options.detach ? 'replacing' : 'replaced'} voter ${member.name} with ${successor.name}`
    if (reply !== null) showWritten(context, reply, sentence)
    else {
      const item = { member: namedOf(member), by: namedOf(successor), unchanged: true }
      const text = () => `nothing changed: ${successor.name} votes, and ${member.name} does not`
      context.output.show({ kind: 'VoterReplaced', item, text })
    }
    return EXIT.ok
  }
})

const namedOf = ({ id, name }: { readonly id: string, readonly name: string }) => ({ id, name })

/** Whether an earlier command did the same, such as one that was interrupted while it waited. */
async function isReplaced (
  client: Client, error: unknown, old: Pick<Member, 'id' | 'wanted'>, by: string
): Promise<boolean> {
  if (!(error instanceof HivemindError) || error.code !== 'HIVE_VOTER_NOT' || old.wanted === 'voter') return false
  return (await client.call('member-show', { params: { name: by } })).item.wanted === 'voter'
}
