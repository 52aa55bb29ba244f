/** The latest requests of each route, and how many of them have failed. Pure. */

/** Requests, those with a status of 500 or more, and the last such status. */
export interface Errors {
  readonly requests: number
  readonly errors: number
  readonly status: number
  /** Requests whose clients gave up waiting. */
  readonly abandoned?: number
}

/** The window is as short as it can be with so many requests, so that a busy route shows a change at once. */
const REQUESTS_MIN = 20
const WINDOW_MS = 300_000

interface Reading extends Errors { readonly atMs: number }

export class ErrorWindow {
  /** By route, the oldest first. Each has the last time at which the counts were so. */
  #readings = new Map<string, readonly Reading[]>()

  /** @param counts - since nginx has started, by route; other routes are forgotten */
  add (counts: Readonly<Record<string, Errors>>, atMs: number): void {
    this.#readings = new Map(Object.entries(counts).map(([route, now]) => {
      const before = (this.#readings.get(route) ?? [])
        .filter(one => one.requests < now.requests && atMs - one.atMs <= WINDOW_MS)
      const first = before.findLastIndex(({ requests }) => now.requests - requests >= REQUESTS_MIN)
      const hasRestarted = now.requests < (this.#readings.get(route)?.at(-1)?.requests ?? 0)
      return [route, [...hasRestarted ? [] : before.slice(Math.max(0, first)), { ...now, atMs }]]
    }))
  }

  /** @returns null when the route had no requests in the window */
  of (route: string): Errors | null {
    const readings = this.#readings.get(route) ?? []
    const [first, last] = [readings[0], readings.at(-1)]
    if (first === undefined || last === undefined || first === last) return null
    const abandoned = (last.abandoned ?? 0) - (first.abandoned ?? 0)
    return {
      requests: last.requests - first.requests, errors: last.errors - first.errors, status: last.status,
      ...abandoned > 0 && { abandoned }
    }
  }

  /** Its errors until the next reading have a known cause, and must not outlast it. */
  forget (route: string): void { this.#readings.delete(route) }
}
