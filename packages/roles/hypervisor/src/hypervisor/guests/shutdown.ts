/** Asks a guest to shut down, and decides when it has had enough time. */

/** A guest may miss the first request while it boots. */
const ASK_AGAIN_MS = 5_000

export class ShutdownRequests {
  #last: { readonly run: number; readonly firstMs: number; readonly atMs: number } | null = null

  /** @returns what to do now for a guest that runs for this start */
  next(run: number, limitMs: number): 'ask' | 'wait' | 'give-up' {
    const now = performance.now()
    if (this.#last?.run !== run) this.#last = { run, firstMs: now, atMs: now }
    else if (now - this.#last.firstMs > limitMs) return 'give-up'
    else if (now - this.#last.atMs < ASK_AGAIN_MS) return 'wait'
    this.#last = { ...this.#last, atMs: now }
    return 'ask'
  }

  /** Forget the requests, so that the next shutdown gets its full time. */
  reset(): void {
    this.#last = null
  }
}
