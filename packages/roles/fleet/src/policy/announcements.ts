/**
 * Machines that are needed at a known time, once or by a cron schedule. They are created in advance, by the time that a
 * machine needs to start.
 *
 * Pure.
 */
import type { Announcement } from '@hivemind/contracts'
import { nextStart, PROVISION_MS } from '../pool.ts'

/** The machines that are needed now, and the name of the announcement. */
export type Announced = Readonly<Pick<Announcement, 'machines' | 'name'>>

/** How long the machines of a pool take from their order until they are ready: the slowest of the present ones. */
export function slowestStartMs(
  machines: ReadonlyArray<{ readonly state: string; readonly since: number; readonly ordered: number }>
): number {
  const times = machines
    .filter(({ state, ordered }) => state === 'ready' && ordered > 0)
    .map(({ since, ordered }) => since - ordered)
  return times.length === 0 ? PROVISION_MS : Math.min(PROVISION_MS, Math.max(...times))
}

/** The largest of the announcements whose machines are needed, or must be started now; null for none. */
export function announcedAt(announcements: readonly Announcement[], startMs: number, now: number): Announced | null {
  const due = announcements.filter(one => {
    try {
      const start = nextStart(one, now)
      return start !== null && start - startMs <= now
    } catch {
      return false
    } // It was written by hand: `poolProblem` names it.
  })
  return (
    due.toSorted((one, other) => other.machines - one.machines).map(({ machines, name }) => ({ machines, name }))[0] ??
    null
  )
}
