/** Runs orders one at a time, and prunes only between them, so that nothing is removed while an order relies on it. */
import { claimantOfAsk, isTokenActor } from '@hivemind/contracts'
import type { Context, RoleState } from '@hivemind/role'
import { KeyedQueue } from '@hivemind/system'
import { Pruner } from '../pruning/pruner.ts'
import type { OrderContext } from './order.ts'
import { nextExpiry, removeExpired } from './previews.ts'

/** The queue of everything that writes. */
const WRITES = 'writes'

export class OrderQueue {
  readonly #now: () => number
  readonly #pruner: Pruner
  readonly #queues = new KeyedQueue()

  constructor(now: () => number, monotonicMs = now) {
    this.#now = now
    this.#pruner = new Pruner(monotonicMs)
  }

  /**
   * Run an order on a fresh view. A dry run writes nothing, so it need not wait for its turn. A token first waits
   * for its own earlier orders, so that it never has more than one order and one dry run ahead of another caller.
   *
   * @param order - gets the time
   */
  async run<Answer>(context: OrderContext, order: (now: number) => Promise<Answer>): Promise<Answer> {
    const work = async (): Promise<Answer> => {
      await context.refresh() // An image may have been added on another node a moment ago.
      return await order(this.#now())
    }
    const queued = async (): Promise<Answer> => await (context.dryRun ? work() : this.#queues.run(WRITES, work))
    const { actor } = claimantOfAsk(context.caller)
    if (!isTokenActor(actor)) return await queued()
    return await this.#queues.run(`${context.dryRun ? 'plans' : 'orders'} of ${actor}`, queued)
  }

  async prune(context: Context<unknown, RoleState>): Promise<void> {
    await this.#queues.run(WRITES, async () => await this.#pruner.run(context))
  }

  async expire(context: Context<unknown, RoleState>): Promise<void> {
    await this.#queues.run(WRITES, async () => await removeExpired(context, this.#now()))
  }

  /** Until when there is nothing to prune and no preview to remove. */
  idleUntil(view: RoleState): number {
    return this.#pruner.isWaiting ? 0 : nextExpiry(view)
  }
}
