/** Runs orders one at a time, and prunes only between them, so that nothing is removed while an order relies on it. */
import type { Context, RoleState } from '@hivemind/role'
import { Pruner } from '../pruning/pruner.ts'
import type { OrderContext } from './order.ts'
import { nextExpiry, removeExpired } from './previews.ts'

export class OrderQueue {
  readonly #now: () => number
  readonly #pruner: Pruner
  #last: Promise<unknown> = Promise.resolve()

  constructor (now: () => number, monotonicMs = now) {
    this.#now = now
    this.#pruner = new Pruner(monotonicMs)
  }

  /**
   * Run an order on a fresh view. A dry run writes nothing, so it need not wait for its turn.
   *
   * @param order - gets the time
   */
  async run<Answer> (context: OrderContext, order: (now: number) => Promise<Answer>): Promise<Answer> {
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
