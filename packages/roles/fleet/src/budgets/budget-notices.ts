/** Notices about budgets: which are due, and their text. Pure. */
import { allowanceText, amountText, type Ledger, scopeText } from '../spending.ts'

export const CHANNELS = ['webhook', 'mail'] as const
export type Channel = (typeof CHANNELS)[number]

export interface BudgetUse {
  /** Name of the pool; null for all together. */
  readonly pool: string | null
  readonly spent: number
  readonly budget: number
  /** How many machines it allows for the rest of the month, with the present ones; absent without a price. */
  readonly machines?: number
  /** Whether a machine is needed, and this budget forbids it. */
  readonly isExhausted: boolean
}

export interface BudgetNotice {
  /** The same whenever this notice is sent, so that the receiver can drop a second one. */
  readonly id: string
  readonly cluster: string
  readonly month: string
  readonly pool: string | null
  readonly percent: number
  readonly spent: number
  readonly budget: number
  readonly text: string
}

const PERCENTS = [100, 80, 50]

const keyOf = (channel: Channel, pool: string | null): string => (pool === null ? channel : `${channel}/${pool}`)

/** For each budget, the notice of the highest threshold that was reached, unless it has been sent this month. */
export function dueNotices(
  channel: Channel,
  cluster: { readonly id: string; readonly name: string },
  uses: readonly BudgetUse[],
  { month, notified }: Ledger
): readonly BudgetNotice[] {
  return uses.flatMap(({ pool, spent, budget, machines, isExhausted }) => {
    const percent = isExhausted ? 100 : PERCENTS.find(percent => spent * 100 >= budget * percent)
    if (percent === undefined || percent <= (notified[keyOf(channel, pool)] ?? 0)) return []
    const found = `${amountText(spent)} of ${amountText(budget)} spent in ${month}`
    const state = isExhausted
      ? `allows ${allowanceText(machines)}, and another one is needed`
      : `has reached ${percent} %`
    const text = `${cluster.name}: the budget for ${scopeText(pool)} ${state}: ${found}`
    const id = `${cluster.id}.${month}.${pool ?? ''}.${percent}`
    return [{ id, cluster: cluster.name, month, pool, percent, spent, budget, text }]
  })
}

export const withNotified = (known: Ledger, channel: Channel, { pool, percent }: BudgetNotice): Ledger => ({
  ...known,
  notified: { ...known.notified, [keyOf(channel, pool)]: percent }
})
