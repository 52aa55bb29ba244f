/** Jobs and runs as `app jobs` and `app runs` show them. Pure. */
import { isOpenRun, type JobStatus, type RunStatus } from '@hivemind/contracts'
import { type Application, servicesOf } from '../applications.ts'
import { type Run, runName } from '../kinds.ts'
import type { Cluster } from '../rollout/cluster.ts'
import { Situation } from '../rollout/situation.ts'
import { Timers } from '../rollout/timers.ts'
import { isOfJob } from './history.ts'
import { guestOf } from './run.ts'
import { activeSchedule, nextTime } from './schedules.ts'
import { stepRuns } from './step.ts'

const COMMAND_SHOWN = 80

const timeText = (ms = Infinity): string => Number.isFinite(ms) ? new Date(ms).toISOString() : ''

export function runStatus (run: Run): RunStatus {
  const { service, number, state, exitCode = null, author = 'schedule', at, startedAt, endedAt, release, note } = run
  const { entrypoint = [], command = [] } = run.oneOff?.program ?? {}
  return {
    service, run: number, state, exitCode, by: author, at: timeText(at), startedAt: timeText(startedAt),
    endedAt: timeText(endedAt),
    seconds: startedAt === undefined || endedAt === undefined ? null : Math.round((endedAt - startedAt) / 1_000),
    release, node: run.guest?.node ?? '', replica: runName(run),
    command: [...entrypoint, ...command].join(' ').slice(0, COMMAND_SHOWN).toWellFormed(), note
  }
}

/** The newest first. What an open run waits for follows from the same step that drives it. */
export function runStatuses (app: string, cluster: Cluster, now: number): RunStatus[] {
  const guests = cluster.replicasOf(app)
  const { notes } = stepRuns(new Situation(app, { cluster, timers: new Timers(0), newNetworks: [] }), guests, now)
  return cluster.runsOf(app).toSorted((one, other) => other.at - one.at).map(run => {
    const place = isOpenRun(run) && guestOf(run, { guests })?.phase !== 'running' ? undefined : run.guest
    const note = notes.get(run) ?? run.note
    return { ...runStatus(run), note, ...place && { guest: { on: place.on, vm: place.vm } } }
  })
}

export const jobStatuses = (application: Application, cluster: Cluster, now: number): JobStatus[] =>
  servicesOf(application, application.app.serving).flatMap(job => {
    const { name: service, spec: { schedule } } = job
    if (schedule === undefined) return []
    const runs = cluster.runsOf(application.row.name).filter(run => run.service === service && isOfJob(run))
    return {
      service, schedule: schedule.cron, timeZone: schedule.timeZone,
      next: timeText(activeSchedule(job) && nextTime(schedule, now)), last: runs[0]?.state ?? '',
      lastSuccess: timeText(runs.find(({ state }) => state === 'succeeded')?.endedAt)
    }
  })
