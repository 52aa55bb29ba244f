/** `hivemind task`: runs an action of a role on its nodes, and follows the results. */
import { randomBytes } from 'node:crypto'
import { EXIT } from '@hivemind/base'
import { defineCommand } from '@hivemind/command'
import { selectorOption } from '@hivemind/command/input'
import { emptyText, reasonOf, reasonOption, resultOf, showOrWatch, showWritten } from '@hivemind/command/output'
import { ledgerTable, taskOf, taskOptions, tasksTable, taskText, waitForTask } from '../../cluster/tasks.ts'

export const taskRun = defineCommand({
  name: 'task run',
  about: 'Run an action of a role on its nodes.',
  details:
    'The task is stored in the log, so it survives restarts and leader changes. Each target runs it once; an ' +
    'unreachable target runs it when it is back. Tasks of the same queue run one after another; a task without a ' +
    'queue starts immediately. Ctrl-C stops the wait, not the task. Exit code 10 means that it succeeded on some ' +
    'targets only. A task for a role with one holder follows that role to another node, unless you specify nodes or ' +
    'tags.',
  examples: [
    'hivemind task run pages rebuild',
    'hivemind task run pages rebuild --on b,c -i \'{"full":true}\' --queue nightly --detach',
    'hivemind task run pages rebuild -l zone=ams --tries 3 --wait 5m',
    'hivemind task run pages report --any'
  ],
  operands: [
    { name: 'ROLE', about: 'Name of an enabled role.' },
    { name: 'ACTION', about: 'Action to run. hivemind role show ROLE lists the actions.' }
  ],
  options: {
    ...taskOptions,
    wait: { kind: 'duration', value: 'TIME', about: 'Maximum time to wait. The default is no limit.' },
    detach: { kind: 'flag', about: 'Return without waiting.' },
    id: {
      kind: 'text',
      value: 'ID',
      about: 'ID for the task. Running the same command again with the same ID adds nothing and shows the result.'
    },
    reason: reasonOption
  },
  async run({ operands: [role = '', action = ''], options }, context) {
    // The ID is chosen here, so that it is known even if no answer arrives.
    const { wait, detach, id = `T${randomBytes(5).toString('hex')}`, reason } = options
    context.calls.exactRetry = options.id === undefined ? ['--id', id] : []
    const client = await context.client()
    const reply = await client.call('task-add', {
      body: { ...taskOf(role, action, options), ...reasonOf(reason), id }
    })
    const { task, index, unchanged = false } = reply.item
    const targets = task.targets === 1 ? 'one target' : `${task.targets} targets`
    if (!detach) {
      context.progress.hint(`(task ${task.id} at index ${index}, ${targets}${unchanged ? '; it exists already' : ''})`)
      return await waitForTask(context, task.id, wait)
    }
    showWritten(context, reply, `added ${task.id}, ${targets}`, `task ${task.id} was added before`)
    return EXIT.ok
  }
})

