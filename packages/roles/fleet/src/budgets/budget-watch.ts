/**
 * Watches the budgets, and sends each notice once a month, even if the role moves to another node. The notices go to
 * the web hook and the mail server in the fleet's own secrets, independently of the role `notifier`.
 */

import { postJson, sendMail, urlIn } from '@hivemind/system/notices'
import { MAIL_SECRET, WEBHOOK_SECRET } from '../config.ts'
import { changeLedger } from '../machines/machine-records.ts'
import { billedOf, type PoolRow } from '../pool.ts'
import { affordable, budgetsOf, presentLedger, spendingOf } from '../spending.ts'
import type { FleetContext, FleetView } from '../view.ts'
import {
  type BudgetNotice,
  type BudgetUse,
  CHANNELS,
  type Channel,
  dueNotices,
  withNotified
} from './budget-notices.ts'

/** The delay after a notice could not be sent. */
const RETRY_MS = 60_000

export class BudgetWatch {
  readonly #now: () => number
  readonly #notify: Notifier
  #retryAt = 0
  #problem: string | null = null

  constructor(environment: { readonly now: () => number; readonly notify: Notifier }) {
    this.#now = environment.now
    this.#notify = environment.notify
  }

  /**
   * Send what is due. A notice is remembered in the log after it was accepted, so a crash in between sends it twice,
   * with the same id.
   *
   * @returns why a notice could not be sent, or null
   */
  async notify(uses: readonly BudgetUse[], context: FleetContext): Promise<string | null> {
    const now = this.#now()
    if (now < this.#retryAt) return this.#problem
    this.#problem = null
    for (const channel of CHANNELS) {
      for (const notice of dueNotices(channel, context.cluster, uses, presentLedger(context.view.ledger, now))) {
        try {
          if (!(await this.#notify(channel, notice, context))) break // The channel is not set up.
          await changeLedger(known => withNotified(presentLedger(known, now), channel, notice), now, context, {
            reason: `a notice was sent: ${notice.text}`
          })
          context.log('info', `sent by ${channel}: ${notice.text}`)
        } catch (error) {
          context.signal.throwIfAborted()
          this.#retryAt = now + RETRY_MS
          this.#problem = `a notice cannot be sent by ${channel}: ${(error as Error).message}`
          context.log('warn', this.#problem)
          break // The next notice would probably wait as long, and scaling with it.
        }
      }
    }
    return this.#problem
  }
}

/**
 * Every budget, and what is spent of it.
 *
 * @param exhausted - the budgets that forbid a machine which is needed
 * @param priceOf - a new machine; null if that is not known
 */
export function budgetUsesOf(
  { view, config: { budget: total } }: Pick<FleetContext, 'view' | 'config'>,
  exhausted: ReadonlySet<string | null>,
  priceOf: (pool: PoolRow) => number | null,
  now: number
): readonly BudgetUse[] {
  const { pools, machines, ledger } = view
  const budgets = [...pools.flatMap(pool => budgetsOf(pool, 0)), ...(total > 0 ? [{ cents: total, pool: null }] : [])]
  return budgets.map(({ cents: budget, pool }) => ({
    pool,
    budget,
    spent: spendingOf(pool, machines, ledger, now).spent,
    ...allowanceOf(budget, pool, view, priceOf, now),
    isExhausted: exhausted.has(pool)
  }))
}

/** The budget of all pools counts further machines at the highest price. */
function allowanceOf(
  cents: number,
  pool: string | null,
  view: FleetView,
  priceOf: (pool: PoolRow) => number | null,
  now: number
): Pick<BudgetUse, 'machines'> {
  const own = billedOf(view.machines).filter(machine => pool === null || machine.pool === pool)
  const prices = view.pools.filter(({ name }) => pool === null || name === pool).flatMap(one => priceOf(one) ?? [])
  const price = Math.max(0, ...prices)
  if (price === 0) return {}
  const machines = own.length + affordable(price, [{ cents, pool }], billedOf(view.machines), view.ledger, now)
  // A pool drains the machines that its lowered budget does not pay for.
  const isLowered = pool !== null && own.reduce((sum, one) => sum + one.price, 0) > cents
  return { machines: isLowered ? Math.min(machines, Math.floor(cents / price)) : machines }
}

export type Notifier = (channel: Channel, notice: BudgetNotice, context: FleetContext) => Promise<boolean>

/** @returns false when the channel is not set up. @throws when the notice was not accepted */
export const notify: Notifier = async (channel, notice, { secret, config: { mail }, signal }) => {
  const url = await urlIn(secret, channel === 'mail' ? MAIL_SECRET : WEBHOOK_SECRET)
  if (url === null) return false
  if (channel === 'webhook') await postJson(url, notice, signal)
  else if (mail === undefined) return false
  else await sendMail(url, { ...mail, id: notice.id, subject: notice.text, text: notice.text })
  return true
}
