/** `hivemind task cancel ID`. */
import { EXIT } from '@hivemind/base'
import { defineCommand } from '@hivemind/command'
import { reasonOf, reasonOption, showWritten } from '@hivemind/command/output'

export const taskCancel = defineCommand({
  name: 'task cancel',
  about: 'Cancel a task.',
  details: 'Running actions are asked to stop, and waiting targets will not start. Completed work is not undone.',
  examples: ['hivemind task cancel T1f2e3d4c5b'],
  operands: [{ name: 'ID', about: 'Task ID.' }],
  options: { reason: reasonOption },
  async run ({ operands: [id = ''], options: { reason } }, context) {
    const client = await context.client()
    const reply = await client.call('task-cancel', { params: { id }, body: reasonOf(reason) })
    showWritten(context, reply, `cancelled ${reply.item.task.id}`, `${reply.item.task.id} was cancelled before`)
    return EXIT.ok
  }
})
