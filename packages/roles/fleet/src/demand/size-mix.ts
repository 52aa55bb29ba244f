/** The cheapest machines that together carry a load: an unbounded knapsack, by dynamic programming. Pure. */

/** A size, how many machines of the pool's own size it stands for, and its price a month in cents. */
export interface PricedSize { readonly size: string, readonly weight: number, readonly price: number }

interface Choice { readonly price: number, readonly sizes: readonly string[] }
const NOTHING: Choice = { price: 0, sizes: [] }

/**
 * @param offers - the pool's own size first: it wins at the same price, as small machines follow a load more closely
 * @returns a size for each machine. They are never more, and never cost more, than `wanted` of the first size.
 */
export function cheapestMix (offers: readonly PricedSize[], wanted: number): readonly string[] {
  const best: Choice[] = [NOTHING]
  for (let load = 1; load <= wanted; load++) {
    const choices = offers.map(({ size, weight, price }) => {
      const rest = best[load - weight] ?? NOTHING
      return { price: rest.price + price, sizes: [size, ...rest.sizes] }
    })
    best.push(choices.reduce((one, other) => other.price < one.price ? other : one))
  }
  return best[wanted]?.sizes ?? []
}
