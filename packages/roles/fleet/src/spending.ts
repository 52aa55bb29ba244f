/**
 * What machines cost in a month, and how many more a budget allows.
 *
 * Pure. Amounts are in cents of the provider's currency. A budget counts what the present machines will cost until the
 * end of the month, so it is never exceeded while they stay.
 */
import { monthOf } from '@hivemind/system'
import * as z from 'zod'
import type { MachineDefinition, Pool } from './pool.ts'

const monthLedger = z.object({
  /** Such as `2026-12`. */
  month: z.string().default(''),
  /** The costs by the name of the pool. */
  cents: z.record(z.string(), z.int().min(0)).default({}),
  /**
   * The machines that `cents` includes. After a crash their resources may still exist, and must not be counted twice.
   */
  counted: z.array(z.string()).default([]),
  /** The highest share of a budget that was reported, in percent: by channel and pool, such as `mail/px`. */
  notified: z.record(z.string(), z.int()).default({})
})

/** Costs of machines that are gone. It is in the log, as the resource `spending/fleet`. */
export const ledger = monthLedger.extend({
  /** The ledger that this one has replaced. It counts again if a wrong clock returns to its month. */
  former: monthLedger.optional()
})
export type Ledger = z.output<typeof ledger>

export type BilledMachine = Pick<MachineDefinition, 'pool' | 'price' | 'ordered' | 'since'> & { readonly name: string }

const HOUR_MS = 3_600_000
/** Providers charge by the hour until the price of a month is reached, after 28 days. */
const HOURS = 672

export const amountText = (cents: number): string => (cents / 100).toFixed(2)

export const monthStart = (now: number, later = 0): number => {
  const date = new Date(now)
  return Date.UTC(date.getUTCFullYear(), date.getUTCMonth() + later)
}

/** The ledger of the present month. */
export function presentLedger(known: Ledger, now: number): Ledger {
  const month = monthOf(now)
  if (known.month === month) return known
  const { former, ...replaced } = known
  const present = former?.month === month ? former : ledger.parse({ month })
  return known.month === '' ? present : { ...present, former: replaced }
}

/** What a machine costs in this month until some time. */
function costUntil(
  { price, ordered, since }: Omit<BilledMachine, 'name' | 'pool'>,
  until: number,
  now: number
): number {
  const start = Math.max(ordered === 0 ? since : ordered, monthStart(now))
  const hours = Math.ceil(Math.max(0, until - start) / HOUR_MS)
  return Math.min(price, Math.ceil((price * hours) / HOURS))
}

/** Add the costs of a machine that is gone. @returns null when they are counted already */
export function countMachine(
  known: Ledger,
  machine: BilledMachine,
  present: readonly string[],
  now: number
): Ledger | null {
  const before = presentLedger(known, now)
  if (before.counted.includes(machine.name)) return null
  const cost = (before.cents[machine.pool] ?? 0) + costUntil(machine, now, now)
  const counted = [...before.counted.filter(name => present.includes(name)), machine.name]
  return { ...before, cents: { ...before.cents, [machine.pool]: cost }, counted }
}

export interface Spending {
  /** So far in this month. */
  readonly spent: number
  /** The same, with what the present machines cost until its end. */
  readonly committed: number
}

/** @param pool - null for all */
export function spendingOf(
  pool: string | null,
  machines: readonly BilledMachine[],
  known: Ledger,
  now: number
): Spending {
  const { cents, counted } = presentLedger(known, now)
  const gone = Object.entries(cents).reduce(
    (sum, [name, cost]) => (pool === null || name === pool ? sum + cost : sum),
    0
  )
  const own = machines.filter(one => (pool === null || one.pool === pool) && !counted.includes(one.name))
  const sum = (until: number): number => own.reduce((all, machine) => all + costUntil(machine, until, now), gone)
  return { spent: sum(now), committed: sum(monthStart(now, 1)) }
}

/** What each pool costs in a whole month, if the machines stay. The ledger must not be of a later month. */
export function costsIn(month: string, machines: readonly BilledMachine[], known: Ledger): Ledger['cents'] {
  const start = Date.parse(month)
  const pools = new Set([...Object.keys(presentLedger(known, start).cents), ...machines.map(({ pool }) => pool)])
  const uncounted = machines.filter(({ name }) => !known.counted.includes(name))
  const costs = Array.from(pools, pool => [pool, spendingOf(pool, uncounted, known, start).committed] as const)
  return Object.fromEntries(costs.filter(([, cents]) => cents > 0))
}

/** A budget a month, and the machines that it is for. */
interface Budget {
  readonly cents: number
  readonly pool: string | null
}

export const budgetsOf = (pool: Pick<Pool, 'budget'> & { readonly name: string }, total: number): readonly Budget[] =>
  [
    { cents: pool.budget, pool: pool.name },
    { cents: total, pool: null }
  ].filter(({ cents }) => cents > 0)

/**
 * How many more machines the budgets allow, in this month and in the next ones.
 *
 * @param price - of a new machine a month; null while it is not known, so that none can be bought
 */
export function affordable(
  price: number | null,
  budgets: readonly Budget[],
  machines: readonly BilledMachine[],
  known: Ledger,
  now: number
): number {
  if (budgets.length === 0 || price === 0) return Infinity
  if (price === null) return 0
  const rest = costUntil({ price, ordered: now, since: now }, monthStart(now, 1), now)
  return Math.max(
    0,
    Math.min(
      ...budgets.map(({ cents, pool }) => {
        const own = machines.filter(machine => pool === null || machine.pool === pool)
        const monthly = own.reduce((sum, { price }) => sum + price, 0)
        const { committed } = spendingOf(pool, machines, known, now)
        return Math.floor(Math.min((cents - committed) / rest, (cents - monthly) / price))
      })
    )
  )
}

/** A budget pays for each machine until the end of the month, so it can refuse one although little is spent. */
export const allowanceText = (machines: number | undefined): string =>
  machines === undefined
    ? 'no new machine while its price is unknown'
    : `${machines} ${machines === 1 ? 'machine' : 'machines'} for the rest of the month`

export const scopeText = (pool: string | null): string => (pool === null ? 'all pools' : `pool ${pool}`)
