/** `hivemind user usage`: the traffic of users in the period of their quota, or in a calendar month. */
import { warningLine } from '@hivemind/contracts'
import { type Ask, type CommandInput, defineAsk, notFound, steadyNow } from '@hivemind/role'
import { addMonths, formatDecimalSize, MONTH_PATTERN, MONTHS_KEPT, monthOf, previousMonth } from '@hivemind/system'
import * as z from 'zod'
import { oldestSingleDay } from '../../shared/accounting.ts'
import { bytesIn, parseQuota, periodAt } from '../../shared/quota.ts'
import { type User, unknownUser } from '../../shared/user.ts'
import { warningOf } from '../../warning-types.ts'
import { reportersText } from '../suspension.ts'
import { keptMonths, totalsIn } from '../usage/month-totals.ts'
import { DAY_BYTES_MAX } from '../usage/save-budget.ts'
import type { AccountsView } from '../view.ts'

/** Every row names the missing proxies, so their number is limited. The note names all. */
const MISSING_MAX = 8
const HOUR_MS = 3_600_000

interface Report {
  readonly rows: readonly object[]
  readonly notes: readonly string[]
}

/** The traffic of a user in the current period, and how much of the quota is left. */
function usageRow(user: User, { usage }: AccountsView, now: number) {
  const days = usage.usageOf(user)
  const quota = user.quota === '' ? null : parseQuota(user.quota)
  const period = quota?.period ?? 'month'
  const bytes = bytesIn(period, days, now)
  const oldest = oldestSingleDay(now)
  return {
    name: user.name,
    used: formatDecimalSize(bytes),
    bytes,
    quota: user.quota,
    quotaBytes: quota?.bytes ?? null,
    left: quota === null ? '' : formatDecimalSize(Math.max(0, quota.bytes - bytes)),
    period,
    until: new Date(periodAt(period, now).end).toISOString().slice(0, 10),
    'reported-by': reportersText(usage.reportersOf(user, period, now)),
    days: Object.fromEntries(
      Object.entries(days)
        .filter(([day]) => day >= oldest)
        .sort()
    )
  }
}

const missingNotes = (proxies: readonly string[]): readonly string[] =>
  proxies.length === 0
    ? []
    : [`incomplete: counts from ${proxies.join(', ')} are missing, and are added when they arrive`]

const lostNotes = (proxies: readonly string[]): readonly string[] =>
  proxies.length === 0 ? [] : [`incomplete: the last counts from ${proxies.join(', ')} did not arrive before removal`]

/** A reset subtracts only the counts that have arrived. Those of a day cannot be split at its time later. */
export function resetWarnings(user: string, { usage }: AccountsView): readonly string[] {
  const proxies = usage.missing().map(({ name }) => name)
  return proxies.length === 0
    ? []
    : [
        warningLine(
          warningOf(
            'counts-missing',
            `counts from ${proxies.join(', ')} are missing, so traffic from before this reset will count ` +
              `against ${user} when they arrive`
          )
        ),
        `When "hivemind user usage" no longer reports them as missing, run again: hivemind user reset ${user}`
      ]
}

/** Counts that are in the report, but have waited for the log for more than an hour. */
function backlogNotes({ writer }: AccountsView, now: number): readonly string[] {
  const backlog = writer.backlog(now)
  if (backlog === null) return []
  const hours = Math.ceil((now - backlog.since) / HOUR_MS)
  return [
    `unsaved: ${formatDecimalSize(backlog.bytes)} of all users' traffic, up to ${hours} hours old, would go ` +
      `uncounted if its proxy were lost, because counts may use at most ${formatDecimalSize(DAY_BYTES_MAX)} of the ` +
      'log per day'
  ]
}

function periodReport(name: string | undefined, view: AccountsView, now: number): Report {
  const rows = view.users
    .filter(user => name === undefined || user.name === name)
    .sort((one, other) => (one.name < other.name ? -1 : 1))
    .map(user => ({ ...usageRow(user, view, now), ...(name === undefined && { days: undefined }) }))
  // A week, or a month from another day than the first, may have begun in the previous month.
  const starts = Array.from(new Set(rows.map(({ period }) => period)), period => periodAt(period, now).start)
  const lost = new Set([now, ...starts].flatMap(time => view.usage.history.lost(monthOf(time))))
  const missing = view.usage.missing().map(proxy => proxy.name)
  return { rows, notes: [...missingNotes(missing), ...lostNotes([...lost]), ...backlogNotes(view, now)] }
}

/** All present users, and the removed ones with traffic. Quotas are left out, since they may have been others then. */
function monthReport(month: string, wanted: string | undefined, view: AccountsView, now: number): Report {
  const { users, usage } = view
  const kept = keptMonths(usage, now)
  if (!kept.includes(month)) throw notFound(`usage is recorded from ${kept[0]} to ${kept.at(-1)}, but not for ${month}`)
  const present = new Set(users.map(({ name }) => name))
  const { names, totalOf } = totalsIn(month, usage, now)
  const totals = [...new Set([...present, ...names])]
    .filter(name => wanted === undefined || name === wanted)
    .sort()
    .map(name => ({ name, ...totalOf(name) }))
    .filter(({ name, bytes }) => bytes > 0 || present.has(name) || name === wanted)
  const hasEnded = month < monthOf(now)
  const missing = (hasEnded ? usage.history.missing(month) : usage.missing().map(({ id }) => id)).map(usage.nameOf)
  const lost = usage.history.lost(month)
  const notes = [...missingNotes(missing), ...lostNotes(lost)]
  if (hasEnded && usage.history.isEarlier(month))
    notes.push(
      `incomplete: the history began after ${month}, so it includes only the counts that the proxies still had then`
    )
  const shared = {
    month,
    until: `${addMonths(month, 1)}-01`,
    complete: hasEnded && notes.length === 0,
    missing: [...missing, ...lost].slice(0, MISSING_MAX)
  }
  const rows = totals.map(({ name, bytes, reporters }) => ({
    name,
    used: formatDecimalSize(bytes),
    bytes,
    ...shared,
    'reported-by': reportersText(reporters)
  }))
  return { rows, notes: [...notes, ...(month < previousMonth(now) ? [] : backlogNotes(view, now))] }
}

export const usageAsk: Ask<unknown, AccountsView> = defineAsk(
  z.strictObject({
    name: z.string().max(63).optional().describe('User name. Defaults to all users.'),
    month: z
      .string()
      .regex(MONTH_PATTERN, 'expected a month such as 2030-01')
      .optional()
      .describe(`Show the totals of a calendar month, such as 2030-01: this one, or one of the last ${MONTHS_KEPT}.`)
  }),
  ({ name, month }, { view }) => {
    const now = steadyNow()
    const isRemoved = name !== undefined && !view.users.some(user => user.name === name)
    const { rows, notes } =
      month !== undefined || isRemoved
        ? monthReport(month ?? monthOf(now), name, view, now)
        : periodReport(name, view, now)
    const answer = rows.map((row, index) => (index === 0 && notes.length > 0 ? { ...row, notes } : row))
    if (name === undefined) return answer
    if (answer.length === 0) throw unknownUser(name)
    return answer[0]
  },
  { reads: true }
)

export const usageCommand: CommandInput = {
  about: 'Show the traffic and quotas of users.',
  arguments: ['name'],
  notes: 'notes',
  columns: ['name', 'used', 'quota', 'left', 'until', 'reported-by'],
  examples: ['hivemind user usage', 'hivemind user usage ada -o json', 'hivemind user usage --month 2030-01 -o csv']
}
