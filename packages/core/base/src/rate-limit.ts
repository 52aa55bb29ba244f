/** Rate limits: a token bucket for each key. Pure: the time is an argument. */

export interface Rate {
  readonly perSecond: number
  /** How many may come at once after a pause. */
  readonly burst: number
}

interface Bucket { tokens: number, atMs: number }

export class RateLimit<Key> {
  readonly #rate: Rate
  /** The least recently used bucket comes first. Full buckets are forgotten. */
  readonly #buckets = new Map<Key, Bucket>()

  constructor (rate: Rate) { this.#rate = rate }

  /** Take a token. @returns false when there is none: the limit is reached */
  take (key: Key, nowMs: number): boolean {
    const { perSecond, burst } = this.#rate
    const bucket = this.#buckets.get(key) ?? { tokens: burst, atMs: nowMs }
    const earned = Math.max(0, nowMs - bucket.atMs) * perSecond / 1_000
    const tokens = Math.min(burst, bucket.tokens + earned)
    this.#buckets.delete(key)
    this.#buckets.set(key, { tokens: tokens >= 1 ? tokens - 1 : tokens, atMs: nowMs })
    this.#forgetFull(nowMs - burst * 1_000 / perSecond)
    return tokens >= 1
  }

  #forgetFull (beforeMs: number): void {
    for (const [key, { atMs }] of this.#buckets) {
      if (atMs > beforeMs) return
      this.#buckets.delete(key)
    }
  }
}
