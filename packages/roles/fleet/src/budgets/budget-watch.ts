/**
 * Watches the budgets, and sends each notice once a month, even if the role moves to another node. The notices go to
 * the web hook and the mail server in the fleet's own secrets, independently of the role `notifier`.
 */

import { postJson, sendMail, urlIn } from '@hivemind/system/notices'
import { MAIL_SECRET, WEBHOOK_SECRET } from '../config.ts'
import { changeLedger } from '../machines/machine-records.ts'
import { budgetsOf, presentLedger, spendingOf } from '../spending.ts'
import type { FleetContext } from '../view.ts'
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
   * @param exhausted - the budgets that forbid a machine which is needed
   * @returns why a notice could not be sent, or null
   */
  async notify(exhausted: ReadonlySet<string | null>, context: FleetContext): Promise<string | null> {
    const now = this.#now()
    if (now < this.#retryAt) return this.#problem
    this.#problem = null
    const uses = budgetUsesOf(context, exhausted, now)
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

/** Every budget, and what is spent of it. */
export function budgetUsesOf(
  { view: { pools, machines, ledger }, config: { budget: total } }: Pick<FleetContext, 'view' | 'config'>,
  exhausted: ReadonlySet<string | null>,
  now: number
): readonly BudgetUse[] {
  const budgets = [...pools.flatMap(pool => budgetsOf(pool, 0)), ...(total > 0 ? [{ cents: total, pool: null }] : [])]
  return budgets.map(({ cents: budget, pool }) => ({
    pool,
    budget,
    spent: spendingOf(pool, machines, ledger, now).spent,
    isExhausted: exhausted.has(pool)
  }))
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
