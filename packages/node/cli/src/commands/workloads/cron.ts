/** `hivemind cron`: manages the jobs that add a task on a schedule. */
import type { CronJob } from '@hivemind/api'
import { EXIT } from '@hivemind/base'
import { type Context, defineCommand } from '@hivemind/command'
import { announce } from '@hivemind/command/input'
import {
  ageText,
  fields,
  formatDuration,
  printable,
  reasonOf,
  reasonOption,
  renderTable,
  resultOf,
  type Style,
  showOrWatch,
  showWritten
} from '@hivemind/command/output'
import { taskOf, taskOptions, taskStateCell, waitForTask } from '../../cluster/tasks.ts'
import { forecastRun } from '../../roles/cron-forecast.ts'

export const cronList = defineCommand({
  name: 'cron list',
  about: 'List scheduled jobs.',
  examples: ['hivemind cron list', 'hivemind cron list -w'],
  operands: [],
  options: {},
  watches: true,
  async run(_given, context) {
    const client = await context.client()
    return await showOrWatch(context, async () => {
      const reply = await client.call('cron-list')
      return resultOf(reply, style => jobsTable(reply.items, style))
    })
  }
})

export const cronShow = defineCommand({
  name: 'cron show',
  about: 'Show a job, its next run and its latest runs.',
  examples: ['hivemind cron show nightly'],
  operands: [{ name: 'NAME', about: 'Name of a job.' }],
  options: {},
  watches: true,
  async run({ operands: [name = ''] }, context) {
    const client = await context.client()
    return await showOrWatch(context, async () => {
      const reply = await client.call('cron-show', { params: { name } })
      return resultOf(reply, style => jobText(style, reply.item))
    })
  }
})

export const cronAdd = defineCommand({
  name: 'cron add',
  about: 'Schedule a role action.',
  details:
    'The schedule is a cron expression with five fields (minute, hour, day of month, month, day of week), ' +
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
      kind: 'text',
      value: 'POLICY',
      default: 'last',
      choices: ['skip', 'last', 'all'],
      about: 'Missed runs: skip, run once (last), or run all.'
    },
    overlap: { kind: 'flag', about: 'Add a task even if the previous one is still open.' },
    jitter: {
      kind: 'duration',
      value: 'TIME',
      default: '0',
      about: 'Add a random delay of up to TIME. A delayed run also holds up later ones.'
    },
    ...taskOptions,
    reason: reasonOption
  },
  async run({ operands: [name = '', schedule = '', role = '', action = ''], options }, context) {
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
      `job ${name} already exists with these settings`
    )
    return EXIT.ok
  }
})

export const cronRemove = defineCommand({
  name: 'cron remove',
  about: 'Remove a job. Its open tasks continue.',
  examples: ['hivemind cron remove nightly'],
  operands: [{ name: 'NAME', about: 'Name of a job.' }],
  options: { reason: reasonOption },
  async run({ operands: [name = ''], options: { reason } }, context) {
    const client = await context.client()
    const reply = await client.call('cron-remove', { params: { name }, query: reasonOf(reason) })
    showWritten(context, reply, `removed job ${reply.item.job.name}`)
    return EXIT.ok
  }
})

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
  async run({ operands: [name = ''], options: { wait, detach, reason } }, context) {
    const client = await context.client()
    await announce(context, await forecastRun(client, name), { yes: true })
    const reply = await client.call('cron-run', { params: { name }, body: reasonOf(reason) })
    if (!detach) return await waitForTask(context, reply.item.task.id, wait)
    showWritten(context, reply, `added ${reply.item.task.id}`)
    return EXIT.ok
  }
})

