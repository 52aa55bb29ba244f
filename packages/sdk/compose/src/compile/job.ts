/** The keys `schedule`, `time_zone` and `timeout` under `x-hivemind` of a service. */
import { jobSchedule, jobTimeoutSeconds, type ServiceDraft } from '@hivemind/contracts'
import * as z from 'zod'
import type { Value } from './value.ts'

function isTimeZone (timeZone: string): boolean {
  try { return new Intl.DateTimeFormat('en-US', { timeZone }).resolvedOptions().timeZone !== '' } catch { return false }
}

/** Only for input: a revision must stay readable on a node that knows fewer zones. */
const knownTimeZone = z.string().max(64).refine(isTimeZone, 'expected a time zone such as Europe/Amsterdam')

/** @param isJob - whether its other keys make the service a job. A schedule does that too */
export function compileJob (service: Value, isJob: boolean): Pick<ServiceDraft, 'job' | 'schedule' | 'timeoutSeconds'> {
  const keys = service.get('x-hivemind')
  const [times, zone, timeout] = [keys.get('schedule'), keys.get('time_zone'), keys.get('timeout')]
  const job = isJob || times.isGiven
  if (times.isGiven && keys.get('job').flag() === false) keys.get('job').reject('a service with a schedule is a job')
  if (zone.isGiven && !times.isGiven) zone.reject('expected it beside "schedule"')
  if (timeout.isGiven && !job) timeout.reject('only a job has a time limit; for a route, use "response_timeout"')
  const cron = times.checked(jobSchedule.shape.cron.optional(), times.text()?.trim().replace(/\s+/g, ' '))
  const timeZone = zone.checked(knownTimeZone.optional(), zone.text()) ?? 'UTC'
  const seconds = timeout.seconds()
  const timeoutSeconds = timeout.checked(jobTimeoutSeconds.optional(), seconds && Math.ceil(seconds))
  return { job, ...cron && { schedule: { cron, timeZone } }, ...timeoutSeconds && { timeoutSeconds } }
}
