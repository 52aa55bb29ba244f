/**
 * Incarnation numbers: a member raises its own with each refutation and with each start.
 *
 * An incarnation is only accepted from its own member, over that member's authenticated connection (`updates.ts`). So
 * no forged message can push it up, and a member that returns is above everything that was ever reported about it.
 *
 * Pure. Source: SWIM 4.2. Divergence: SWIM starts at 0, and relays incarnations of others.
 */
import { invariant } from '@hivemind/base'

/** Refutations between two starts: at one a second they last for twelve days. */
export const REFUTATIONS_MAX = 2 ** 20

/** Starts of one node: more than one a second for a hundred years. */
export const BOOTS_MAX = 2 ** 32

/** No correct member has a higher one. */
export const INCARNATION_MAX = BOOTS_MAX * REFUTATIONS_MAX - 1

/** @param boot - how often this node has started; kept on its disk and raised before each start */
export function firstIncarnation(boot: number): number {
  invariant(Number.isSafeInteger(boot) && boot >= 0 && boot < BOOTS_MAX, `boot counter ${boot} is a count of starts`)
  return boot * REFUTATIONS_MAX
}

/** @returns the incarnation that refutes a suspicion; the same one when this boot has none left */
export const nextIncarnation = (own: number): number => incarnationAbove(own, own)

/** @returns the incarnation above another one, at most the last one of the boot of `own` */
export const incarnationAbove = (own: number, other: number): number =>
  Math.min(other + 1, own - (own % REFUTATIONS_MAX) + REFUTATIONS_MAX - 1)
