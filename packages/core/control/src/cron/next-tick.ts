/**
 * The next tick of a cron job, out of the scheduled times that have come.
 *
 * Pure. A tick counts as missed after a grace period: the cluster had no leader then, or no agent was running.
 */
import { fingerprint, type WallMs } from '@hivemind/base'
import type { CronBodies } from '../entries/cron.ts'
import type { CronJob } from '../state.ts'

/** Longer than a leader election, so that a change of the leader misses no tick. */
export const GRACE_MS = 60_000

/** The random delay of a tick. It depends on job and time only, so every leader has the same. */
export const jitterOf = ({ id, jitterMs }: Pick<CronJob, 'id' | 'jitterMs'>, scheduled: WallMs): number =>
  jitterMs === 0 ? 0 : fingerprint([id, scheduled]).low % (jitterMs + 1)

/**
 * The next tick to propose.
 *
 * A tick whose random delay is not over holds up later ones: ticks are applied in order, so an overtaken one is lost.
 *
 * @param scheduled - times after the last tick and up to now, ascending
 * @returns null when no tick is due
 */
export function nextCronTick(
  job: CronJob,
  scheduled: readonly WallMs[],
  now: WallMs
): CronBodies['cron-ticked'] | null {
  const waits = scheduled.findIndex(time => time + job.jitterMs > now && time + jitterOf(job, time) > now)
  const times = waits < 0 ? scheduled : scheduled.slice(0, waits)
  const tick = (scheduled: WallMs, missed: number, run: boolean): CronBodies['cron-ticked'] => ({
    id: job.id,
    scheduled,
    after: job.tickedAt,
    missed,
    run
  })
  const late = times.filter(time => now - time > GRACE_MS + job.jitterMs)
  const [first] = times
  const last = late.at(-1)
  if (first === undefined) return null
  if (last === undefined || job.catchUp === 'all') return tick(first, 0, true)
  const isMadeUp = job.catchUp === 'last' && late.length === times.length
  return tick(last, late.length - (isMadeUp ? 1 : 0), isMadeUp)
}