export const cronPause = defineCommand({
  name: 'cron pause',
  about: 'Pause a job. Runs that are missed while it is paused are skipped.',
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

async function setPaused(context: Context, name: string, paused: boolean, reason: string | undefined) {
  const client = await context.client()
  const reply = await client.call('cron-pause', { params: { name }, body: { paused, ...reasonOf(reason) } })
  showWritten(context, reply, `${paused ? 'paused' : 'resumed'} job ${reply.item.job.name}`)
  return EXIT.ok
}

export const cronHistory = defineCommand({
  name: 'cron history',
  about: 'List the latest runs of a job.',
  examples: ['hivemind cron history nightly'],
  operands: [{ name: 'NAME', about: 'Name of a job.' }],
  options: {},
  watches: true,
  async run({ operands: [name = ''] }, context) {
    const client = await context.client()
    return await showOrWatch(context, async () => {
      const reply = await client.call('cron-show', { params: { name } })
      return resultOf(reply, style => ticksTable(reply.item, style))
    })
  }
})

const CATCH_UP: Readonly<Record<CronJob['catchUp'], string>> = {
  skip: 'skip',
  last: 'run once',
  all: 'run all'
}

const resultCell = (result: CronJob['lastResult']) => (result === undefined ? '-' : taskStateCell(result))

const jobsTable = (jobs: readonly CronJob[], style: Style): string =>
  renderTable(
    {
      columns: [
        { title: 'JOB' },
        { title: 'SCHEDULE' },
        { title: 'ZONE' },
        { title: 'ACTION' },
        { title: 'NEXT' },
        { title: 'RUNS', right: true },
        { title: 'RESULT' },
        { title: 'LAST', cut: true }
      ],
      rows: jobs.map(job => [
        job.name,
        job.schedule,
        job.zone,
        `${job.task.role} ${job.task.action}`,
        job.paused ? { text: 'paused', paint: 'yellow' as const } : ageText(style, job.nextAt),
        job.runs,
        resultCell(job.lastResult),
        lastText(job)
      ]),
      empty: 'no jobs; add one with: hivemind cron add NAME SCHEDULE ROLE ACTION'
    },
    style
  )

function lastText({ history }: CronJob): string {
  const last = history.at(-1)
  return last === undefined ? '-' : last.note || last.task
}

const ticksTable = ({ history }: CronJob, style: Style): string =>
  renderTable(
    {
      columns: [
        { title: 'SCHEDULED' },
        { title: 'RUN' },
        { title: 'INDEX', right: true },
        { title: 'TASK' },
        { title: 'MISSED', right: true },
        { title: 'RESULT' },
        { title: 'NOTE', cut: true }
      ],
      rows: history.map(({ scheduled, at, index, task, missed, result, note }) => [
        scheduled,
        ageText(style, at),
        index,
        task || '-',
        missed,
        resultCell(result),
        note || result?.problem || '-'
      ]),
      empty: 'no runs yet'
    },
    style
  )

/** A time as the clocks in a time zone show it: `Sun 2026-03-29 03:00:00 GMT+2`. */
function localTime(at: string, timeZone: string): string {
  const format = new Intl.DateTimeFormat('en-GB', {
    timeZone,
    hourCycle: 'h23',
    weekday: 'short',
    year: 'numeric',
    month: '2-digit',
    day: '2-digit',
    hour: '2-digit',
    minute: '2-digit',
    second: '2-digit',
    timeZoneName: 'shortOffset'
  })
  const part = new Map(format.formatToParts(Date.parse(at)).map(({ type, value }) => [type, value]))
  const [weekday, year, month, day, hour, minute, second, offset] = (
    ['weekday', 'year', 'month', 'day', 'hour', 'minute', 'second', 'timeZoneName'] as const
  ).map(type => part.get(type))
  return `${weekday} ${year}-${month}-${day} ${hour}:${minute}:${second} ${offset}`
}

function jobText(style: Style, job: CronJob): string {
  const { task, schedule, zone, paused, nextAt, nextRuns, overlaps, jitterMs, catchUp, runs } = job
  const last = job.lastResult
  const where = task.any ? 'any node that holds the role' : task.members.join(', ') || 'every node that holds the role'
  return `${fields(style, [
    ['job', job.name],
    [
      'schedule',
      `${printable(schedule)} in ` +
        `${zone}${jitterMs === 0 ? '' : `, with a random delay of up to ${formatDuration(jitterMs)}`}`
    ],
    ['next', paused ? 'paused' : ageText(style, nextAt)],
    ...nextRuns.map((at): [string, string] => ['', localTime(at, zone)]),
    ['action', `${task.role} ${task.action}`],
    ['input', printable(JSON.stringify(task.input))],
    ['nodes', where],
    ['queue', task.queue === '' ? '-' : `${task.queue}${task.holds ? ', blocked if a task fails' : ''}`],
    ['missed runs', CATCH_UP[catchUp]],
    ['overlap', overlaps ? 'allowed' : 'skip a run while the previous task is open'],
    ['runs', runs],
    ['last result', last === undefined ? '-' : printable(`${last.state}: ${last.problem || last.task}`)],
    ['added', `${ageText(style, job.addedAt)} by ${printable(job.actor)}, index ${job.addedIndex}`]
  ])}\n\n${ticksTable(job, style)}`
}
