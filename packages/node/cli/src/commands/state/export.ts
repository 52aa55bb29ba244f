/** `hivemind state export`. */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { EXIT } from '@hivemind/base'
import { defineCommand } from '@hivemind/command'
import { runningPid, runOffline } from '@hivemind/command/local-agent'
import { API_VERSION } from '@hivemind/command/output'

export const stateExport = defineCommand({
  name: 'state export',
  about: 'Export the applied state as JSON, without the log.',
  details: 'This works with a running agent, with or without a quorum, or with the data directory of a stopped one. ' +
    'The output contains hashes of join tokens, so protect it like a backup. To create a cluster from it, use ' +
    'hivemind state import.',
  examples: ['hivemind state export > state.json', 'hivemind state export --data-dir ./a | jq .item.state.members'],
  operands: [],
  options: {},
  async run (_given, context) {
    const { dataDir, from } = context.location
    const stopped = from !== 'lab' && existsSync(join(dataDir, 'agent.json')) && runningPid(dataDir) === null
    const item = stopped
      ? await runOffline<unknown>(context, { type: 'state-export', directory: dataDir })
      : (await (await context.client()).call('state-export')).item
    context.output.write(`${JSON.stringify({ apiVersion: API_VERSION, kind: 'State', item }, null, 2)}\n`)
    return EXIT.ok
  }
})
