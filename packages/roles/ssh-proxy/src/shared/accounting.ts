/**
 * Accounting: bytes and sessions of each user on this node.
 *
 * Pure. Every measurement is the total of a connection so far, and the ledger knows how much of it is counted. So a
 * measurement may be repeated, or be the first one after a restart, and nothing is lost or counted twice.
 */
import { monthOf, oldestKeptMonth, previousMonth } from '@hivemind/system'
import { type DailyBytes, type OwnPeriods, type Period, periodAt } from './quota.ts'

/**
 * Topic on which each node publishes its usage: a fact for each user, by name, and one with the bytes of all. So a node
 * without users has published something too, and does not count as unknown.
 */
export const USAGE = 'ssh-usage'
const TOTAL = 'node/bytes'
/** The fact with the months whose whole totals a report has: from the first one up to, but without, the second. */
export const WHOLE_MONTHS = 'node/months'
/** The fact of a drained proxy without sessions, which can go away without taking any counts with it. */
export const IS_FINAL = 'node/final'

/** The name of the fact about a user. It gets a prefix where needed, because a fact cannot begin with an underscore. */
export const usageFact = (user: string): string => (user.startsWith('_') ? `user/${user}` : user)

/** The traffic of a user through one node, in both directions, as measured on the client's connections. */
export interface UserUsage {
  /**
   * Bytes by UTC day (YYYY-MM-DD), without days that had no traffic. After 35 days they move to the first day of their
   * month. A node with thousands of users publishes sums instead (`publishedUsage`).
   */
  readonly days: DailyBytes
  /** The totals of sessions and bytes since the node began to count. */
  readonly sessions: number
  readonly bytes: number
}

/** The traffic of a user: the total, and the bytes by day. */
export type UserBytes = Pick<UserUsage, 'bytes' | 'days'>

export interface Ledger {
  readonly users: Readonly<Record<string, UserUsage>>
  /** Bytes that are counted already, by connection. */
  readonly counted: Readonly<Record<string, number>>
}

/** A connection of a user, and how much it has carried since it began. */
export interface Measurement {
  readonly id: string
  readonly user: string
  readonly bytes: number
  /** The day on which the connection ended, if it is counted later. */
  readonly day?: string | undefined
}

const DAYS_KEPT = 35
/** A node keeps its latest months with traffic, so that it can still deliver them after a long absence. */
const ACTIVE_MONTHS_KEPT = 3
const DAY_MS = 86_400_000
/** A topic has at most 1 MiB. */
export const PUBLISHED_KIB = 1_024
const PUBLISHED_BYTES_MAX = PUBLISHED_KIB * 1_000

export const EMPTY_LEDGER: Ledger = { users: {}, counted: {} }
const NOTHING: UserUsage = { days: {}, sessions: 0, bytes: 0 }

export const dayOf = (ms: number): string => new Date(ms).toISOString().slice(0, 10)

/** The first day whose traffic a node still knows by itself, and not as part of its month. */
export const oldestSingleDay = (now: number): string => dayOf(now - (DAYS_KEPT - 1) * DAY_MS)

export function bytesInMonth(month: string, days: DailyBytes): number {
  let bytes = 0
  for (const day of Object.keys(days)) if (day.startsWith(month)) bytes += days[day] ?? 0
  return bytes
}

/**
 * Add what connections have carried since they were counted last.
 *
 * @param measurements - one for each connection that may be measured again; others are forgotten
 */
export function countUsage(ledger: Ledger, measurements: readonly Measurement[], now: number): Ledger {
  const today = dayOf(now)
  const users = new Map(Object.entries(ledger.users))
  const before = new Map(Object.entries(ledger.counted))
  const counted = measurements.map(({ id, user, bytes, day = today }): [string, number] => {
    const earlier = before.get(id)
    const added = Math.max(0, bytes - (earlier ?? 0))
    const usage = users.get(user) ?? NOTHING
    if (earlier === undefined || added > 0)
      users.set(user, {
        days: added === 0 ? usage.days : { ...usage.days, [day]: (usage.days[day] ?? 0) + added },
        sessions: usage.sessions + (earlier === undefined ? 1 : 0),
        bytes: usage.bytes + added
      })
    return [id, Math.max(bytes, earlier ?? 0)]
  })
  const month = firstKeptMonth(users.values(), now)
  const day = oldestSingleDay(now)
  return {
    users: Object.fromEntries([...users].map(([user, usage]) => [user, withOldDaysSummed(usage, month, day)])),
    counted: Object.fromEntries(counted)
  }
}

export function addUsage(users: Ledger['users'], user: string, { bytes, days }: UserBytes): Ledger['users'] {
  const usage = usageOf(users, user) ?? NOTHING
  return { ...users, [user]: { ...usage, bytes: usage.bytes + bytes, days: sumOfDays([usage.days, days]) } }
}

export const usageOf = (users: Ledger['users'], user: string): UserUsage | undefined =>
  Object.hasOwn(users, user) ? users[user] : undefined

export function sumOfDays(all: readonly DailyBytes[]): DailyBytes {
  const sums = new Map<string, number>()
  for (const days of all) for (const [day, bytes] of Object.entries(days)) sums.set(day, (sums.get(day) ?? 0) + bytes)
  return Object.fromEntries(sums)
}

