/** `hivemind task ledger`. */
import { defineCommand } from '@hivemind/command'
import { resultOf, showOrWatch } from '@hivemind/command/output'
import { ledgerTable } from './task-text.ts'

export const taskLedger = defineCommand({
  name: 'task ledger',
  about: 'List the tasks of a node and their results, in the order of creation.',
  examples: ['hivemind task ledger', 'hivemind task ledger --on b --state waiting'],
  operands: [],
  options: {
    on: { kind: 'text', value: 'NAME', about: 'Node. The default is the node of the agent.' },
    state: {
      kind: 'text', value: 'STATE', choices: ['waiting', 'begun', 'done', 'failed', 'gone', 'cancelled'],
      about: 'Filter by state: waiting, begun, done, failed, gone or cancelled.'
    },
    limit: { kind: 'count', value: 'COUNT', default: '100', minimum: 1, about: 'Show only the latest COUNT.' }
  },
  watches: true,
  async run ({ options: { on, state, limit } }, context) {
    const client = await context.client()
    return await showOrWatch(context, async () => {
      const query = { member: on, state: state as 'waiting' | undefined, limit }
      const reply = await client.call('ledger-list', { query })
      return resultOf(reply, style => ledgerTable(reply.items, style, 'task'))
    })
  }
})
