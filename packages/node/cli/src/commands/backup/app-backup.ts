/** `hivemind app backup`. */
import { EXIT } from '@hivemind/base'
import { defineCommand } from '@hivemind/command'
import { BACKUP_ROLE } from '@hivemind/contracts'
import { hasMoved, withRetries } from '../application/retry.ts'
import { followBackup, summaryOf } from './backup-role.ts'

export const appBackup = defineCommand({
  name: 'app backup',
  role: BACKUP_ROLE,
  about: 'Back up an application now, while it runs.',
  details: 'It saves the volumes that have a backup schedule, the images of the serving release, and then the ' +
    'cluster. When it ends, the repository has all that new machines need. It needs an operator.',
  examples: ['hivemind app backup shop', 'hivemind app backup volume/uploads --detach'],
  operands: [{ name: 'APP', about: 'An application, volume/NAME, vm/NAME, or cluster.' }],
  options: { detach: { kind: 'flag', about: 'Return without waiting.' } },
  async run ({ operands: [name = ''], options: { detach } }, context) {
    const request = { ask: 'app-backup', input: { name, detach } }
    // A drain moves the role, whose next holder does not know of the order.
    const backup = await withRetries(context, 'A backup that has begun goes on.',
      async () => await followBackup(context, request), hasMoved)
    context.output.show(backup === undefined
      ? { kind: 'BackupOrdered', item: { name }, text: () => `ordered a backup of ${name}` }
      : { kind: 'BackupMade', item: backup, text: () => summaryOf(backup) })
    return EXIT.ok
  }
})
