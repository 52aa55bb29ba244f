/**
 * The order of the records in an answer. Clients connect to the first address, and some have only the first ones of a
 * truncated answer. So each answer has a random order, whatever else a client or its resolver asks in between.
 * But the first records are drawn like cards: each is first once before any is again, so that a burst is spread evenly.
 */
import type { Rdata } from '../wire/rdata.ts'
import type { Order } from '../wire/response-writer.ts'

export class RecordOrder {
  #state: number
  /** The records of a set that have not been first in this round. */
  readonly #decks = new WeakMap<readonly Rdata[], number[]>()

  constructor(seed: number) {
    this.#state = seed | 0 || 1
  }

  /** A random integer below a limit, from a small and fast generator (xorshift32). */
  below(limit: number): number {
    let state = this.#state
    state ^= state << 13
    state ^= state >>> 17
    state ^= state << 5
    this.#state = state
    return Math.floor(((state >>> 0) / 2 ** 32) * limit)
  }

  readonly shuffle: Order = (rdatas, needed) => this.from(this.#draw(rdatas))(rdatas, needed)

  #draw(rdatas: readonly Rdata[]): number {
    const left = this.#decks.get(rdatas) ?? []
    const deck = left.length > 0 ? left : [...rdatas.keys()]
    this.#decks.set(rdatas, deck)
    swap(deck, this.below(deck.length), deck.length - 1)
    return deck.pop() as number
  }

  /** An order that begins with record `first`. */
  readonly from =
    (first: number): Order =>
    (rdatas, needed) => {
      const order = [...rdatas]
      swap(order, 0, first % order.length)
      return this.#shuffled(order, 1, needed)
    }

  /** Fisher and Yates, only for the first `needed` records. */
  #shuffled(order: Rdata[], start: number, needed: number): readonly Rdata[] {
    for (let at = start; at < Math.min(order.length - 1, needed); at++)
      swap(order, at, at + this.below(order.length - at))
    return order
  }
}

function swap<Item>(order: Item[], one: number, other: number): void {
  const moved = order[one] as Item
  order[one] = order[other] as Item
  order[other] = moved
}
