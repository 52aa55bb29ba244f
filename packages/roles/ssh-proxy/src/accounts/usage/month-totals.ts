/** The totals of calendar months, which `user usage --month` shows and the usage events announce. Pure. */
import { monthOf, previousMonth } from '@hivemind/system'
import type { Reporter, UsageTable } from './usage-table.ts'

export interface MonthTotals {
  /** The names that may have traffic in the month. */
  readonly names: readonly string[]
  readonly totalOf: (name: string) => { readonly bytes: number; readonly reporters: readonly Reporter[] }
}

/** The months whose totals are known, in order. The last one is the present month. */
export const keptMonths = (usage: UsageTable, now: number): readonly string[] => [
  ...usage.history.months(now),
  monthOf(now)
]

/** A closed month no longer knows its proxies. */
export function totalsIn(month: string, usage: UsageTable, now: number): MonthTotals {
  if (month < previousMonth(now)) {
    const totals = usage.history.totals(month)
    return { names: [...totals.keys()], totalOf: name => ({ bytes: totals.get(name) ?? 0, reporters: [] }) }
  }
  const totalOf = (name: string) => {
    const reporters = usage.reportersIn(month, name)
    return { bytes: reporters.reduce((sum, one) => sum + one.bytes, 0), reporters }
  }
  return { names: usage.names(), totalOf }
}
