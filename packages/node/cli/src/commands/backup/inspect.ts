/** `hivemind backup inspect`. */
import { resolve } from 'node:path'
import { EXIT } from '@hivemind/base'
import { defineCommand } from '@hivemind/command'
import { backupText, checkBackup } from './backup-text.ts'

export const backupInspect = defineCommand({
  name: 'backup inspect',
  about: 'Check the hashes of a backup and show its contents.',
  details: 'This works without an agent. To test whether a cluster starts from the backup, use hivemind backup verify.',
  examples: [
    'hivemind backup inspect monday.hivebak',
    'hivemind backup inspect monday.hivebak -o json | jq .item.meta.index'
  ],
  operands: [{ name: 'FILE', about: 'Backup file.' }],
  options: {},
  async run ({ operands: [file = ''] }, context) {
    const checked = await checkBackup(context, resolve(file))
    context.output.show({ kind: 'Backup', item: checked, text: style => backupText(checked, style) })
    return EXIT.ok
  }
})
