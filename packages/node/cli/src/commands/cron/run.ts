/** `hivemind cron run NAME`. */
import { EXIT } from '@hivemind/base'
import { defineCommand } from '@hivemind/command'
import { reasonOf, reasonOption, showWritten } from '@hivemind/command/output'
import { waitForTask } from '../task/wait-for-task.ts'

export const cronRun = defineCommand({
  name: 'cron run',
  about: 'Run a job now.',
  details: 'This does not change its schedule.',
  examples: ['hivemind cron run nightly', 'hivemind cron run nightly --detach'],
  operands: [{ name: 'NAME', about: 'Name of a job.' }],
  options: {
    wait: { kind: 'duration', value: 'TIME', about: 'Maximum time to wait. The default is no limit.' },
    detach: { kind: 'flag', about: 'Return without waiting.' },
    reason: reasonOption
  },
  async run ({ operands: [name = ''], options: { wait, detach, reason } }, context) {
    const client = await context.client()
    const reply = await client.call('cron-run', { params: { name }, body: reasonOf(reason) })
    if (!detach) return await waitForTask(context, reply.item.task.id, wait)
    showWritten(context, reply, `added ${reply.item.task.id}`)
    return EXIT.ok
  }
})
