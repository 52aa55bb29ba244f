/** When scheduled jobs are due. Expressions and time zones mean the same as for `hivemind cron`. Pure. */
import { isDeepStrictEqual } from 'node:util'
import { type JobSchedule, SCHEDULED_JOBS_MAX } from '@hivemind/contracts'
import { parseSchedule, Schedule } from '@hivemind/role/cron'
import type { App } from '../../kinds.ts'
import { ownValue, type ServiceVersion } from '../../state/applications.ts'
import { jobOptionsProblem } from '../../stored.ts'
import type { View } from '../../view.ts'

/** The most due times that one pass counts. After a longer outage, the next passes count the rest. */
const TIMES_MAX = 1_000

/** A cache, because every pass asks for the next time of every job, and the answer changes only with a run. */
const cache = new WeakMap<JobSchedule, { readonly parsed: Schedule; readonly after: number; readonly next: number }>()

/** @returns Infinity if there is none */
export function nextTime(schedule: JobSchedule, after: number): number {
  const last = cache.get(schedule)
  if (last?.after === after) return last.next
  const parsed = last?.parsed ?? new Schedule(schedule.cron, schedule.timeZone)
  const next = parsed.nextRun(after) ?? Infinity
  cache.set(schedule, { parsed, after, next })
  return next
}

/** The times of a schedule that have come since `after`, in ascending order. */
export function dueTimes(schedule: JobSchedule, after: number, now: number): readonly number[] {
  const times: number[] = []
  for (let at = nextTime(schedule, after); at <= now && times.length < TIMES_MAX; at = nextTime(schedule, at))
    times.push(at)
  return times
}

/** A job without replicas is paused. The copy that a restore makes must not repeat the work of its original. */
export const activeSchedule = (service: ServiceVersion | undefined): JobSchedule | undefined =>
  service !== undefined && service.replicas > 0 && service.spec.copy === undefined ? service.spec.schedule : undefined

type Services = ReadonlyMap<string, ServiceVersion>

/** The field `scheduledSince` once a release has passed. A new or changed schedule owes no runs for the past. */
export function scheduledSinceAfter(
  { scheduledSince = {} }: App,
  before: Services,
  after: Services,
  now: number
): App['scheduledSince'] {
  const entries = [...after.values()].filter(activeSchedule).map(({ name, spec }) => {
    const isSame = isDeepStrictEqual(spec.schedule, activeSchedule(before.get(name)))
    return [name, (isSame ? ownValue(scheduledSince, name) : undefined) ?? now] as const
  })
  return entries.length === 0 ? undefined : Object.fromEntries(entries)
}

/** Why a release cannot have its schedules and timeouts. */
export function jobRefusals(services: ReadonlyArray<Pick<ServiceVersion, 'name' | 'spec'>>, view: View): string[] {
  const unsupported = jobOptionsProblem(
    services.map(({ spec }) => spec),
    view
  )
  if (unsupported !== null) return [unsupported]
  const scheduled = services.flatMap(({ name, spec: { schedule } }) => (schedule ? [{ name, ...schedule }] : []))
  if (scheduled.length > SCHEDULED_JOBS_MAX)
    return [`it has ${scheduled.length} scheduled jobs, but the limit is ${SCHEDULED_JOBS_MAX}`]
  return scheduled.flatMap(({ name, cron, timeZone }) => {
    try {
      parseSchedule(cron, timeZone)
      return []
    } catch (error) {
      return [`service ${name}: the schedule ${(error as Error).message}`]
    }
  })
}

/** When the clock is set back by less, times that come again are skipped, as cron(8) does. */
const REPEATED_MS = 3 * 3_600_000
/** Without a usable time, a schedule begins so long ago, because a pass never comes exactly when a run is due. */
const LOOK_BACK_MS = 60_000

/** @param times - of the schedule's start and its runs. Those that a wrong clock has left must not stop the job. */
export function coveredUntil(times: readonly number[], now: number): number {
  const usable = times.filter(at => at <= now + REPEATED_MS)
  return usable.length === 0 ? now - LOOK_BACK_MS : Math.max(...usable)
}
