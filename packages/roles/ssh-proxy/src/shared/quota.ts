/** Quotas: how many bytes a user may transfer in a day, week or month. All periods begin at midnight UTC. Pure. */
import { parseSize } from '@hivemind/role'
import { formatExactSize } from '@hivemind/system'

type CalendarPeriod = 'day' | 'week' | 'month'
/** `month from 15` begins on the 15th of each month. */
export type Period = CalendarPeriod | `month from ${number}`
export interface Quota {
  readonly bytes: number
  readonly period: Period
}

const PERIODS: Readonly<Record<CalendarPeriod, RegExp>> = {
  day: /^(?:d|days?|daily)$/i,
  week: /^(?:w|weeks?|weekly)$/i,
  month: /^(?:mo|months?|monthly)$/i
}
const QUOTA = /^(.*?\d\s*[a-z]*)\s*(?:\/|,|\bper\b|\ba\b|\s)\s*([a-z]+)$/i
const FIRST_DAY = /\sfrom (?:the )?(\d+)(?:st|nd|rd|th)?$/i
const NONE = /^(?:|-|none|no|unlimited)$/i
const DAY_MS = 86_400_000

/**
 * Parse `50GB/month`, `50GB/month from 15`, `2 GB per day` or `none`.
 *
 * @returns null for no limit
 * @throws {SyntaxError} whose message completes "expected"
 */
export function parseQuota(text: string): Quota | null {
  const given = text.trim()
  if (NONE.test(given)) return null
  const [, size = '', word = ''] = QUOTA.exec(given.replace(FIRST_DAY, '').trimEnd()) ?? []
  const [period] = Object.entries(PERIODS).find(([, form]) => form.test(word)) ?? []
  if (period === undefined)
    throw new SyntaxError(`a size for a day, week or month, such as 50GB/month; found "${given.slice(0, 80)}"`)
  const bytes = parseSize(size)
  if (bytes === 0) throw new SyntaxError('a size above 0, or "none" for no limit; to block access, disable the user')
  const day = firstDayOf(given)
  if (FIRST_DAY.test(given) && (period !== 'month' || day < 1 || day > 31))
    throw new SyntaxError(
      `a monthly quota with a start day up to 31, such as "50GB/month from 15"; found "${given.slice(0, 80)}"`
    )
  return { bytes, period: day === 1 ? (period as CalendarPeriod) : `month from ${day}` }
}

const firstDayOf = (text: string): number => Number(FIRST_DAY.exec(text)?.[1] ?? 1)

export const namesFirstDay = (quota: string): boolean => FIRST_DAY.test(quota.trim())

/** As it is stored: `50GB/month`; empty for no limit. */
export function quotaText(quota: Quota | null): string {
  if (quota === null) return ''
  return `${formatExactSize(quota.bytes)}/${quota.period}`
}

/** Spaces alone are probably an unfilled field of a form. Where they are stored already, they mean no limit. */
export const isBlank = (quota: string): boolean => quota !== '' && quota.trim() === ''
export const NOT_BLANK = 'a value such as 50GB/month, or "none" for no limit; found only spaces'

/** What to store for a quota that somebody has typed. @throws {SyntaxError} whose message completes "expected" */
export function typedQuota(text: string): string {
  if (isBlank(text)) throw new SyntaxError(NOT_BLANK)
  return quotaText(parseQuota(text))
}

/** The period that contains a time: its first day, and the first one after it. In milliseconds. */
export function periodAt(period: Period, now: number): { readonly start: number; readonly end: number } {
  const date = new Date(now)
  const year = date.getUTCFullYear()
  const month = date.getUTCMonth()
  const day = date.getUTCDate()
  if (period.startsWith('month')) {
    // In a month that is too short, it begins on the last day.
    const startIn = (month: number): number =>
      Math.min(Date.UTC(year, month, firstDayOf(period)), Date.UTC(year, month + 1, 0))
    const first = now < startIn(month) ? month - 1 : month
    return { start: startIn(first), end: startIn(first + 1) }
  }
  // Weeks begin on Monday (ISO 8601).
  const start = Date.UTC(year, month, day - (period === 'week' ? (date.getUTCDay() + 6) % 7 : 0))
  return { start, end: start + (period === 'week' ? 7 : 1) * DAY_MS }
}

/** By name, the periods of the users whose month begins on a day of their own. */
export type OwnPeriods = ReadonlyMap<string, Period>

/** Bytes by day, such as `2030-01-31`. */
export type DailyBytes = Readonly<Record<string, number>>

/** The bytes of the days in the present period. */
export function bytesIn(period: Period, days: DailyBytes, now: number): number {
  const { start, end } = periodAt(period, now)
  const first = dayText(start)
  const next = dayText(end)
  let bytes = 0
  for (const [day, moved] of Object.entries(days)) if (day >= first && day < next) bytes += moved
  return bytes
}

const dayText = (ms: number): string => new Date(ms).toISOString().slice(0, 10)
