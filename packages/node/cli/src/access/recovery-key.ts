/** Shows a recovery key, for the commands that create one: `init`, `setup`, `secret set` and `secret rotate`. */
import type { Context } from '@hivemind/command'

/** How a recovery key relates to those that were shown before. */
const KEY_NOTES = {
  first: 'It stays the key of this cluster until "hivemind secret rotate".',
  same: 'This is no second key: the cluster has had it since "hivemind init". It is not shown again.',
  new: 'It replaces any earlier one, which only older backups need. It is not shown again.',
  /** An agent of 0.1.1 does not tell which it is. */
  unknown: 'If "hivemind init" showed another one, this one counts. It is not shown again.'
} as const

/** A recovery key is shown apart from the result, so that nobody overlooks it. */
export function showRecoveryKey (context: Context, recoveryKey: string | null, which: keyof typeof KEY_NOTES): void {
  if (recoveryKey === null || context.output.form !== 'table') return
  context.output.write(`\nrecovery key  ${recoveryKey}\n`)
  context.progress.hint('Keep the recovery key outside of the cluster, such as in a password manager. Without it, ' +
    `the secrets in a backup cannot be restored. ${KEY_NOTES[which]}`)
}
