/** `hivemind backup restore`. */
import { resolve } from 'node:path'
import { EXIT } from '@hivemind/base'
import { defineCommand } from '../../framework/command.ts'
import { restore, restoreOptions, showRestored } from './restore-options.ts'

export const backupRestore = defineCommand({
  name: 'backup restore',
  about: 'Create a cluster with one node from a backup.',
  details: 'The new cluster has the complete log and starts a new epoch. A backup has no disks of guests. ' +
    'The data directory must be new, empty, or freed with hivemind agent reset, which keeps them; a ' +
    'damaged backup leaves it unchanged. The old nodes, join tokens, access tokens and login links become invalid: an ' +
    'old node must join again after hivemind agent reset, and people need a new link. ' +
    'Roles that run on every node and scheduled jobs start with the agent, unless you use ' +
    '--paused.',
  examples: [
    'hivemind backup restore monday.hivebak --data-dir ./new --name n1 --listen 10.0.0.5:7400',
    'hivemind backup restore monday.hivebak --data-dir ./drill --paused'
  ],
  operands: [{ name: 'FILE', about: 'Backup file.' }],
  isLocal: true,
  options: restoreOptions,
  async run ({ options, operands: [file = ''] }, context) {
    const restored = await restore(context, 'backup-restore', resolve(file), context.location.dataDir, options)
    showRestored(context, 'BackupRestored', restored, options['dry-run'])
    return EXIT.ok
  }
})
