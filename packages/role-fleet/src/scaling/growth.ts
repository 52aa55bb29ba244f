/** How far the maximum and the budgets let a pool grow. Pure. */
import type { Pool } from '../pool.ts'
import type { Decision } from './decision.ts'

type Limits = Pick<Pool, 'maximum' | 'price' | 'budget'> & { readonly affordable?: number | undefined }

/** How many machines a pool has, with those that are lost, and without them. */
export interface Present { readonly all: number, readonly living: number }

/** How many more machines the maximum allows. The place of a lost machine is given away once. */
export const roomOf = (maximum: number, { all, living }: Present): number =>
  Math.max(0, Math.min(maximum - living, 2 * maximum - all))

/** Machines that are being drained are kept before new ones are bought. */
export function growOrKeep (
  policy: Limits, present: Present, wanted: number, draining: readonly string[], why: string
): Decision {
  const keep = draining.slice(0, wanted)
  return growBy(policy, present, wanted - keep.length, keep, why)
}

export function growBy (
  policy: Limits, present: Present, wanted: number, keep: readonly string[], why: string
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
