/** Rate limits: a token bucket for each key. Pure: the time is an argument. */

export interface Rate {
  readonly perSecond: number
  /** How many may come at once after a pause. */
  readonly burst: number
}

interface Bucket {
  tokens: number
  atMs: number
}

export class RateLimit<Key> {
  readonly #rate: Rate
  /** The least recently used bucket comes first. Full buckets are forgotten. */
  readonly #buckets = new Map<Key, Bucket>()

  constructor(rate: Rate) {
    this.#rate = rate
  }

  /** Take a token. @returns false when there is none: the limit is reached */
  take(key: Key, nowMs: number): boolean {
    const isAllowed = this.allows(key, nowMs)
    if (isAllowed) this.charge(key, nowMs, 1)
    return isAllowed
  }

  /** Whether there is a token. */
  allows(key: Key, nowMs: number): boolean {
    return this.#tokensOf(key, nowMs) >= 1
  }

  /** Take tokens for something that has happened already. Those that are missing are a debt. */
  charge(key: Key, nowMs: number, count: number): void {
    const tokens = this.#tokensOf(key, nowMs) - count
    this.#buckets.delete(key)
    this.#buckets.set(key, { tokens, atMs: nowMs })
    this.#forgetFull(nowMs)
  }

  #tokensOf(key: Key, nowMs: number): number {
    const { perSecond, burst } = this.#rate
    const { tokens, atMs } = this.#buckets.get(key) ?? { tokens: burst, atMs: nowMs }
    return Math.min(burst, tokens + (Math.max(0, nowMs - atMs) * perSecond) / 1_000)
  }

  #forgetFull(nowMs: number): void {
    for (const key of this.#buckets.keys()) {
      if (this.#tokensOf(key, nowMs) < this.#rate.burst) return
      this.#buckets.delete(key)
    }
  }
}
