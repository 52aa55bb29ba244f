/** The timers of a role: a time at which it reconciles again, and what it does at intervals. */

/** A timer waits at most that long, so that it follows when the clock is set. */
const TIMER_MS_MAX = 60_000

/** Calls a function at a time of the clock. */
export class Alarm {
  readonly #ring: () => void
  #timer: NodeJS.Timeout | null = null
  #atMs = Infinity

  constructor (ring: () => void) { this.#ring = ring }

  /** When it rings; `Infinity` if it is not set. */
  get atMs (): number { return this.#atMs }

  /** Ring at that time, or earlier if that was asked for. */
  set (atMs: number): void {
    if (atMs >= this.#atMs) return
    this.#atMs = atMs
    this.#wait()
  }

  clear (): void {
    this.#atMs = Infinity
    if (this.#timer !== null) clearTimeout(this.#timer)
    this.#timer = null
  }

  #wait (): void {
    if (this.#timer !== null) clearTimeout(this.#timer)
    const leftMs = this.#atMs - Date.now()
    this.#timer = setTimeout(() => {
      if (Date.now() < this.#atMs) return this.#wait()
      this.clear()
      this.#ring()
    }, Math.max(0, Math.min(leftMs, TIMER_MS_MAX)))
  }
}
