/** Shows a recovery key, for the commands that create one: `init`, `setup`, `secret set` and `secret rotate`. */
import type { Context } from '@hivemind/command'
import { standardOutput } from '@hivemind/command/output'
import type { RecoveryKeyFile } from './recovery-key-file.ts'

/** How a recovery key relates to those that were shown before. */
const KEY_NOTES = {
  first: `It remains this cluster's recovery key until you run "hivemind secret rotate".`,
  new: 'It replaces any earlier key, which is still needed for older backups. It is not shown again.'
} as const

/** The output of `init` may have gone unread, and a rotation needs no old key. */
export function recallRecoveryKey({ progress }: Context): void {
  progress.hint(
    'To restore secrets from a backup, you need the recovery key that was shown when the cluster was ' +
      'created. If you do not have it, make a new one: hivemind secret rotate'
  )
}

/** A recovery key is shown apart from the result, so that nobody overlooks it. */
export function showRecoveryKey(context: Context, recoveryKey: string | null, which: keyof typeof KEY_NOTES): void {
  if (recoveryKey === null || context.output.form !== 'table') return
  context.output.write(keyLine(recoveryKey))
  adviseKeeping(context, which)
}

/**
 * Show a key before the cluster begins to use it. In JSON it is part of the result, so only a space tests the output.
 *
 * @throws {HivemindError} HIVE_CLI_OUTPUT if stdout is full or closed
 */
export async function showNextRecoveryKey(context: Context, recoveryKey: string): Promise<void> {
  const isText = context.output.form === 'table'
  await standardOutput(context, 'text')(isText ? keyLine(recoveryKey) : ' ')
  context.io.cleansUp = false
  if (isText) adviseKeeping(context, 'new')
}

const keyLine = (recoveryKey: string): string => `\nrecovery key  ${recoveryKey}\n`

function adviseKeeping({ progress }: Context, which: keyof typeof KEY_NOTES): void {
  progress.hint(
    'Keep the recovery key outside of the cluster, such as in a password manager. Without it, ' +
      `the secrets in a backup cannot be restored. ${KEY_NOTES[which]}`
  )
}

/**
 * Save a key that the cluster already uses.
 *
 * @returns the key if it still has to be shown, because there is no file or it cannot be written
 */
export function saveRecoveryKey(context: Context, recoveryKey: string | null, file?: RecoveryKeyFile): string | null {
  if (file === undefined) return recoveryKey
  try {
    if (recoveryKey === null) throw new Error('the cluster already has a key')
    file.write(recoveryKey)
    file.announce(context)
    return null
  } catch (error) {
    file.abandon(false)
    context.progress.failed(`the recovery key is not in ${file.path}: ${(error as Error).message}`)
    return recoveryKey
  }
}
