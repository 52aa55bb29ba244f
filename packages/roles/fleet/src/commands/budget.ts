/** `hivemind scale budget`: what the pools cost in this month or an earlier one. */
import { type CommandInput, defineAsk, notFound } from '@hivemind/role'
import { MONTH_PATTERN, MONTHS_KEPT, monthOf } from '@hivemind/system'
import * as z from 'zod'
import { budgetUsesOf } from '../budgets/budget-watch.ts'
import type { FleetHolder } from '../holder.ts'
import { allowanceText, amountText, costsIn, spendingOf } from '../spending.ts'
import { spendingHistory } from '../spending-history.ts'
import type { CommandContext, FleetAsks } from './shared.ts'

const input = z.strictObject({
  month: z
    .string()
    .regex(MONTH_PATTERN, 'expected a month such as 2030-01')
    .optional()
    .describe(`Show one of the last ${MONTHS_KEPT} months, such as 2030-01.`)
})

export const budgetAsk = (holder: FleetHolder): FleetAsks[string] =>
  defineAsk(
    input,
    ({ month }, context) => {
      const now = holder.environment.now()
      return month === undefined || month === monthOf(now)
        ? presentRows(holder, context, now)
        : pastRows(month, context, now)
    },
    { fromLog: true }
  )

export const budgetCommand: CommandInput = {
  about: 'Show what each pool has spent in a month, and the budgets.',
  details:
    'The forecast includes what the current machines cost until the end of the month. A machine is created only if ' +
    'the budget can pay for it until then, even if it is needed only briefly.',
  examples: ['hivemind scale budget', 'hivemind scale budget --month 2030-01 -o csv'],
  columns: ['pool', 'budget', 'spent', 'percent', 'forecast', 'allows']
}

/** @param pool - null for all together */
const rowOf = (pool: string | null, month: string, cents: number) => ({
  pool: pool ?? 'all',
  month,
  spent: amountText(cents),
  cents
})

/** The budgets come first, and then whatever has none. */
function presentRows(holder: FleetHolder, context: CommandContext, now: number): readonly object[] {
  const { machines, ledger, pools } = context.view
  const month = monthOf(now)
  // Only the holder knows the prices of the providers.
  const uses = holder.find(context)?.budgetUses(context, new Set()) ?? budgetUsesOf(context, new Set(), () => null, now)
  const budgets = new Map(uses.map(use => [use.pool, use]))
  const names = [...pools.map(({ name }) => name), ...Object.keys(costsIn(month, machines, ledger))].sort()
  return Array.from(new Set([...budgets.keys(), ...names, null]), pool => {
    const { spent, committed } = spendingOf(pool, machines, ledger, now)
    const { budget, machines: allowed } = budgets.get(pool) ?? {}
    return {
      ...rowOf(pool, month, spent),
      forecast: amountText(committed),
      budget: budget === undefined ? '' : amountText(budget),
      percent: budget === undefined ? null : Math.floor((spent * 100) / budget),
      machines: allowed ?? null,
      allows: allowed === undefined ? '' : allowanceText(allowed)
    }
  })
}

/** Budgets are left out, since they may have been others then. */
function pastRows(month: string, { view }: CommandContext, now: number): readonly object[] {
  const history = spendingHistory(view, now)
  const costs = history.get(month)
  if (costs === undefined) {
    const [first = monthOf(now)] = [...history.keys()].sort()
    throw notFound(`spending is recorded from ${first} to ${monthOf(now)}, but not for ${month}`)
  }
  const rows = Object.entries(costs)
    .sort()
    .map(([pool, cents]) => rowOf(pool, month, cents))
  return [
    ...rows,
    rowOf(
      null,
      month,
      rows.reduce((sum, { cents }) => sum + cents, 0)
    )
  ]
}
