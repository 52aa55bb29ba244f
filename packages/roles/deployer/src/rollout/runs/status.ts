/** Jobs and runs as `app jobs` and `app runs` show them. Pure. */

import { isOpenRun, type JobStatus, type RunStatus } from '@hivemind/contracts'
import { type Run, runName } from '../../kinds.ts'
import { type Application, servicesOf } from '../../state/applications.ts'
import type { Snapshot } from '../../state/snapshot.ts'
import { isStopped, presentRelease } from '../../state/stops.ts'
import { Clock } from '../model/clock.ts'
import { RolloutState } from '../model/rollout-state.ts'
import { isJobRun } from './history.ts'
import { guestOf } from './run.ts'
import { planRuns } from './runs-plan.ts'
import { activeSchedule, nextTime } from './schedules.ts'

const COMMAND_SHOWN = 80

const timeText = (ms = Infinity): string => (Number.isFinite(ms) ? new Date(ms).toISOString() : '')

export function runStatus(run: Run): RunStatus {
  const { service, number, state, exitCode = null, author = 'schedule', at, startedAt, endedAt, release, note } = run
  const { entrypoint = [], command = [] } = run.oneOff?.program ?? {}
  const words = run.copy === undefined ? [...entrypoint, ...command] : ['app cp', run.copy.path]
  return {
    service,
    run: number,
    state,
    exitCode,
    by: author,
    at: timeText(at),
    startedAt: timeText(startedAt),
    endedAt: timeText(endedAt),
    seconds: startedAt === undefined || endedAt === undefined ? null : Math.round((endedAt - startedAt) / 1_000),
    release,
    node: run.guest?.node ?? '',
    replica: runName(run),
    command: words.join(' ').slice(0, COMMAND_SHOWN).toWellFormed(),
    note
  }
}

/** The runs of an application, the newest first. What an open run waits for is read from its plan. */
export function runStatuses(app: string, snapshot: Snapshot, now: number): RunStatus[] {
  const guests = snapshot.replicasOf(app)
  const { open } = planRuns(guests, new RolloutState(app, snapshot, new Clock(now)))
  return snapshot
    .runsOf(app)
    .toSorted((one, other) => other.at - one.at)
    .map(run => {
      const place = isOpenRun(run) && guestOf(run, { guests })?.phase !== 'running' ? undefined : run.guest
      const note = open.get(run)?.note ?? run.note
      return { ...runStatus(run), note, ...(place && { guest: { on: place.on, vm: place.vm } }) }
    })
}

export const jobStatuses = (application: Application, snapshot: Snapshot, now: number): JobStatus[] =>
  servicesOf(application, presentRelease(application.app)).flatMap(job => {
    const {
      name: service,
      spec: { schedule }
    } = job
    if (schedule === undefined) return []
    const runs = snapshot.runsOf(application.row.name).filter(run => run.service === service && isJobRun(run))
    return {
      service,
      schedule: schedule.cron,
      timeZone: schedule.timeZone,
      next: isStopped(application.app, service) ? '' : timeText(activeSchedule(job) && nextTime(schedule, now)),
      last: runs[0]?.state ?? '',
      lastSuccess: timeText(runs.find(({ state }) => state === 'succeeded')?.endedAt)
    }
  })
