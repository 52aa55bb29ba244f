/** `hivemind task wait ID`. */
import { defineCommand } from '@hivemind/command'
import { waitForTask } from './wait-for-task.ts'

export const taskWait = defineCommand({
  name: 'task wait',
  about: 'Wait until a task completes, and show its results.',
  details: 'Exit code 0: it succeeded on all targets; 10: on some; 1: on none; 8: it has not completed within --for.',
  examples: ['hivemind task wait T1f2e3d4c5b', 'hivemind task wait T1f2e3d4c5b --for 5m'],
  operands: [{ name: 'ID', about: 'Task ID.' }],
  options: { for: { kind: 'duration', value: 'TIME', about: 'Maximum time to wait.' } },
  async run ({ operands: [id = ''], options }, context) { return await waitForTask(context, id, options.for) }
})
