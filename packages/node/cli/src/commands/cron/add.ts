/** `hivemind cron add NAME SCHEDULE ROLE ACTION`. */
import { EXIT } from '@hivemind/base'
import { defineCommand } from '@hivemind/command'
import { reasonOf, reasonOption, showWritten } from '@hivemind/command/output'
import { taskOf, taskOptions } from '../task/task-options.ts'
import { localTime } from './cron-text.ts'

export const cronAdd = defineCommand({
  name: 'cron add',
  about: 'Schedule a role action.',
  details: 'The schedule is a cron expression with five fields (minute, hour, day of month, month, day of week), ' +
    'optionally with seconds in front, or @hourly, @daily, @weekly, @monthly or @yearly, as in crontab(5). Each run adds one task, even if the ' +
    'leader changes. With -l, the tags are evaluated at each run. A run that is more than a minute late counts as ' +
    'missed. Repeating the command changes nothing; to change a job, remove it first. ' +
    'As in cronie, either day field may match, unless one begins with an asterisk: "0 0 13 * 5" is the 13th and ' +
    'every Friday, and "0 0 1-7 * */7" is the first Sunday. When daylight saving time changes, a fixed time runs ' +
    'right after the change if it is skipped, and only the first time if it repeats. A schedule whose minute or ' +
    'hour begins with an asterisk follows the clock, so it runs in both repeated hours.',
  examples: [
    'hivemind cron add nightly "30 2 * * *" pages rebuild --zone Europe/Amsterdam',
    'hivemind cron add report "@hourly" pages report --any --jitter 5m --catch-up skip',
    'hivemind cron add trim "@daily" pages trim -l zone=ams',
    'hivemind cron add sweep "*/10 * * * *" pages sweep --queue pages --hold'
  ],
  operands: [
    { name: 'NAME', about: 'Name of the job: up to 32 lower-case letters, digits and dashes.' },
    { name: 'SCHEDULE', about: 'Cron expression, in quotes.' },
    { name: 'ROLE', about: 'Name of an enabled role.' },
    { name: 'ACTION', about: 'Action to run.' }
  ],
  options: {
    zone: { kind: 'text', value: 'ZONE', default: 'UTC', about: 'Time zone of the schedule.' },
    'catch-up': {
      kind: 'text', value: 'POLICY', default: 'last', choices: ['skip', 'last', 'all'],
      about: 'Missed runs: skip, run once (last), or run all.'
    },
    overlap: { kind: 'flag', about: 'Add a task even if the previous one is still open.' },
    jitter: {
      kind: 'duration', value: 'TIME', default: '0',
      about: 'Add a random delay of up to TIME. A delayed run also holds up later ones.'
    },
    ...taskOptions,
    reason: reasonOption
  },
  async run ({ operands: [name = '', schedule = '', role = '', action = ''], options }, context) {
    const { zone, overlap: overlaps, jitter: jitterMs, reason } = options
    const catchUp = options['catch-up'] as 'last'
    const task = taskOf(role, action, options)
    const client = await context.client()
    const body = { name, schedule, zone, catchUp, overlaps, jitterMs, task, ...reasonOf(reason) }
    const reply = await client.call('cron-add', { body })
    const { nextAt } = reply.item
    showWritten(
      context,
      reply,
      `added job ${name}${nextAt === undefined ? '' : `, next run ${localTime(nextAt, zone)}`}`,
      `job ${name} exists with these settings`
    )
    return EXIT.ok
  }
})
