/**
 * Runs a simulation with small limits, so that snapshots, full sessions and split appends happen all the time.
 *
 * Changes LIMITS of @hivemind/base while the simulation runs, and restores them. FoundationDB calls this buggification.
 */
import { LIMITS } from '@hivemind/base'

export type Limits = Partial<Record<keyof typeof LIMITS, number>>

const knobs: { -readonly [Name in keyof typeof LIMITS]: number } = LIMITS

/** Run something under other limits. */
export async function withLimits<Result>(limits: Limits, live: () => Result | Promise<Result>): Promise<Result> {
  const before = { ...LIMITS }
  Object.assign(knobs, limits)
  try {
    return await live()
  } finally {
    Object.assign(knobs, before)
  }
}