function firstKeptMonth(users: Iterable<UserUsage>, now: number): string {
  const months = new Set<string>()
  for (const { days } of users) for (const day of Object.keys(days)) months.add(day.slice(0, 7))
  const oldest = oldestKeptMonth(now)
  const present = monthOf(now)
  return (
    [...months]
      .filter(month => month >= oldest && month <= present)
      .sort()
      .at(-ACTIVE_MONTHS_KEPT) ?? oldest
  )
}

function withOldDaysSummed(usage: UserUsage, firstMonth: string, firstDay: string): UserUsage {
  const days = regroup(usage.days, day => (day >= firstDay ? day : monthStartOf(day, firstMonth)))
  return { ...usage, days }
}

const monthStartOf = (day: string, firstMonth: string): string | undefined =>
  day >= firstMonth ? `${day.slice(0, 8)}01` : undefined

/** The facts of a node. */
export function usageFacts(ledger: Ledger, now: number, periods?: OwnPeriods): Readonly<Record<string, unknown>> {
  const { users, firstMonth } = publishedUsage(ledger.users, now, PUBLISHED_BYTES_MAX, periods)
  return Object.fromEntries<unknown>([
    [TOTAL, totalOf(ledger.users)],
    [WHOLE_MONTHS, [firstMonth, monthOf(now)]],
    ...Object.entries(users).map(([user, usage]) => [usageFact(user), usage] as const)
  ])
}

export const totalOf = (users: Ledger['users']): number =>
  Object.values(users).reduce((sum, { bytes }) => sum + bytes, 0)

/**
 * The usage to publish: single days if they fit into the topic, and otherwise sums, of as many months as fit.
 *
 * @returns it with the first month of which nothing was left out
 */
export function publishedUsage(
  all: Ledger['users'],
  now: number,
  bytesMax: number = PUBLISHED_BYTES_MAX,
  periods?: OwnPeriods
): { readonly users: Ledger['users']; readonly firstMonth: string } {
  let form = { users: all, firstMonth: firstKeptMonth(Object.values(all), now) }
  for (const firstMonth of [form.firstMonth, previousMonth(now), monthOf(now)]) {
    if (Buffer.byteLength(JSON.stringify(form.users)) <= bytesMax) break
    const sumsOf = sumsSince(firstMonth, now)
    const users = Object.entries(form.users).map(([user, usage]) => [
      user,
      { ...usage, days: sumsOf(usage.days, periods?.get(user)) }
    ])
    form = { users: Object.fromEntries(users), firstMonth }
  }
  return form
}

/**
 * Compress daily usage without changing the total of any current period. Each day is added to the latest of
 * `periodStarts` that is not after it. Days before all of them are dropped.
 */
export const sumsByPeriod = (days: DailyBytes, now: number, own?: Period): DailyBytes =>
  sumsSince(monthOf(now), now)(days, own)

/**
 * As `sumsByPeriod`, but the total of each month from `firstMonth` on stays too. That includes later months, which a
 * proxy reports if its clock is ahead: moved into this one, their traffic would be billed twice.
 *
 * @param lastMonth - gets the traffic of all months after it
 * @returns the function that does it for one user
 */
export function sumsSince(
  firstMonth: string,
  now: number,
  lastMonth?: string
): (days: DailyBytes, own?: Period) => DailyBytes {
  const usualStarts = periodStarts(now)
  const month = monthOf(now)
  return (days, own) => {
    const starts = own === undefined ? usualStarts : periodStarts(now, own)
    const periodStartOf = (day: string): string | undefined =>
      day.slice(0, 7) > month ? undefined : starts.findLast(start => start <= day)
    return regroup(days, day =>
      lastMonth !== undefined && day >= lastMonth
        ? `${lastMonth}-01`
        : (periodStartOf(day) ?? monthStartOf(day, firstMonth))
    )
  }
}

/** @param startOf - the day that gets the bytes of a day; undefined drops them */
function regroup(days: DailyBytes, startOf: (day: string) => string | undefined): DailyBytes {
  const sums = new Map<string, number>()
  for (const [day, bytes] of Object.entries(days)) {
    const start = startOf(day)
    if (start !== undefined) sums.set(start, (sums.get(start) ?? 0) + bytes)
  }
  return Object.fromEntries(sums)
}

/** First days of the present month, week (from Monday), day and period of the user, in order. */
export function periodStarts(now: number, own?: Period): readonly string[] {
  const today = dayOf(now)
  const sinceMonday = (new Date(now).getUTCDay() + 6) % 7
  const ownStart = own === undefined ? [] : [dayOf(periodAt(own, now).start)]
  return [`${today.slice(0, 8)}01`, dayOf(now - sinceMonday * DAY_MS), today, ...ownStart].sort()
}

/** Whether a period may still contain one of the days, on whichever day it begins. */
export function mayAffectQuota(days: DailyBytes, now: number): boolean {
  const oldest = dayOf(now - 30 * DAY_MS)
  return Object.keys(days).some(day => day >= oldest)
}

/** Forget removed users when none of their traffic is kept any more. */
export function forgetUsers(ledger: Ledger, names: ReadonlySet<string>): Ledger {
  const kept = Object.entries(ledger.users).filter(
    ([name, { days }]) => names.has(name) || Object.keys(days).length > 0
  )
  return { ...ledger, users: Object.fromEntries(kept) }
}
