/** Exponential backoff. Pure: a caller that wants jitter multiplies the result. */

/** The delay after `failures` in a row: `firstMs` after the first, twice as long after each further one. */
export const backoffMs = (failures: number, firstMs: number, maxMs: number): number =>
  Math.min(maxMs, firstMs * 2 ** Math.min(Math.max(0, failures - 1), 52))
