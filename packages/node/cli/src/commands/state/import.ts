/** `hivemind state import`. */
import { resolve } from 'node:path'
import { EXIT } from '@hivemind/base'
import { defineCommand } from '@hivemind/command'
import { restoreHere, restoreOptions, showRestored } from '../backup/restore-options.ts'

export const stateImport = defineCommand({
  name: 'state import',
  about: 'Create a cluster with one node from an exported state.',
  details: 'The new cluster starts a new epoch without the old log; to keep the log, restore a backup instead. The ' +
    'data directory must be new, empty, or freed with hivemind agent reset. ' +
    'The old nodes and tokens become invalid. Roles that run on every node and ' +
    'scheduled jobs start with the agent, unless you use --paused.',
  examples: ['hivemind state import state.json --data-dir ./new --name n1 --listen 127.0.0.1:7400'],
  operands: [{ name: 'FILE', about: 'Output of hivemind state export.' }],
  isLocal: true,
  options: restoreOptions,
  async run ({ options, operands: [file = ''] }, context) {
    const restored = await restoreHere(context, 'state-import', resolve(file), options)
    showRestored(context, 'StateImported', restored, options['dry-run'])
    return EXIT.ok
  }
})
