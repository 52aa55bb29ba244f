/**
 * Cron jobs that were postponed by a wrong clock. A job runs after its last tick only, so a leader whose clock was a
 * year ahead, or an operator who added a job there, would stop it for a year.
 *
 * Pure. Part of the reconcile loop. No entry moves a last tick back, so the leader replaces the job. It has led for ten
 * minutes then: a clock that was wrong when it started is usually corrected by that time.
 *
 * Entries may be lost with their leader, and a job cannot be added while its role is disabled. So the log always has
 * the job: the leader adds a copy, replaces the job once the copy is applied, and removes the copy once the job is
 * back. Each pass continues from what is applied, also under another leader.
 */
import { LIMITS, ticks } from '@hivemind/base'
import type { CronJob } from '@hivemind/control'
import { type Effects, note } from '../effect.ts'
import { proposeBatch } from '../proposals/proposals.ts'
import type { Kernel } from '../state.ts'

/** A job waits for so long, which needs no repair. */
const AHEAD_MS = 3_600_000
const OBSERVE_FIRST_TICKS = 30_000
const REPROPOSE_TICKS = 50

/** Who adds a copy. It names the job, whose name may be too long for the name of the copy. */
const COPY_ACTOR = 'leader, to restore '
const copyName = ({ addedIndex }: CronJob): string => `restore-${addedIndex}`
/** The name of the job that a copy stands for; null for any other job. */
const originalOf = ({ id, actor }: CronJob): string | null =>
  id.startsWith('restore-') && actor.startsWith(COPY_ACTOR) ? actor.slice(COPY_ACTOR.length) : null

export function restorePostponedJobs(kernel: Kernel, effects: Effects): void {
  const {
    control: { cluster, jobs },
    observing: { followedAt },
    now,
    tick
  } = kernel
  if (jobs.size === 0 || tick - followedAt < OBSERVE_FIRST_TICKS) return
  if (now < (cluster?.createdAt ?? now)) return // Then it is this clock that is wrong.
  const copied = new Set<string>()
  for (const copy of jobs.values()) {
    const name = originalOf(copy)
    if (name === null) continue
    copied.add(name)
    replaceJob(kernel, name, copy, effects)
  }
  for (const job of jobs.values()) {
    if (!isPostponed(kernel, job) || copied.has(job.id) || originalOf(job) !== null) continue
    if (jobs.size >= LIMITS.jobsMax || !isTime(kernel, `copy ${job.id}`)) continue
    effects.push(
      note('warn', 'a job was postponed by a wrong clock, and is added again', {
        job: job.id,
        until: job.tickedAt
      })
    )
    proposeBatch(kernel, [{ ...added(job, copyName(job)), actor: `${COPY_ACTOR}${job.id}` }], effects)
  }
}

const isPostponed = ({ now }: Kernel, { paused, tickedAt }: CronJob): boolean => !paused && tickedAt - now > AHEAD_MS

/** The next step for a job whose copy is applied: remove it, add it again, or remove the copy. */
function replaceJob(kernel: Kernel, name: string, copy: CronJob, effects: Effects): void {
  const job = kernel.control.jobs.get(name)
  const isRestored = job !== undefined && !isPostponed(kernel, job)
  const fact = job === undefined ? added(copy, name) : removed(isRestored ? copy.id : name)
  if (isTime(kernel, `${fact.type} ${fact.body.id}`)) proposeBatch(kernel, [fact], effects)
}

const removed = (id: string) => ({ type: 'cron-removed', body: { id } })

const added = ({ schedule, zone, task, catchUp, overlaps, jitterMs }: CronJob, id: string) => ({
  type: 'cron-added',
  body: { id, schedule, zone, task, catchUp, overlaps, jitterMs }
})

/** Whether a step may be proposed: it was not proposed in the last second. */
function isTime({ observing: { proposedAt }, tick }: Kernel, step: string): boolean {
  const key = `postponed ${step}`
  if (proposedAt.has(key)) return false
  proposedAt.set(key, ticks(tick + REPROPOSE_TICKS))
  return true
}
