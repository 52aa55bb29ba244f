/**
 * Plans all runs of an application: it advances the open ones, removes old ones, and records those that are due. Pure.
 *
 * Every time of a schedule gets a record, and the last record says how far the schedule is. The name of a record has
 * the next number of its service. So the log refuses a second record for the same time, and also one that was planned
 * without knowing that a person has just started the job.
 */

import { isOpenRun, type JobSchedule } from '@hivemind/contracts'
import type { Problem } from '@hivemind/role'
import { RUN, type Run, runName } from '../../kinds.ts'
import { ownValue } from '../../state/applications.ts'
import type { Replica } from '../../state/snapshot.ts'
import { incompleteCopies, presentRelease } from '../../state/stops.ts'
import { LIMITS_MS } from '../model/clock.ts'
import { create, type Operation, operationsOf, type Planned, remove } from '../model/operations.ts'
import type { RolloutState } from '../model/rollout-state.ts'
import { retire } from '../services/lifecycle.ts'
import { expiredRuns, isJobRun, isScheduled, jobProblems, nextRunNumber } from './history.ts'
import { guestOf, planRun, type RunInputs, type RunPlan } from './run.ts'
import { activeSchedule, coveredUntil, dueTimes, nextTime } from './schedules.ts'

export interface RunsPlan extends Planned {
  /** The plan of each open run. */
  readonly open: ReadonlyMap<Run, RunPlan>
  readonly problems: readonly Problem[]
  /** Whether the application has neither a run nor the guest of one. */
  readonly isEmpty: boolean
}

/** @param guests - all replicas of the application */
export function planRuns(guests: readonly Replica[], rollout: RolloutState): RunsPlan {
  const serving = rollout.isTrial ? rollout.fallback : rollout.target
  const { application } = rollout
  const inputs = { rollout, serving, guests, release: application ? presentRelease(application.app) : 0 }
  const all = rollout.snapshot.runsOf(rollout.name)
  const open = new Map(all.filter(isOpenRun).map(run => [run, planRun(run, inputs)]))
  const needed = new Set([...open.keys()].map(run => guestOf(run, inputs)))
  const leftovers = guests.filter(guest => guest.isRun && !needed.has(guest))
  const byService = Map.groupBy(all, ({ service }) => service)
  const incomplete = new Set(rollout.isRemoving ? [] : incompleteCopies(all))
  const expired = [...byService]
    .flatMap(([service, runs]) => (serving.has(service) ? expiredRuns(runs) : runs.filter(run => !isOpenRun(run))))
    .filter(run => !incomplete.has(run))
  const jobs = [...serving.values()].flatMap(version => {
    const schedule = activeSchedule(version)
    return schedule === undefined ? [] : { service: version.name, schedule, runs: byService.get(version.name) ?? [] }
  })
  return {
    open,
    isEmpty: all.length + leftovers.length === 0,
    problems: jobs.flatMap(({ service, runs }) => jobProblems(rollout.name, service, runs)),
    operations: [
      ...operationsOf([...open.values()]),
      ...leftovers.flatMap(guest => retire(guest, 'removed', rollout)),
      ...expired.map(({ row }) => remove(row, 'it leaves the history')),
      ...jobs.flatMap(job => recordDueRun(job, inputs) ?? [])
    ]
  }
}

interface ScheduledJob {
  readonly service: string
  readonly schedule: JobSchedule
  readonly runs: readonly Run[]
}

/**
 * A job needs to make up for an outage only once. So if several times are due, one record marks all but the last as
 * missed, and the next pass records the last one.
 */
function recordDueRun({ service, schedule, runs }: ScheduledJob, { rollout, release }: RunInputs): Operation | null {
  const { name: app, application, clock } = rollout
  const { now } = clock
  const since = ownValue(application?.app.scheduledSince ?? {}, service) ?? now
  const after = coveredUntil([since, ...runs.filter(isScheduled).map(({ at }) => at)], now)
  if (!clock.hasReached(nextTime(schedule, after))) return null
  const times = dueTimes(schedule, after, now)
  const [first = now, lastMissed] = [times[0], times.at(-2)]
  const record = (fields: Pick<Run, 'at' | 'state' | 'note' | 'endedAt'>): Operation => {
    const run: Run = { app, service, number: nextRunNumber(runs), release, ...fields }
    return create(RUN.name, runName(run), { definition: run }, run.note || `its schedule is "${schedule.cron}"`, null)
  }
  if (lastMissed !== undefined) {
    const more = times.length > 2 ? `, ${times.length - 1} times since ${new Date(first).toISOString()}` : ''
    const note = `the cluster had no quorum or no deployer${more}`
    return record({ at: lastMissed, state: 'missed', endedAt: now, note })
  }
  const previous = runs.find(run => isJobRun(run) && isOpenRun(run))
  if (previous === undefined) return record({ at: first, state: 'waiting', note: '' })
  if (!clock.hasLasted(`overlap ${app} ${service} ${first}`, LIMITS_MS.overlap)) return null
  const note = `run ${previous.number} was still ${previous.state}`
  return record({ at: first, state: 'missed', endedAt: now, note })
}
