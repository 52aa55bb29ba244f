/** `hivemind task retry ID`. */
import { EXIT } from '@hivemind/base'
import { defineCommand } from '@hivemind/command'
import { reasonOf, reasonOption, showWritten } from '@hivemind/command/output'

export const taskRetry = defineCommand({
  name: 'task retry',
  about: 'Retry a task on every target where it failed, was cancelled or was lost.',
  details: 'Targets that completed it do not run it again. The task moves to the end of its queue, unless the queue ' +
    'is waiting for it.',
  examples: ['hivemind task retry T1f2e3d4c5b'],
  operands: [{ name: 'ID', about: 'Task ID.' }],
  options: { reason: reasonOption },
  async run ({ operands: [id = ''], options: { reason } }, context) {
    const client = await context.client()
    const reply = await client.call('task-retry', { params: { id }, body: reasonOf(reason) })
    showWritten(context, reply, `retrying ${reply.item.task.id}`)
    return EXIT.ok
  }
})
