/** Takes orders one at a time, and prunes between them: so nothing that an order counts on is removed under it. */
import type { Context, RoleState } from '@hivemind/role'
import { nextExpiry, removeExpired } from '../previews/lifetime.ts'
import { Pruner } from '../pruning/pruner.ts'
import type { OrderContext } from './order.ts'

export class OrderDesk {
  readonly #now: () => number
  readonly #pruner: Pruner
  #last: Promise<unknown> = Promise.resolve()

  constructor (now: () => number) {
    this.#now = now
    this.#pruner = new Pruner(now)
  }

  /** @param order - gets the time */
  async take<Answer> (context: OrderContext, order: (at: number) => Promise<Answer>): Promise<Answer> {
    const work = async (): Promise<Answer> => {
      await context.refresh() // An image may have been added on another node a moment ago.
      return await order(this.#now())
    }
    return await (context.dryRun ? work() : this.#inTurn(work))
  }

  async prune (context: Context<unknown, RoleState>): Promise<void> {
    await this.#inTurn(async () => await this.#pruner.run(context))
  }

  async expire (context: Context<unknown, RoleState>): Promise<void> {
    await this.#inTurn(async () => await removeExpired(context, this.#now()))
  }

  /** Until when there is nothing to prune and no preview to remove. */
  idleUntil (view: RoleState): number { return this.#pruner.isWaiting ? 0 : nextExpiry(view) }

  async #inTurn<Answer> (work: () => Promise<Answer>): Promise<Answer> {
    const result = this.#last.then(work)
    this.#last = result.catch(() => {})
    return await result
  }
}