export const taskList = defineCommand({
  name: 'task list',
  about: 'List open tasks in the order of execution.',
  details:
    'With --all, completed tasks are listed as well. Up to 1000 of them are kept, for as long as the tasks.keep ' +
    'setting specifies.',
  examples: [
    'hivemind task list',
    'hivemind task list --all',
    'hivemind task list --state failed -q nightly',
    'hivemind task list -l zone=ams,role=pages'
  ],
  operands: [],
  options: {
    all: { kind: 'flag', about: 'Include completed tasks.' },
    state: {
      kind: 'text',
      value: 'STATE',
      choices: ['open', 'done', 'failed', 'cancelled'],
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
  async run({ options: { all, state, queue, role, selector, limit } }, context) {
    const client = await context.client()
    const wanted = (state ?? (all ? undefined : 'open')) as 'open' | undefined
    return await showOrWatch(context, async () => {
      const reply = await client.call('task-list', { query: { state: wanted, queue, role, selector, limit } })
      const filters = { queue, role, selector }
      const empty =
        wanted === 'open'
          ? `${emptyText('no open tasks', filters)}; include completed ones with: --all`
          : emptyText('no tasks', { state, ...filters }, 'add one with: hivemind task run ROLE ACTION')
      return resultOf(reply, style => tasksTable(reply.items, style, empty))
    })
  }
})

export const taskShow = defineCommand({
  name: 'task show',
  about: 'Show a task and its result on each target.',
  details:
    'An unreachable target runs the task when it rejoins. ATTEMPT counts the starts on a target; the task ' +
    'starts again if its agent was killed.',
  examples: ['hivemind task show T1f2e3d4c5b', 'hivemind task show T1f2e3d4c5b -w'],
  operands: [{ name: 'ID', about: 'Task ID.' }],
  options: {},
  watches: true,
  async run({ operands: [id = ''] }, context) {
    const client = await context.client()
    return await showOrWatch(context, async () => {
      const reply = await client.call('task-show', { params: { id } })
      return resultOf(reply, style => taskText(style, reply.item))
    })
  }
})

export const taskWait = defineCommand({
  name: 'task wait',
  about: 'Wait until a task completes, and show its results.',
  details: 'Exit code 0: it succeeded on all targets; 10: on some; 1: on none; 8: it has not completed within --for.',
  examples: ['hivemind task wait T1f2e3d4c5b', 'hivemind task wait T1f2e3d4c5b --for 5m'],
  operands: [{ name: 'ID', about: 'Task ID.' }],
  options: { for: { kind: 'duration', value: 'TIME', about: 'Maximum time to wait.' } },
  async run({ operands: [id = ''], options }, context) {
    return await waitForTask(context, id, options.for)
  }
})

export const taskRetry = defineCommand({
  name: 'task retry',
  about: 'Retry a task on every target where it failed, was cancelled or was lost.',
  details:
    'Targets that completed it do not run it again. The task moves to the end of its queue, unless the queue ' +
    'is waiting for it. If a role with one holder has moved since, the new holder runs the task.',
  examples: ['hivemind task retry T1f2e3d4c5b'],
  operands: [{ name: 'ID', about: 'Task ID.' }],
  options: { reason: reasonOption },
  async run({ operands: [id = ''], options: { reason } }, context) {
    const client = await context.client()
    const reply = await client.call('task-retry', { params: { id }, body: reasonOf(reason) })
    showWritten(context, reply, `retrying ${reply.item.task.id}`)
    return EXIT.ok
  }
})

export const taskCancel = defineCommand({
  name: 'task cancel',
  about: 'Cancel a task.',
  details:
    'Running actions are asked to stop, and waiting targets will not start. Completed work is not undone. ' +
    'Cancelling a lost task clears the task-lost problem.',
  examples: ['hivemind task cancel T1f2e3d4c5b'],
  operands: [{ name: 'ID', about: 'Task ID.' }],
  options: { reason: reasonOption },
  async run({ operands: [id = ''], options: { reason } }, context) {
    const client = await context.client()
    const reply = await client.call('task-cancel', { params: { id }, body: reasonOf(reason) })
    showWritten(context, reply, `cancelled ${reply.item.task.id}`, `${reply.item.task.id} was cancelled before`)
    return EXIT.ok
  }
})

export const taskLedger = defineCommand({
  name: 'task ledger',
  about: 'List the tasks of a node and their results, in the order of creation.',
  examples: ['hivemind task ledger', 'hivemind task ledger --on b --state waiting'],
  operands: [],
  options: {
    on: { kind: 'text', value: 'NAME', about: 'Node. The default is the node of the agent.' },
    state: {
      kind: 'text',
      value: 'STATE',
      choices: ['waiting', 'begun', 'done', 'failed', 'gone', 'cancelled'],
      about: 'Filter by state: waiting, begun, done, failed, gone or cancelled.'
    },
    limit: { kind: 'count', value: 'COUNT', default: '100', minimum: 1, about: 'Show only the latest COUNT.' }
  },
  watches: true,
  async run({ options: { on, state, limit } }, context) {
    const client = await context.client()
    return await showOrWatch(context, async () => {
      const query = { member: on, state: state as 'waiting' | undefined, limit }
      const reply = await client.call('ledger-list', { query })
      return resultOf(reply, style => ledgerTable(reply.items, style, 'task'))
    })
  }
})
