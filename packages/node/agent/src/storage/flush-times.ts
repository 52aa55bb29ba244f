/** How long the flushes of the log take: a histogram for the metrics, and the recent ones for the monitor. */
import { open, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { SLOW_FLUSH_MS } from '@hivemind/api/health'

const BOUNDS_MS = [1, 2.5, 5, 10, 25, 50, 100, 250, 500, 1_000, 2_500, 5_000, Infinity] as const
const RECENT_MAX = 5

export interface FlushHistogram {
  /** Each counts all flushes that took at most `boundMs`. */
  readonly buckets: ReadonlyArray<{ readonly boundMs: number; readonly count: number }>
  readonly sumMs: number
}

export class FlushTimes {
  readonly #probeFile: string
  readonly #buckets = BOUNDS_MS.map(boundMs => ({ boundMs, count: 0 }))
  readonly #recentMs: number[] = []
  readonly #listeners = new Set<(ms: number) => void>()
  #sumMs = 0
  #hasNews = false
  #isProbing = false

  constructor(dataDirectory: string) {
    this.#probeFile = join(dataDirectory, 'flush-probe')
  }

  /** A flush of the log has ended. */
  record(ms: number): void {
    for (const bucket of this.#buckets) if (ms <= bucket.boundMs) bucket.count++
    this.#sumMs += ms
    this.#hasNews = true
    this.#remember(ms)
    for (const listener of this.#listeners) listener(ms)
  }

  onFlush(listener: (ms: number) => void): void {
    this.#listeners.add(listener)
  }

  get histogram(): FlushHistogram {
    return { buckets: this.#buckets, sumMs: this.#sumMs }
  }

  /** The median of the last flushes, so that a pause of the process does not count; null before the first one. */
  get typicalMs(): number | null {
    return this.#recentMs.toSorted((one, other) => one - other)[(this.#recentMs.length - 1) >> 1] ?? null
  }

  /**
   * Flush a small file if a recent flush was slow, and the log had none since the last call. An idle node would
   * otherwise never learn whether its disk is slow, or has recovered. Never rejects.
   */
  async probeIfIdle(): Promise<void> {
    const isDue = !this.#hasNews && !this.#isProbing && this.#recentMs.some(ms => ms >= SLOW_FLUSH_MS)
    this.#hasNews = false
    if (!isDue) return
    this.#isProbing = true
    // Other checks report a disk that is full or fails.
    await this.#probe().catch(() => {})
    this.#isProbing = false
  }

  async #probe(): Promise<void> {
    try {
      await using file = await open(this.#probeFile, 'w', 0o600)
      await file.write('\n')
      const startedMs = performance.now()
      await file.datasync()
      this.#remember(performance.now() - startedMs)
    } finally {
      await rm(this.#probeFile, { force: true })
    }
  }

  #remember(ms: number): void {
    if (this.#recentMs.push(ms) > RECENT_MAX) this.#recentMs.shift()
  }
}
