/** Routes that nginx refuses. They are left out until they change, or until a later test accepts them. Pure. */
import type { Route } from '../routes/route.ts'
import { findRefused } from './config-test.ts'

/** The cause may be gone, such as a missing file of certificates. */
const RETEST_MS = 300_000

export class RefusedRoutes {
  /** Reasons by the text of the route. */
  #reasons: ReadonlyMap<string, string> = new Map()
  #retestMs = 0

  /** Why nginx refuses a route; null when it does not. */
  reason (route: Route): string | null {
    return this.#reasons.size === 0 ? null : this.#reasons.get(JSON.stringify(route)) ?? null
  }

  /** Milliseconds until refused routes must be tested again; null when there are none. */
  waitMs (nowMs: number): number | null {
    return this.#reasons.size === 0 ? null : Math.max(0, this.#retestMs - nowMs)
  }

  /**
   * Test routes, without those that were refused a short time ago.
   *
   * @param test - returns why nginx refuses a configuration with some routes
   * @returns whether it refuses any that were tested
   */
  async test (
    routes: readonly Route[], test: (routes: readonly Route[]) => Promise<string | null>, nowMs: number
  ): Promise<boolean> {
    const left = nowMs >= this.#retestMs ? [] : routes.filter(route => this.reason(route) !== null)
    const tested = left.length === 0 ? routes : routes.filter(route => this.reason(route) === null)
    const refused = await findRefused(tested, test)
    if (left.length === 0) this.#retestMs = nowMs + RETEST_MS
    this.#reasons = new Map([
      ...left.map(route => [JSON.stringify(route), this.reason(route) ?? ''] as const),
      ...[...refused].map(([route, reason]) => [JSON.stringify(route), reason] as const)
    ])
    return refused.size > 0
  }
}
