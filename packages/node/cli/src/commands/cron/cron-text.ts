/** Scheduled jobs as text. */
import type { CronJob } from '@hivemind/api'
import { ageText, fields, formatDuration, printable, renderTable, type Style } from '@hivemind/command/output'

const CATCH_UP: Readonly<Record<CronJob['catchUp'], string>> = {
  skip: 'skip', last: 'run once', all: 'run all'
}

export const jobsTable = (jobs: readonly CronJob[], style: Style): string => renderTable({
  columns: [
    { title: 'JOB' }, { title: 'SCHEDULE' }, { title: 'ZONE' }, { title: 'ACTION' }, { title: 'NEXT' },
    { title: 'RUNS', right: true }, { title: 'LAST', cut: true }
  ],
  rows: jobs.map(job => [
    job.name, job.schedule, job.zone, `${job.task.role} ${job.task.action}`,
    job.paused ? { text: 'paused', paint: 'yellow' as const } : ageText(style, job.nextAt), job.runs, lastText(job)
  ]),
  empty: 'no jobs; add one with: hivemind cron add NAME SCHEDULE ROLE ACTION'
}, style)

function lastText ({ history }: CronJob): string {
  const last = history.at(-1)
  return last === undefined ? '-' : last.note || last.task
}

export const ticksTable = ({ history }: CronJob, style: Style): string => renderTable({
  columns: [
    { title: 'SCHEDULED' }, { title: 'RUN' }, { title: 'INDEX', right: true }, { title: 'TASK' },
    { title: 'MISSED', right: true }, { title: 'NOTE', cut: true }
  ],
  rows: history.map(({ scheduled, at, index, task, missed, note }) =>
    [scheduled, ageText(style, at), index, task || '-', missed, note || '-']),
  empty: 'no runs yet'
}, style)

/** A time as the clocks in a time zone show it: `Sun 2026-03-29 03:00:00 GMT+2`. */
export function localTime (at: string, timeZone: string): string {
  const format = new Intl.DateTimeFormat('en-GB', {
    timeZone, hourCycle: 'h23', weekday: 'short', year: 'numeric', month: '2-digit', day: '2-digit', hour: '2-digit',
    minute: '2-digit', second: '2-digit', timeZoneName: 'shortOffset'
  })
  const part = new Map(format.formatToParts(Date.parse(at)).map(({ type, value }) => [type, value]))
  const [weekday, year, month, day, hour, minute, second, offset] = (
    ['weekday', 'year', 'month', 'day', 'hour', 'minute', 'second', 'timeZoneName'] as const
  ).map(type => part.get(type))
  return `${weekday} ${year}-${month}-${day} ${hour}:${minute}:${second} ${offset}`
}

export function jobText (style: Style, job: CronJob): string {
  const { task, schedule, zone, paused, nextAt, nextRuns = [], overlaps, jitterMs, catchUp, runs } = job
  const where = task.any ? 'any node that holds the role' : task.members.join(', ') || 'every node that holds the role'
  return `${fields(style, [
    ['job', job.name],
    ['schedule', `${printable(schedule)} in ` +
      `${zone}${jitterMs === 0 ? '' : `, with a random delay of up to ${formatDuration(jitterMs)}`}`],
    ['next', paused ? 'paused' : ageText(style, nextAt)],
    ...nextRuns.map((at): [string, string] => ['', localTime(at, zone)]),
    ['action', `${task.role} ${task.action}`],
    ['input', printable(JSON.stringify(task.input))],
    ['nodes', where],
    ['queue', task.queue === '' ? '-' : `${task.queue}${task.holds ? ', blocked if a task fails' : ''}`],
    ['missed runs', CATCH_UP[catchUp]],
    ['overlap', overlaps ? 'allowed' : 'skip a run while the previous task is open'],
    ['runs', runs],
    ['added', `${ageText(style, job.addedAt)} by ${printable(job.actor)}, index ${job.addedIndex}`]
  ])}\n\n${ticksTable(job, style)}`
}
