/** `hivemind secret rotate`. */
import { type Client, newRecoveryKey } from '@hivemind/api'
import { EXIT, HivemindError, isOlder } from '@hivemind/base'
import { type Context, defineCommand } from '@hivemind/command'
import { reasonOf, reasonOption, showReply } from '@hivemind/command/output'
import { ROLE_CLIENTS } from '../../generated/role-clients.ts'
import { showRecoveryKey } from './secret-text.ts'

export const secretRotate = defineCommand({
  name: 'secret rotate',
  about: 'Encrypt all secrets with a new key, and show a new recovery key.',
  details: 'Do this after a voter was removed, or when a recovery key is lost. The values stay the same: if somebody ' +
    'may have read them, set new ones too. Older backups still need the older recovery key. The key is shown ' +
    'first; if the rotation is interrupted, the leader finishes it.',
  examples: ['hivemind secret rotate', 'hivemind secret rotate -o json | jq -r .item.recoveryKey > recovery.key'],
  operands: [],
  options: { reason: reasonOption },
  async run ({ options: { reason } }, context) {
    const client = await context.client()
    const own = await takesKey(client) ? newRecoveryKey() : null
    showRecoveryKey(context, own, 'new') // First, since the answer may be lost.
    const body = { ...own !== null && { recoveryKey: own }, ...reasonOf(reason) }
    const reply = await client.call('secret-rotate', { body }).catch(error => { throw explained(error, own, context) })
    const { secrets, unreadable, left, recoveryKey } = reply.item
    showReply(context, reply, () => `encrypted ${secrets - unreadable.length - left.length} of ${secrets} secrets with a new key`)
    if (recoveryKey !== own) showRecoveryKey(context, recoveryKey, 'new')
    if (unreadable.length > 0) context.progress.hint(`Set these again, since their key is lost: ${unreadable.join(', ')}`)
    const next = own === null ? 'Run the command again' : 'The leader goes on'
    if (left.length > 0) context.progress.hint(`${next}; these still need the old key: ${left.join(', ')}`)
    if (left.length > 0) return EXIT.failure
    for (const afterRotation of await ROLE_CLIENTS.extensionsOf('secret rotate')) await afterRotation(context)
    return EXIT.ok
  }
})

/** Whether this agent and all voters use the key of the caller. Older ones make their own. */
const takesKey = async (client: Client): Promise<boolean> => (await client.members())
  .every(({ raft, condition, version }) => (raft !== 'voter' && condition !== 'self') || !isOlder(version, '0.1.2'))

/** Say which key to keep after a failure. */
function explained (error: unknown, key: string | null, { output }: Context): unknown {
  if (!(error instanceof HivemindError)) return error
  const { details } = error
  const named = output.form === 'table' ? 'the new recovery key above' : `the new recovery key ${key}`
  const hint = details.changed === 'no'
    ? `${details.hint} The old recovery key still counts.`
    : key === null
      ? 'Run the command again: the cluster may use a key that was not shown.'
      : `Keep the old key and ${named}. If the rotation has begun, the leader finishes it; hivemind backup verify ` +
        '--recovery-key-file tells which key a new backup needs.'
  return new HivemindError({ ...details, hint }, { cause: error })
}
