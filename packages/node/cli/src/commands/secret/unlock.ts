/** `hivemind secret unlock`. */
import { EXIT } from '@hivemind/base'
import { defineCommand } from '@hivemind/command'
import { readRecoveryKey } from '@hivemind/command/input'
import { showReply } from '@hivemind/command/output'

export const secretUnlock = defineCommand({
  name: 'secret unlock',
  about: 'Make secrets readable again with the recovery key.',
  details: 'Needed after a backup was restored without the key, or when all voters are lost that had it. The recovery ' +
    'key comes from a file, from stdin, or from a prompt that does not show it.',
  examples: ['hivemind secret unlock', 'hivemind secret unlock --recovery-key-file recovery.key'],
  operands: [],
  options: { 'recovery-key-file': { kind: 'text', value: 'FILE', about: 'File with the recovery key.' } },
  async run ({ options: { 'recovery-key-file': file } }, context) {
    const recoveryKey = await readRecoveryKey(context, file)
    const client = await context.client()
    const reply = await client.call('secret-unlock', { body: { recoveryKey } })
    showReply(context, reply, () => `${reply.item.secrets} secrets are readable`)
    return EXIT.ok
  }
})
