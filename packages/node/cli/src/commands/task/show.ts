/** `hivemind task show ID`. */
import { defineCommand } from '@hivemind/command'
import { resultOf, showOrWatch } from '@hivemind/command/output'
import { taskText } from './task-text.ts'

export const taskShow = defineCommand({
  name: 'task show',
  about: 'Show a task and its result on each target.',
  details: 'An unreachable target runs the task when it rejoins. ATTEMPT counts the starts on a target; the task ' +
    'starts again if its agent was killed.',
  examples: ['hivemind task show T1f2e3d4c5b', 'hivemind task show T1f2e3d4c5b -w'],
  operands: [{ name: 'ID', about: 'Task ID.' }],
  options: {},
  watches: true,
  async run ({ operands: [id = ''] }, context) {
    const client = await context.client()
    return await showOrWatch(context, async () => {
      const reply = await client.call('task-show', { params: { id } })
      return resultOf(reply, style => taskText(style, reply.item))
    })
  }
})
