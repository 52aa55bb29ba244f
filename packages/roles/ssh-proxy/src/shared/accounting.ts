/**
 * Accounting: bytes and sessions of each user on this node.
 *
 * Pure. Every measurement is the total of a connection so far, and the ledger knows how much of it is counted. So a
 * measurement may be repeated, or be the first one after a restart, and nothing is lost or counted twice.
 */
import { type DailyBytes, type OwnPeriods, type Period, periodAt } from './quota.ts'

/**
 * Topic on which each node publishes its usage: a fact for each user, by name, and one with the bytes of all. So a node
 * without users has published something too, and does not count as unknown.
 */
export const USAGE = 'ssh-usage'
const TOTAL = 'node/bytes'

/** The name of the fact about a user. It gets a prefix where needed, because a fact cannot begin with an underscore. */
export const usageFact = (user: string): string => user.startsWith('_') ? `user/${user}` : user

/** The traffic of a user through one node, in both directions, as measured on the client's connections. */
export interface UserUsage {
  /**
   * Bytes by UTC day (YYYY-MM-DD) for the last 35 days, without days that had no traffic. A node with thousands of
   * users publishes sums instead (`publishedUsage`).
   */
  readonly days: DailyBytes
  /** The totals of sessions and bytes since the node began to count. */
  readonly sessions: number
  readonly bytes: number
}

export interface Ledger {
  readonly users: Readonly<Record<string, UserUsage>>
  /** Bytes that are counted already, by connection. */
  readonly counted: Readonly<Record<string, number>>
}

/** A connection of a user, and how much it has carried since it began. */
export interface Measurement { readonly id: string, readonly user: string, readonly bytes: number }

const DAYS_KEPT = 35
const DAY_MS = 86_400_000
/** A topic has at most 1 MiB. */
export const PUBLISHED_KIB = 1_024
const PUBLISHED_BYTES_MAX = PUBLISHED_KIB * 1_000

export const EMPTY_LEDGER: Ledger = { users: {}, counted: {} }
const NOTHING: UserUsage = { days: {}, sessions: 0, bytes: 0 }

export const dayOf = (ms: number): string => new Date(ms).toISOString().slice(0, 10)

/** Such as `2030-01`. */
export const monthOf = (ms: number): string => dayOf(ms).slice(0, 7)
export const previousMonth = (now: number): string => monthOf(periodAt('month', now).start - 1)

export const bytesInMonth = (month: string, days: DailyBytes): number =>
  Object.entries(days).reduce((sum, [day, bytes]) => day.startsWith(month) ? sum + bytes : sum, 0)

/**
 * Add what connections have carried since they were counted last.
 *
 * @param measurements - one for each connection that may be measured again; others are forgotten
 */
export function countUsage (ledger: Ledger, measurements: readonly Measurement[], now: number): Ledger {
  const [today, oldest] = [dayOf(now), dayOf(now - (DAYS_KEPT - 1) * DAY_MS)]
  const users = new Map(Object.entries(ledger.users))
  const before = new Map(Object.entries(ledger.counted))
  const counted = measurements.map(({ id, user, bytes }): [string, number] => {
    const earlier = before.get(id)
    const added = Math.max(0, bytes - (earlier ?? 0))
    const usage = users.get(user) ?? NOTHING
    if (earlier === undefined || added > 0) users.set(user, {
      days: added === 0 ? usage.days : { ...usage.days, [today]: (usage.days[today] ?? 0) + added },
      sessions: usage.sessions + (earlier === undefined ? 1 : 0),
      bytes: usage.bytes + added
    })
    return [id, Math.max(bytes, earlier ?? 0)]
  })
  return {
    users: Object.fromEntries([...users].map(([user, usage]) => [user, withoutDaysBefore(usage, oldest)])),
    counted: Object.fromEntries(counted)
  }
}

function withoutDaysBefore (usage: UserUsage, oldest: string): UserUsage {
  const days = Object.entries(usage.days).filter(([day]) => day >= oldest)
  return days.length === Object.keys(usage.days).length ? usage : { ...usage, days: Object.fromEntries(days) }
}

/** The facts of a node. */
export const usageFacts = (
  { users }: Ledger, now: number, periods?: OwnPeriods
): Readonly<Record<string, UserUsage | number>> =>
  Object.fromEntries<UserUsage | number>([
    [TOTAL, totalOf(users)],
    ...Object.entries(publishedUsage(users, now, PUBLISHED_BYTES_MAX, periods))
      .map(([user, usage]): [string, UserUsage] => [usageFact(user), usage])
  ])

export const totalOf = (users: Ledger['users']): number =>
  Object.values(users).reduce((sum, { bytes }) => sum + bytes, 0)

/** The usage to publish: the most that fits into the topic of single days, `sumsToKeep` and `sumsByPeriod`. */
export function publishedUsage (
  users: Ledger['users'], now: number, bytesMax: number = PUBLISHED_BYTES_MAX, periods?: OwnPeriods
): Ledger['users'] {
  const fits = (form: Ledger['users']): boolean => Buffer.byteLength(JSON.stringify(form)) <= bytesMax
  const summed = (sum: typeof sumsByPeriod): Ledger['users'] => Object.fromEntries(Object.entries(users)
    .map(([user, usage]) => [user, { ...usage, days: sum(usage.days, now, periods?.get(user)) }]))
  if (fits(users)) return users
  const kept = summed(sumsToKeep)
  return fits(kept) ? kept : summed(sumsByPeriod)
}

/**
 * Compress daily usage without changing the total of any current period. Each day is added to the latest of
 * `periodStarts` that is not after it. Days before all of them are dropped.
 */
export const sumsByPeriod = (days: DailyBytes, now: number, own?: Period): DailyBytes =>
  sumsFrom(periodStarts(now, own), days)

/** As `sumsByPeriod`, but the total of the previous month stays too. */
export const sumsToKeep = (days: DailyBytes, now: number, own?: Period): DailyBytes =>
  sumsFrom([`${previousMonth(now)}-01`, ...periodStarts(now, own)], days)

function sumsFrom (starts: readonly string[], days: DailyBytes): DailyBytes {
  const sums = new Map<string, number>()
  for (const [day, bytes] of Object.entries(days)) {
    const start = starts.findLast(start => start <= day)
    if (start !== undefined) sums.set(start, (sums.get(start) ?? 0) + bytes)
  }
  return Object.fromEntries(sums)
}

/** First days of the present month, week (from Monday), day and period of the user, in order. */
export function periodStarts (now: number, own?: Period): readonly string[] {
  const today = dayOf(now)
  const sinceMonday = (new Date(now).getUTCDay() + 6) % 7
  const ownStart = own === undefined ? [] : [dayOf(periodAt(own, now).start)]
  return [`${today.slice(0, 8)}01`, dayOf(now - sinceMonday * DAY_MS), today, ...ownStart].sort()
}

/** Whether a period may still contain one of the days, on whichever day it begins. */
export function mayAffectQuota (days: DailyBytes, now: number): boolean {
  const oldest = dayOf(now - 30 * DAY_MS)
  return Object.keys(days).some(day => day >= oldest)
}

/** Forget removed users when their last traffic is so old that no quota asks for it. */
export function forgetUsers (ledger: Ledger, names: ReadonlySet<string>): Ledger {
  const kept = Object.entries(ledger.users).filter(([name, { days }]) =>
    names.has(name) || Object.keys(days).length > 0)
  return { ...ledger, users: Object.fromEntries(kept) }
}
