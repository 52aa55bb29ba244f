/**
 * Draws from the one random generator of a simulation.
 *
 * Pure.
 */
import { draw, invariant, type Prng, prng, type RandomSource } from '@hivemind/base'

export const percent = (chance: RandomSource, of: number): boolean => of > 0 && draw(chance, 100) < of

export const permille = (chance: RandomSource, of: number): boolean => of > 0 && draw(chance, 1_000) < of

/** A whole number from `least` to `most`, both included. */
export const between = (chance: RandomSource, least: number, most: number): number =>
  least + draw(chance, most - least + 1)

/** One element of a list that is not empty. */
export function pick<One>(chance: RandomSource, from: readonly One[]): One {
  const one = from[draw(chance, from.length)]
  invariant(one !== undefined, 'pick needs a list with elements')
  return one
}

/** A seed for an independent generator. */
export const seedFor = (chance: RandomSource): Prng => prng(draw(chance, 2 ** 31))
