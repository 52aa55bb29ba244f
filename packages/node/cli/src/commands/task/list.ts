/** `hivemind task list`. */
import { defineCommand } from '@hivemind/command'
import { selectorOption } from '@hivemind/command/input'
import { emptyText, resultOf, showOrWatch } from '@hivemind/command/output'
import { tasksTable } from './task-text.ts'

export const taskList = defineCommand({
  name: 'task list',
  about: 'List open tasks in the order of execution.',
  details: 'With --all, completed tasks are listed as well. Up to 1000 of them are kept, for the time in the setting ' +
    'tasks.keep.',
  examples: [
    'hivemind task list', 'hivemind task list --all', 'hivemind task list --state failed -q nightly',
    'hivemind task list -l zone=ams,role=pages'
  ],
  operands: [],
  options: {
    all: { kind: 'flag', about: 'Include completed tasks.' },
    state: {
      kind: 'text', value: 'STATE', choices: ['open', 'done', 'failed', 'cancelled'],
      about: 'Filter by state: open, done, failed or cancelled.'
    },
    queue: { kind: 'text', short: 'q', value: 'NAME', about: 'Show only this queue.' },
    role: { kind: 'text', value: 'NAME', about: 'Show only this role.' },
    selector: {
      ...selectorOption,
      about: 'Filter by tags of the targets, or by node, role, action, queue or state: zone=ams,action!=sync.'
    },
    limit: { kind: 'count', value: 'COUNT', default: '100', minimum: 1, about: 'Show only the latest COUNT.' }
  },
  watches: true,
  async run ({ options: { all, state, queue, role, selector, limit } }, context) {
    const client = await context.client()
    const wanted = (state ?? (all ? undefined : 'open')) as 'open' | undefined
    return await showOrWatch(context, async () => {
      const reply = await client.call('task-list', { query: { state: wanted, queue, role, selector, limit } })
      const filters = { queue, role, selector }
      const empty = wanted === 'open'
        ? `${emptyText('no open tasks', filters)}; include completed ones with: --all`
        : emptyText('no tasks', { state, ...filters }, 'add one with: hivemind task run ROLE ACTION')
      return resultOf(reply, style => tasksTable(reply.items, style, empty))
    })
  }
})
