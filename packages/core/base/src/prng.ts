/**
 * Pseudo-random numbers that can be replayed: the whole state of the generator is one number.
 *
 * Pure. The algorithm is mulberry32 (Tommy Ettinger, public domain): fast, with 32 bits of state. Good enough for
 * timeouts and simulations, never for secrets.
 */
import { invariant } from './invariant.ts'

/** The state of a generator, an unsigned 32-bit number, which can be part of any other state. */
export type Prng = number & { readonly unit: 'prng' }

export const prng = (seed: number): Prng => (seed >>> 0) as Prng

/** Anything with a generator. `draw` updates it in place. */
export interface RandomSource {
  prng: Prng
}

/**
 * Draw a random integer.
 *
 * @param source - its `prng` is updated
 * @param limit - exclusive upper bound, 1..2^31
 * @returns an integer in [0, limit)
 */
export function draw(source: RandomSource, limit: number): number {
  invariant(limit > 0, 'a draw has at least one outcome')
  const next = prng(source.prng + 0x6d2b79f5)
  let mixed = Math.imul(next ^ (next >>> 15), next | 1)
  mixed ^= mixed + Math.imul(mixed ^ (mixed >>> 7), mixed | 61)
  source.prng = next
  return Math.floor((((mixed ^ (mixed >>> 14)) >>> 0) / 2 ** 32) * limit)
}

/**
 * Draw random hexadecimal text, for ids that must be unique but are no secrets (transaction ids).
 *
 * @param digits - how many hexadecimal digits, 1..64
 */
export function drawHex(source: RandomSource, digits: number): string {
  let text = ''
  while (text.length < digits) text += draw(source, 16).toString(16)
  return text
}
