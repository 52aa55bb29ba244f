/**
 * Assertions about our own code.
 *
 * Pure. Never used for external input, which is validated at the boundary.
 */

/**
 * Stop the process on a bug of our own.
 *
 * @param expectation - the sentence that should be true
 * @throws {Error} when it is not; the state cannot be trusted any more
 */
export function invariant(holds: boolean, expectation: string): asserts holds {
  if (!holds) throw new Error(`invariant broken: ${expectation}`)
}
