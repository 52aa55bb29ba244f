/**
 * The order of the records in an answer. Clients connect to the first address, and some have only the first ones of a
 * truncated answer. So each answer has a random order, whatever else a client or its resolver asks in between.
 */
import type { Rdata } from '../wire/rdata.ts'
import type { Order } from '../wire/response-writer.ts'

export class RecordOrder {
  #state: number

  constructor (seed: number) { this.#state = (seed | 0) || 1 }

  /** A random integer below a limit, from a small and fast generator (xorshift32). */
  below (limit: number): number {
    let state = this.#state
    state ^= state << 13
    state ^= state >>> 17
    state ^= state << 5
    this.#state = state
    return Math.floor((state >>> 0) / 2 ** 32 * limit)
  }

  readonly shuffle: Order = (rdatas, needed) => this.#shuffled([...rdatas], 0, needed)

  /** An order that begins with record `first`. */
  readonly from = (first: number): Order => (rdatas, needed) => {
    const order = [...rdatas]
    swap(order, 0, first % order.length)
    return this.#shuffled(order, 1, needed)
  }

  /** Fisher and Yates, only for the first `needed` records. */
  #shuffled (order: Rdata[], start: number, needed: number): readonly Rdata[] {
    for (let at = start; at < Math.min(order.length - 1, needed); at++)
      swap(order, at, at + this.below(order.length - at))
    return order
  }
}

function swap (order: Rdata[], one: number, other: number): void {
  const moved = order[one] as Rdata
  order[one] = order[other] as Rdata
  order[other] = moved
}
