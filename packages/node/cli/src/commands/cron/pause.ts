/** `hivemind cron pause` and `resume`. */
import { EXIT } from '@hivemind/base'
import { type Context, defineCommand } from '@hivemind/command'
import { reasonOf, reasonOption, showWritten } from '@hivemind/command/output'

export const cronPause = defineCommand({
  name: 'cron pause',
  about: 'Pause a job. Runs that are missed while it is paused are not made up for.',
  examples: ['hivemind cron pause nightly'],
  operands: [{ name: 'NAME', about: 'Name of a job.' }],
  options: { reason: reasonOption },
  run: ({ operands: [name = ''], options: { reason } }, context) => setPaused(context, name, true, reason)
})

export const cronResume = defineCommand({
  name: 'cron resume',
  about: 'Resume a paused job.',
  examples: ['hivemind cron resume nightly'],
  operands: [{ name: 'NAME', about: 'Name of a job.' }],
  options: { reason: reasonOption },
  run: ({ operands: [name = ''], options: { reason } }, context) => setPaused(context, name, false, reason)
})

async function setPaused (context: Context, name: string, paused: boolean, reason: string | undefined) {
  const client = await context.client()
  const reply = await client.call('cron-pause', { params: { name }, body: { paused, ...reasonOf(reason) } })
  showWritten(context, reply, `${paused ? 'paused' : 'resumed'} job ${reply.item.job.name}`)
  return EXIT.ok
}
