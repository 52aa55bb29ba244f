/** `hivemind role facts NAME`. */
import { defineCommand } from '@hivemind/command'
import { formatDuration, renderTable, resultOf, showOrWatch } from '@hivemind/command/output'

export const roleFacts = defineCommand({
  name: 'role facts',
  about: 'Show the facts that a role publishes, with the node and age of each.',
  details: 'The nodes that hold the role are asked, so the facts are those of this moment.',
  examples: ['hivemind role facts pages', 'hivemind role facts services -o json'],
  operands: [{ name: 'NAME', about: 'Name of a role, or of a topic.' }],
  options: {},
  watches: true,
  async run ({ operands: [name = ''] }, context) {
    const client = await context.client()
    return await showOrWatch(context, async () => {
      const reply = await client.call('role-facts', { params: { name } })
      const rows = reply.items.flatMap(({ topic, node, ageMs, facts, problem }) => {
        const age = ageMs === null ? '-' : formatDuration(ageMs)
        const entries = Object.entries(facts)
        if (entries.length === 0) return [[topic, node, age, '-', problem ?? 'none']]
        return entries.map(([key, value]) => [topic, node, age, key, JSON.stringify(value)])
      })
      const columns = [
        { title: 'TOPIC' }, { title: 'NODE' }, { title: 'AGE', right: true }, { title: 'KEY' },
        { title: 'VALUE', cut: true }
      ] as const
      return resultOf(reply, style => renderTable({ columns, rows, empty: `${name} publishes no facts` }, style))
    })
  }
})
