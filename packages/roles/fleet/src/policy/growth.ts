/**
 * Turns a wanted number of additional machines into a change: reuses draining machines, applies the maximum and the
 * budgets, and chooses the cheapest mix of sizes. Pure.
 */
import { type MachineRow, type Pool, weightOf } from '../pool.ts'
import type { Decision } from './change.ts'

type Limits = Pick<Pool, 'maximum' | 'price' | 'budget'> & { readonly affordable?: number | undefined }

/** The number of machines in a pool: `all` includes those whose node is lost, and `living` does not. */
export interface Present {
  readonly all: number
  readonly living: number
}

/**
 * How many more machines the maximum allows. Lost machines may be replaced, but only up to twice the maximum in all.
 */
export const roomOf = (maximum: number, { all, living }: Present): number =>
  Math.max(0, Math.min(maximum - living, 2 * maximum - all))

/** Machines that are being drained are kept before new ones are bought. */
export function growOrKeep(
  policy: Limits,
  present: Present,
  wanted: number,
  draining: ReadonlyArray<Pick<MachineRow, 'name' | 'weight'>>,
  why: string
): Decision {
  const keep = draining.filter((_, index) => weightOf(draining.slice(0, index)) < wanted)
  return growBy(
    policy,
    present,
    Math.max(0, wanted - weightOf(keep)),
    keep.map(({ name }) => name),
    why
  )
}

/** Replace the new machines by the cheapest mix of sizes. It keeps the limits, as it is no larger and costs no more. */
export function inSizes(
  { choices }: { readonly choices?: readonly PricedSize[] | undefined },
  decision: Decision
): Decision {
  const sizes = choices === undefined ? [] : cheapestMix(choices, decision.change.create)
  if (sizes.every(size => size === choices?.[0]?.size)) return decision
  const mix = [...Map.groupBy(sizes, size => size)].map(([size, { length }]) => `${length} ${size}`).join(' and ')
  const change = { ...decision.change, create: sizes.length, sizes }
  return { ...decision, change, reasons: [...decision.reasons, `${mix} cost least`] }
}

export function growBy(
  policy: Limits,
  present: Present,
  wanted: number,
  keep: readonly string[],
  why: string
): Decision {
  const { affordable = Infinity, maximum, price, budget } = policy
  const room = budget > 0 && price > 0 ? Math.floor(budget / price) - present.all : Infinity
  const possible = Math.min(wanted, roomOf(maximum, present))
  const create = Math.max(0, Math.min(possible, affordable, room))
  const change = { create, drain: [], keep }
  if (create < possible)
    return { change, reasons: [why, `the budget allows ${create} more machines`], isOverBudget: true }
  return { change, reasons: create < wanted ? [why, `the maximum is ${maximum} machines`] : [why] }
}

/** A size, how many machines of the pool's own size it stands for, and its price a month in cents. */
export interface PricedSize {
  readonly size: string
  readonly weight: number
  readonly price: number
}

interface Choice {
  readonly price: number
  readonly sizes: readonly string[]
}
const NOTHING: Choice = { price: 0, sizes: [] }

/**
 * The cheapest machines with a total weight of `wanted`: an unbounded knapsack, solved by dynamic programming.
 *
 * @param offers - the pool's own size first: it wins at the same price, as small machines follow a load more closely
 * @returns a size for each machine. They are never more, and never cost more, than `wanted` of the first size.
 */
export function cheapestMix(offers: readonly PricedSize[], wanted: number): readonly string[] {
  const best: Choice[] = [NOTHING]
  for (let load = 1; load <= wanted; load++) {
    const choices = offers.map(({ size, weight, price }) => {
      const rest = best[load - weight] ?? NOTHING
      return { price: rest.price + price, sizes: [size, ...rest.sizes] }
    })
    best.push(choices.reduce((one, other) => (other.price < one.price ? other : one)))
  }
  return best[wanted]?.sizes ?? []
}
