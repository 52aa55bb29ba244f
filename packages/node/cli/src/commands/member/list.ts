/** `hivemind member list`. */
import { defineCommand } from '@hivemind/command'
import { selectorOption } from '@hivemind/command/input'
import { conditionWord, emptyText, formatDuration, renderTable, resultOf, showOrWatch } from '@hivemind/command/output'

export const memberList = defineCommand({
  name: 'member list',
  about: 'List the health of all nodes as this agent sees it.',
  details: 'suspect: this agent cannot reach the node. unreachable: a majority of its observers reported it, or ' +
    'this agent has lost it. stopped: its agent was shut down cleanly. An unreachable node remains a member until ' +
    'it is removed. For the evidence, use hivemind member why.',
  examples: ['hivemind member list', 'hivemind member list -w', 'hivemind member list -l zone=ams'],
  operands: [],
  options: { selector: selectorOption },
  watches: true,
  async run ({ options: { selector } }, context) {
    const client = await context.client()
    return await showOrWatch(context, async () => {
      const reply = await client.call('member-list', { query: { selector } })
      return resultOf(reply, style =>
        renderTable(
          {
            columns: [
              { title: 'NAME' },
              { title: 'CONDITION' },
              { title: 'SINCE', right: true },
              { title: 'RTT', right: true },
              { title: 'CONNECTION' }
            ],
            rows: reply.items.map(member => [
              member.name,
              conditionWord(member.condition, member.stopped),
              member.condition === 'self' ? '-' : formatDuration(member.sinceMs),
              member.rttMs === null ? '-' : `${member.rttMs.toFixed(1)} ms`,
              member.connected ? member.remoteAddress : '-'
            ]),
            empty: emptyText('no nodes', { selector })
          },
          style
        )
      )
    })
  }
})
