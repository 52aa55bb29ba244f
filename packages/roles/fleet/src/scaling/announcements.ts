/**
 * Machines that are needed at a known time, once or by a cron schedule. They are created in advance, by the time that a
 * machine needs to start.
 *
 * Pure.
 */
import type { Announcement } from '@hivemind/contracts'
import { parseSchedule } from '@hivemind/role/cron'
import { PROVISION_MS } from '../machines/machine-lifecycle.ts'

const MINUTE_MS = 60_000

/** The machines that are needed now, and the name of the announcement. */
export type Announced = Readonly<Pick<Announcement, 'machines' | 'name'>>

/** ISO 8601 with a time zone, so that all nodes read the same. */
const TIME = /^\d{4}-\d\d-\d\dT\d\d:\d\d(:\d\d)?(Z|[+-]\d\d:\d\d)$/

/** The first start that has not ended, in milliseconds since 1970; null when there is none. @throws for invalid text */
export function nextStart ({ at, zone, minutes }: Announcement, now: number): number | null {
  const before = now - minutes * MINUTE_MS
  if (!/^\d{4}-/.test(at)) return parseSchedule(at, zone).nextRun(before)
  const start = TIME.test(at) ? Date.parse(at) : Number.NaN
  if (Number.isNaN(start)) throw new Error(`"${at}" is no time; expected one such as 2027-01-05T08:00Z, or a schedule`)
  return start > before ? start : null
}

/** How long the machines of a pool take from their order until they are ready: the slowest of the present ones. */
export function startMsOf (
  machines: ReadonlyArray<{ readonly state: string, readonly since: number, readonly ordered: number }>
): number {
  const times = machines
    .filter(({ state, ordered }) => state === 'ready' && ordered > 0)
    .map(({ since, ordered }) => since - ordered)
  return times.length === 0 ? PROVISION_MS : Math.min(PROVISION_MS, Math.max(...times))
}

/** The largest of the announcements whose machines are needed, or must be started now; null for none. */
export function announcedAt (announcements: readonly Announcement[], startMs: number, now: number): Announced | null {
  const due = announcements.filter(one => {
    try {
      const start = nextStart(one, now)
      return start !== null && start - startMs <= now
    } catch { return false } // It was written by hand: `poolProblem` names it.
  })
  return due.toSorted((one, other) => other.machines - one.machines)
    .map(({ machines, name }) => ({ machines, name }))[0] ?? null
}
