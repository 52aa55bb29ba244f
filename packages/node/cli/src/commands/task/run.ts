/** `hivemind task run ROLE ACTION`. */
import { EXIT } from '@hivemind/base'
import { defineCommand } from '@hivemind/command'
import { reasonOf, reasonOption, showWritten } from '@hivemind/command/output'
import { taskOf, taskOptions } from './task-options.ts'
import { waitForTask } from './wait-for-task.ts'

export const taskRun = defineCommand({
  name: 'task run',
  about: 'Run an action of a role on its nodes.',
  details: 'The task is stored in the log, so it survives restarts and leader changes. Each target runs it once; an ' +
    'unreachable target runs it when it is back. Tasks of the same queue run one after another; a task without a ' +
    'queue starts immediately. Ctrl-C stops the wait, not the task. Exit code 10 means that it succeeded on some ' +
    'targets only.',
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
      kind: 'text', value: 'ID',
      about: 'ID for the task. Running the same command again with the same ID adds nothing and shows the result.'
    },
    reason: reasonOption
  },
  async run ({ operands: [role = '', action = ''], options }, context) {
    const { wait, detach, id, reason } = options
    const client = await context.client()
    const reply = await client.call('task-add', {
      body: { ...taskOf(role, action, options), ...reasonOf(reason), ...id === undefined ? {} : { id } }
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
