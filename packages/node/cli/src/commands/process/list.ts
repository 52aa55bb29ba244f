/** `hivemind process list`. */
import { defineCommand } from '@hivemind/command'
import { resultOf, showOrWatch } from '@hivemind/command/output'
import { processTable } from './process-text.ts'

export const processList = defineCommand({
  name: 'process list',
  about: 'List processes with their desired and actual state.',
  details: 'STATE is UNKNOWN while the node of a process is unreachable.',
  examples: ['hivemind process list', 'hivemind process list -w', 'hivemind process list --on b -l role=pages'],
  operands: [],
  options: {
    on: { kind: 'text', value: 'NODE', about: 'Show only processes of this node.' },
    role: { kind: 'text', value: 'ROLE', about: 'Show only processes of this role.' },
    selector: {
      kind: 'text', short: 'l', value: 'SELECTOR', repeats: ',',
      about: 'Filter by tags of the node, or by node, role or template: zone=ams,template!=worker.'
    }
  },
  watches: true,
  async run ({ options: { on: node, role, selector } }, context) {
    const client = await context.client()
    return await showOrWatch(context, async () => {
      const query = { node, role, selector }
      const reply = await client.call('process-list', { query })
      return resultOf(reply, style => processTable(reply.items, style, query))
    })
  }
})
