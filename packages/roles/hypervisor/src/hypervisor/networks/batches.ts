/**
 * Does the same work for all guests that wait for it at once. Each change of the network begins with a list of all
 * devices, so guests that start together would otherwise take a time that grows with the square of their number.
 */
import type PQueue from 'p-queue'

interface Waiting<Item, Result> extends PromiseWithResolvers<Result> {
  readonly item: Item
}

/** The work must be safe to repeat. @returns a result for each item, in their order */
type Work<Item, Result> = (items: readonly Item[]) => Promise<readonly Result[]>

export class Batches<Item, Result> {
  readonly #queue: PQueue
  readonly #work: Work<Item, Result>
  readonly #waiting: Array<Waiting<Item, Result>> = []

  /** @param queue - the queue for the batches; a batch takes all items that were added before it begins */
  constructor(queue: PQueue, work: Work<Item, Result>) {
    this.#queue = queue
    this.#work = work
  }

  async add(item: Item): Promise<Result> {
    const waiting = { item, ...Promise.withResolvers<Result>() }
    if (this.#waiting.push(waiting) === 1) void this.#queue.add(async () => await this.#run(this.#waiting.splice(0)))
    return await waiting.promise
  }

  /** After a failure each item is tried alone, so that one guest cannot hold up the others. */
  async #run(batch: ReadonlyArray<Waiting<Item, Result>>): Promise<void> {
    try {
      const results = await this.#work(batch.map(({ item }) => item))
      for (const [index, result] of results.entries()) batch[index]?.resolve(result)
    } catch (error) {
      if (batch.length === 1) batch[0]?.reject(error)
      else for (const one of batch) await this.#run([one])
    }
  }
}
