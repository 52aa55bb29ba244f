/**
 * The scheduler of cron jobs: the leader's agent proposes a tick for each job that is due.
 *
 * The log accepts each tick once, so two agents that both believe they lead do no harm.
 *
 * A clock that is off by less than ten seconds shifts runs by that much; larger steps are ignored for up to ten minutes
 * (kernel/steady-clock.ts). If a clock that was wrong for longer has postponed a job by over an hour, the leader
 * recreates the job, without its history.
 */
import { HivemindError, type WallMs } from '@hivemind/base'
import { type Control, type CronBodies, type CronJob, nextCronTick, runsIn, tickFollowsRole } from '@hivemind/control'
import type { Answer, Request } from '@hivemind/kernel'
import { hasChangedDays, parseSchedule, type Schedule, timesBetween } from '@hivemind/role/cron'
import { draftOf } from '../calls/drafts.ts'
import type { Logger } from '../os/logging.ts'
import { CHANGED_DAYS_WARNING } from '../stored.ts'

interface SchedulerOptions {
  readonly control: () => Pick<Control, 'jobs' | 'tasks' | 'roles' | 'members'>
  readonly leads: () => boolean
  readonly now: () => WallMs
  readonly request: (request: Request, deadlineMs: number) => Promise<Answer>
  readonly log: Pick<Logger, 'warn'>
}

const PROPOSAL_MS = 10_000
const ACTOR = 'leader'

/**
 * Whether a scheduled run is still open although it has left the job's history. The state machine looks only there,
 * and cannot change, because every release must get the same state from a log.
 */
const waitsForOldRun = (control: Pick<Control, 'tasks'>, job: CronJob): boolean =>
  !job.overlaps &&
  runsIn(control)(job).some(
    ({ id, state, actor }) => state === 'open' && actor === ACTOR && !job.history.some(({ task }) => task === id)
  )

export class Scheduler {
  readonly #options: SchedulerOptions
  /** Parsed schedules; null for one that is invalid here. */
  readonly #schedules = new Map<string, Schedule | null>()
  /** The first scheduled time after the last tick of each job, so that most calls only compare numbers. */
  readonly #next = new Map<string, { readonly job: string; readonly after: WallMs; readonly at: number }>()
  /** Jobs whose tick was proposed and not answered. */
  readonly #proposing = new Set<string>()

  constructor(options: SchedulerOptions) {
    this.#options = options
  }

  proposeDue(): void {
    const { control, leads, now } = this.#options
    if (!leads()) return
    for (const job of control().jobs.values()) {
      if (job.paused || this.#proposing.has(job.id)) continue
      const tick = this.#due(job, now())
      if (tick === null) continue
      const run = tick.run && !waitsForOldRun(control(), job)
      void this.#propose({ ...tick, run, ...(tickFollowsRole(control(), job) && { any: true }) })
    }
  }

  #due(job: CronJob, now: WallMs): CronBodies['cron-ticked'] | null {
    const schedule = this.#schedule(job)
    if (schedule === null || now < this.#nextTime(job, schedule)) return null
    const times = timesBetween(schedule, job.tickedAt, now)
    const tick = nextCronTick(job, times, now)
    if (tick === null || !tick.run || tick.scheduled !== times.at(-1)) return tick
    // The times of a long outage come in several lists, and only the last list gets the task that makes up for them.
    const hasMore = (schedule.nextRun(tick.scheduled) ?? Number.POSITIVE_INFINITY) <= now
    return hasMore ? { ...tick, missed: tick.missed + 1, run: false } : tick
  }

  #nextTime({ id, schedule: text, zone, tickedAt: after }: CronJob, schedule: Schedule): number {
    const job = `${zone} ${text}`
    const known = this.#next.get(id)
    if (known?.job === job && known.after === after) return known.at
    const at = schedule.nextRun(after) ?? Number.POSITIVE_INFINITY
    this.#next.set(id, { job, after, at })
    return at
  }

  #schedule({ id, schedule, zone }: CronJob): Schedule | null {
    const key = `${zone} ${schedule}`
    const known = this.#schedules.get(key)
    if (known !== undefined) return known
    try {
      const parsed = parseSchedule(schedule, zone)
      this.#schedules.set(key, parsed)
      if (hasChangedDays(schedule)) this.#options.log.warn({ job: id, schedule }, CHANGED_DAYS_WARNING)
      return parsed
    } catch (error) {
      if (!(error instanceof HivemindError)) throw error
      this.#schedules.set(key, null)
      this.#options.log.warn({ job: id, code: error.code }, error.message)
      return null
    }
  }

  async #propose(body: CronBodies['cron-ticked']): Promise<void> {
    this.#proposing.add(body.id)
    const draft = draftOf('cron-ticked', body, { actor: ACTOR, reason: '' })
    await this.#options.request({ type: 'propose', drafts: [draft] }, PROPOSAL_MS)
    this.#proposing.delete(body.id) // The answer does not matter: the next call looks at the applied state.
  }
}
