/** `hivemind state`: exports the applied state without the log, and creates a new cluster from such a file. */
import { existsSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { EXIT } from '@hivemind/base'
import { defineCommand } from '@hivemind/command'
import { runningPid, runOffline } from '@hivemind/command/local-agent'
import { API_VERSION } from '@hivemind/command/output'
import { restoreHere, restoreOptions, showRestored } from '../../agent/restore.ts'

export const stateExport = defineCommand({
  name: 'state export',
  about: 'Export the applied state as JSON, without the log.',
  details:
    'This works with a running agent, with or without a quorum, or with the data directory of a stopped one. ' +
    'The output contains hashes of join tokens, so protect it like a backup. To create a cluster from it, use ' +
    'hivemind state import.',
  examples: ['hivemind state export > state.json', 'hivemind state export --data-dir ./a | jq .item.state.members'],
  operands: [],
  options: {},
  async run(_given, context) {
    const { dataDir, from } = context.location
    const stopped = from !== 'lab' && existsSync(join(dataDir, 'agent.json')) && runningPid(dataDir) === null
    const item = stopped
      ? await runOffline<unknown>(context, { type: 'state-export', directory: dataDir })
      : (await (await context.client()).call('state-export')).item
    context.output.write(`${JSON.stringify({ apiVersion: API_VERSION, kind: 'State', item }, null, 2)}\n`)
    return EXIT.ok
  }
})

export const stateImport = defineCommand({
  name: 'state import',
  about: 'Create a cluster with one node from an exported state.',
  details:
    'The new cluster starts a new epoch without the old log; to keep the log, restore a backup instead. The ' +
    'data directory must be new, empty, or freed with hivemind agent reset. ' +
    'The old nodes and tokens become invalid. Roles that run on every node start with the agent, unless you use ' +
    '--paused. Your consumers, schedules and cron jobs wait for hivemind backup resume.',
  examples: ['hivemind state import state.json --data-dir ./new --name n1 --listen 127.0.0.1:7400'],
  operands: [{ name: 'FILE', about: 'Output of hivemind state export.' }],
  isLocal: true,
  options: restoreOptions,
  async run({ options, operands: [file = ''] }, context) {
    const restored = await restoreHere(context, 'state-import', resolve(file), options)
    showRestored(context, 'StateImported', restored, options['dry-run'])
    return EXIT.ok
  }
})
