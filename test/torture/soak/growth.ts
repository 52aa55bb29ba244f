/**
 * Decides whether a quantity that was sampled after each round of a soak levels off.
 *
 * Pure. Garbage and work in progress only ever add to a sample, so the lowest sample of a period, its floor, is what
 * was really kept. A leak raises the floor in every period, whereas a cache that fills raises it only at first.
 */

/** Histories fill during these rounds: ten releases, ten backups, and twenty runs of a job. */
const WARM_UP_ROUNDS = 11
const PERIODS = 3
const PERIOD_ROUNDS_MIN = 3
export const ROUNDS_MIN = WARM_UP_ROUNDS + PERIODS * PERIOD_ROUNDS_MIN

export interface Growth {
  readonly verdict: 'level' | 'growing' | 'unknown'
  /** The floor of each period after the warm-up; none if there are too few samples. */
  readonly floors: readonly number[]
}

/** @param tolerance - the rise from one period to the next that counts as noise */
export function judgeGrowth(samples: readonly number[], tolerance: number): Growth {
  if (samples.length < ROUNDS_MIN) return { verdict: 'unknown', floors: [] }
  const rounds = Math.floor((samples.length - WARM_UP_ROUNDS) / PERIODS)
  const judged = samples.slice(-PERIODS * rounds)
  const floors = Array.from({ length: PERIODS }, (_, at) => Math.min(...judged.slice(at * rounds, (at + 1) * rounds)))
  const keepsRising = floors.slice(1).every((floor, at) => floor - (floors[at] ?? 0) > tolerance)
  return { verdict: keepsRising ? 'growing' : 'level', floors }
}
