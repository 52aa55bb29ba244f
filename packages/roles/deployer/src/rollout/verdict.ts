/**
 * Whether a new revision answers real requests clearly worse than the one before it. Pure.
 *
 * Counts are weighed with the Chernoff bound: if each request fails with probability p, then n of them show a share q
 * or one further from p with a probability of at most exp(-n * KL(q, p)). So a few errors on little traffic convict
 * nobody, and many requests give a verdict within seconds.
 */
import type { GroupFigures } from '@hivemind/contracts'

/** The exponent that counts as proof: exp(-7) is less than one in a thousand. */
const EVIDENCE = 7
const ERRORS_MIN = 5
/** The error rate may rise by this much without blame, for example through one client's bad requests. */
const NOISE = 0.02
/** An error rate that has risen by this much is clearly worse. */
const WORSE = 0.05
/** A revision passes once it is certain that its error rate has risen by less than this. */
const BAD = 0.2
/** Fewer answers have no meaningful median. */
const ANSWERS_MIN = 30
const SLOWER = { factor: 2, ms: 50 } as const
/** With so few requests, even the longest watch would not see enough of them. */
const QUIET_MAX = 4

export interface Verdict {
  /** `idle`: there was no request. `quiet`: there were very few, without errors. `open`: more are needed. */
  readonly is: 'failing' | 'slow' | 'open' | 'quiet' | 'idle' | 'good'
  readonly reason: string
}

/** Kullback-Leibler divergence of two Bernoulli distributions. */
const divergence = (q: number, p: number): number =>
  (q === 0 ? 0 : q * Math.log(q / p)) + (q === 1 ? 0 : (1 - q) * Math.log((1 - q) / (1 - p)))

const shareOf = ({ requests, errors }: GroupFigures): number => (requests === 0 ? 0 : Math.min(1, errors / requests))
const answersOf = ({ requests, errors }: GroupFigures): number => requests - errors

/** @param open - requests of the new revision that have not ended, and so are in no figure yet */
export function judge(now: GroupFigures, before: GroupFigures, open = 0): Verdict {
  const share = shareOf(now)
  const usual = shareOf(before)
  // The old error rate is itself only a sample, so two standard errors are added.
  const allowed = usual + NOISE + 2 * Math.sqrt((usual * (1 - usual)) / Math.max(1, before.requests))
  const isWorse = now.errors >= ERRORS_MIN && share >= usual + WORSE && share > allowed
  if (isWorse && now.requests * divergence(share, allowed) >= EVIDENCE) {
    const earlier = before.requests === 0 ? '' : `, and ${before.errors} of ${before.requests} before`
    return { is: 'failing', reason: `${now.errors} of ${now.requests} requests have failed${earlier}` }
  }
  const ms = now.medianMs ?? 0
  const usualMs = before.medianMs ?? Number.POSITIVE_INFINITY
  const isSlower = answersOf(before) >= ANSWERS_MIN && ms > SLOWER.factor * usualMs && ms > usualMs + SLOWER.ms
  if (isSlower && answersOf(now) >= ANSWERS_MIN)
    return { is: 'slow', reason: `the median request takes ${Math.round(ms)} ms, and ${Math.round(usualMs)} ms before` }
  if (now.requests + open <= QUIET_MAX && now.errors === 0 && !isSlower)
    return { is: now.requests + open === 0 ? 'idle' : 'quiet', reason: '' }
  const bad = usual + BAD
  const isGood = !isSlower && share < usual + WORSE && (bad >= 1 || now.requests * divergence(share, bad) >= EVIDENCE)
  return { is: isGood ? 'good' : 'open', reason: '' }
}
