/**
 * Cron schedules: parse an expression with its time zone, and list the times at which it is due, as cronie does.
 *
 * croner finds the matching local times. When clocks change, it depends on the schedule what they mean: one whose hour
 * or minute begins with `*` follows the clock, so it has no run in a skipped hour, and twice as many in a repeated one.
 * Any other schedule names its times, and each of them runs once: right after the change if it was skipped, and the
 * first time if it is repeated.
 */
import { HivemindError, type WallMs, wallMs } from '@hivemind/base'
import { Cron } from 'croner'
import { errorOf } from '../errors.ts'
import { TimeZone } from './time-zone.ts'

/** Times that one call returns. Of a job that missed more runs, fewer are counted. */
const TIMES_MAX = 1_000
const DAY_MS = 86_400_000

interface Fields {
  readonly minute: string
  readonly hour: string
  readonly days: readonly string[]
}

/** The fields of an expression. A nickname such as `@daily`, or a date, has none. */
function fieldsOf(text: string): Fields | null {
  const fields = text.trim().split(/\s+/)
  if (fields.length < 5) return null
  const [minute = '', hour = '', dayOfMonth = '', , dayOfWeek = ''] = fields.length === 5 ? fields : fields.slice(1)
  return { minute, hour, days: [dayOfMonth, dayOfWeek] }
}

const isStar = (field: string): boolean => /^[*?]/.test(field)

/** Both the day of the month and the day of the week must match if one of them begins with `*`; otherwise either. */
const matchesBothDays = (text: string): boolean => fieldsOf(text)?.days.some(isStar) ?? false

/**
 * Whether a schedule has other days than in release 0.1.0, where both days had to match only if one was exactly `*`.
 */
export const hasChangedDays = (text: string): boolean =>
  matchesBothDays(text) && !(fieldsOf(text)?.days.some(field => /^[*?]$/.test(field)) ?? false)

export class Schedule {
  readonly #local: Cron
  readonly #zone: TimeZone
  readonly #followsClock: boolean

  /** @throws {Error} when the expression or the time zone is invalid */
  constructor(text: string, zone: string) {
    this.#local = new Cron(text, { timezone: 'UTC', paused: true, domAndDow: matchesBothDays(text) })
    this.#zone = new TimeZone(zone)
    const fields = fieldsOf(text)
    this.#followsClock = fields === null ? /^@hourly$/i.test(text.trim()) : isStar(fields.minute) || isStar(fields.hour)
  }

  /** The first time after another one; null when there is none. */
  nextRun(after: number): WallMs | null {
    const next = this.#followsClock ? this.#nextByClock(after) : this.#nextNamed(after)
    return next === null ? null : wallMs(next)
  }

  #nextLocal(after: number): number | null {
    return this.#local.nextRun(new Date(after))?.getTime() ?? null
  }

  #nextNamed(after: number): number | null {
    let local = this.#nextLocal(this.#zone.localOf(after))
    while (local !== null) {
      const { at } = this.#zone.instantOf(local)
      if (at > after) return at
      local = this.#nextLocal(local)
    }
    return null
  }

  #nextByClock(after: number): number | null {
    const start = this.#zone.localOf(after)
    const change = this.#zone.nextChange(after, after + DAY_MS)
    let local = this.#nextLocal(start)
    if (change !== null && (local === null || after + local - start >= change)) {
      // Only whole seconds can match, so this looks from the change itself.
      const changed = this.#zone.localOf(change)
      local = this.#nextLocal(changed - 1)
      if (local !== null && local - changed < DAY_MS) return change + local - changed
    }
    if (local !== null && local - start < DAY_MS) return after + local - start
    while (local !== null) {
      const { at, isSkipped } = this.#zone.instantOf(local)
      if (!isSkipped) return at
      local = this.#nextLocal(local)
    }
    return null
  }
}

/** @throws {HivemindError} HIVE_CRON_SCHEDULE when the expression or the time zone is invalid, or it is never due */
export function parseSchedule(text: string, zone: string): Schedule {
  let parsed: Schedule
  try {
    parsed = new Schedule(text, zone)
    if (parsed.nextRun(Date.now()) !== null) return parsed
  } catch (cause) {
    const reason = (cause as Error).message.slice(0, 200)
    throw new HivemindError(errorOf('HIVE_CRON_SCHEDULE', `"${text}" in ${zone} is invalid: ${reason}`))
  }
  throw new HivemindError(errorOf('HIVE_CRON_SCHEDULE', `"${text}" in ${zone} is never due`))
}

/** Times after `after` through `through`, ascending. */
export function timesBetween(
  schedule: Schedule,
  after: WallMs,
  through: number,
  timesMax = TIMES_MAX
): readonly WallMs[] {
  const times: WallMs[] = []
  for (let at = schedule.nextRun(after); at !== null && at <= through; at = schedule.nextRun(at)) {
    times.push(at)
    if (times.length === timesMax) break
  }
  return times
}
