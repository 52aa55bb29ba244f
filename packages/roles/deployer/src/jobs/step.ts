/**
 * One step for the runs of an application: record those that are due, carry out the open ones, and tidy up. Pure.
 *
 * Every time of a schedule gets a record, and the last record says how far the schedule is. A record has the next
 * number of its service in its name, so the log refuses a second one for the same time, and one that was decided
 * without knowing that a person has just started the job.
 */
import { isOpenRun, type JobSchedule } from '@hivemind/contracts'
import type { Problem } from '@hivemind/role'
import { ownValue } from '../applications.ts'
import { RUN, type Run, runName } from '../kinds.ts'
import { retire } from '../rollout/services/replicas.ts'
import type { Situation } from '../rollout/situation.ts'
import { LIMITS_MS } from '../rollout/timers.ts'
import { expiredRuns, isOfJob, isScheduled, jobProblems, nextRunNumber } from './history.ts'
import { guestOf, type Scene, stepRun } from './run.ts'
import { activeSchedule, dueTimes, nextTime } from './schedules.ts'

export interface RunsStep {
  /** What each open run waits for. */
  readonly notes: ReadonlyMap<Run, string>
  readonly problems: readonly Problem[]
  /** Whether the application has neither a run nor the guest of one. */
  readonly isEmpty: boolean
}

/** @param guests - all replicas of the application */
export function stepRuns (at: Situation, guests: Scene['guests'], now: number): RunsStep {
  const serving = at.isTrial ? at.fallback : at.target
  const scene = { at, now, serving, guests, release: at.application?.app.serving ?? 0 }
  const all = at.cluster.runsOf(at.name)
  const open = all.filter(isOpenRun)
  const notes = new Map(open.map(run => [run, stepRun(run, scene)]))
  const left = guests.filter(guest => guest.isRun && !open.some(run => guestOf(run, scene) === guest))
  for (const guest of left) retire(guest, 'nothing', at)
  const byService = Map.groupBy(all, ({ service }) => service)
  for (const [service, runs] of byService) {
    for (const { row } of serving.has(service) ? expiredRuns(runs) : runs.filter(run => !isOpenRun(run)))
      at.write({ type: 'remove', row }, 'it leaves the history')
  }
  const problems = [...serving.values()].flatMap(service => {
    const [schedule, runs = []] = [activeSchedule(service), byService.get(service.name)]
    if (schedule === undefined) return []
    recordDue(service.name, schedule, runs, scene)
    return jobProblems(at.name, service.name, runs)
  })
  return { notes, problems, isEmpty: all.length + left.length === 0 }
}

/** Of several times that have come, only the last one runs: a job that makes up for an outage need do so only once. */
function recordDue (service: string, schedule: JobSchedule, runs: readonly Run[], { at, now, release }: Scene): void {
  const since = ownValue(at.application?.app.scheduledSince ?? {}, service) ?? now
  const after = Math.max(since, runs.find(isScheduled)?.at ?? 0)
  if (!at.timers.hasCome(nextTime(schedule, after), now)) return
  const times = dueTimes(schedule, after, now)
  const [first = now, lastMissed] = [times[0], times.at(-2)]
  const add = (fields: Pick<Run, 'at' | 'state' | 'note' | 'endedAt'>): void => {
    const definition: Run = { app: at.name, service, number: nextRunNumber(runs), release, ...fields }
    const why = fields.note || `its schedule is "${schedule.cron}"`
    at.write({ type: 'create', kind: RUN.name, name: runName(definition), fields: { definition } }, why, null)
  }
  const previous = runs.find(run => isOfJob(run) && isOpenRun(run))
  if (lastMissed !== undefined) {
    const more = times.length > 2 ? `, ${times.length - 1} times since ${new Date(first).toISOString()}` : ''
    add({ at: lastMissed, state: 'missed', endedAt: now, note: `the cluster had no quorum or no deployer${more}` })
  } else if (previous === undefined) add({ at: first, state: 'waiting', note: '' })
  else if (at.timers.hasLasted(`overlap ${at.name} ${service} ${first}`, LIMITS_MS.overlap))
    add({ at: first, state: 'missed', endedAt: now, note: `run ${previous.number} was still ${previous.state}` })
}
