/** `hivemind backup list`. */
import { formatSize } from '@hivemind/base'
import { defineCommand } from '@hivemind/command'
import { formatCount, renderTable, showOrWatch } from '@hivemind/command/output'
import type { BackupEntry } from '@hivemind/contracts'
import { askBackupRole, contentOf } from './backup-role.ts'

export const backupList = defineCommand({
  name: 'backup list',
  about: 'List the backups in the repository, the newest first.',
  examples: ['hivemind backup list', 'hivemind backup list shop'],
  operands: [{ name: 'APP', about: 'An application, volume/NAME, vm/NAME, or cluster.', optional: true }],
  options: {},
  watches: true,
  async run ({ operands: [name] }, context) {
    return await showOrWatch(context, async () => {
      const answer = await askBackupRole(context, { ask: 'backup-list', input: { name }, reads: true })
      const items = (answer.type === 'reply' ? answer.reply.item.answer : []) as unknown as readonly BackupEntry[]
      return {
        kind: 'BackupList', items,
        text: style => renderTable({
          columns: [
            { title: 'OF' }, { title: 'TIME' }, { title: 'FILES', right: true }, { title: 'SIZE', right: true },
            { title: 'NEW', right: true }, { title: 'CONTENT', cut: true }
          ],
          rows: items.map(backup => [
            backup.subject, new Date(backup.at).toISOString(), formatCount(backup.files), formatSize(backup.bytes),
            formatSize(backup.addedBytes), contentOf(backup)
          ]),
          empty: name === undefined ? 'no backups' : `no backups of ${name}`
        }, style)
      }
    })
  }
})
