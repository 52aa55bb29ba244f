/** Reads and writes a moment as people do: `2 hours ago`, or a date of ISO 8601, by default in UTC. Pure. */
import { parseDuration } from '@hivemind/base'

const DAY_MS = 86_400_000
const UNITS_MS = new Map(
  Object.entries({ second: 1_000, minute: 60_000, hour: 3_600_000, day: DAY_MS, week: 7 * DAY_MS })
)
const DATE_TIME = /^(\d{4}-\d\d-\d\d)(?:[T ](\d\d:\d\d)(:\d\d(\.\d{3})?)? ?(Z|UTC|[+-]\d\d:\d\d)?)?$/

function ageMs(text: string): number {
  const [, count, word = ''] = /^(\d{1,6}) ([a-z]+?)s?$/.exec(text) ?? []
  const unitMs = UNITS_MS.get(word)
  try {
    return unitMs === undefined ? parseDuration(text) : Number(count) * unitMs
  } catch {
    return Number.NaN
  }
}

/**
 * A time means the end of the day or second that it names, so that one copied from a list finds its backup. `14:00` is
 * the first second of that minute: a backup from later in it may already have the accident that is to be undone.
 *
 * @returns milliseconds since 1970; NaN if it is no time
 */
export function parseMoment(text: string, now: number): number {
  if (text.endsWith(' ago')) return now - ageMs(text.slice(0, -' ago'.length))
  const [, date = '', minute, second = ':00', fraction, zone = 'Z'] = DATE_TIME.exec(text) ?? []
  // `Date.parse` takes February 31 for a day in March.
  if (new Date(`${date}T00:00Z`).toJSON()?.slice(0, 10) !== date) return Number.NaN
  const time = minute === undefined ? '23:59:59' : minute + second
  return Date.parse(`${date}T${time}${fraction === undefined ? '.999' : ''}${zone.replace('UTC', 'Z')}`)
}

/** In UTC, rounded down to a second. @param at - in milliseconds since 1970 */
export const formatMoment = (at: number): string => new Date(at).toISOString().replace(/\.\d+/, '')
