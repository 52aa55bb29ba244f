/**
 * Makes a rate limit apply to all balancers together. Each balancer broadcasts how much it has admitted from each
 * client, and the others count that against the same client.
 */

import { parseRate } from '@hivemind/contracts'
import type { Context, Self } from '@hivemind/role'
import * as z from 'zod'
import type { Route } from '../routes/route.ts'
import type { View } from '../view.ts'
import { askNginx } from './client.ts'

/** The topic of the reports. */
export const ADMITTED = 'route-admitted'

/** As in `rate_limit.lua`: the clients of a report, and for how long requests wait to be reported. */
const CLIENTS_MAX = 400
const REPORTED_WITHIN_SECONDS = 2
/** How long a node stays in the problem `false-report` after an impossible report. */
const NAMED_MS = 300_000

/** Seconds of the limit that each client has used, by a digest of the client. */
const report = z.record(z.string().regex(/^[0-9a-f]{16}$/), z.number().min(0))
type Report = z.output<typeof report>

/** Broadcast the requests since the last report. A lost report is not repeated; the others then admit a little more. */
export async function reportAdmitted({ view, broadcast }: Context<unknown, View>): Promise<void> {
  if (!view.routes.some(({ rate }) => rate !== '')) return
  const { text } = await askNginx('GET', '/admitted')
  if (text !== '{}') await broadcast(ADMITTED, JSON.parse(text)).catch(() => {})
}

/** The seconds in which the slowest token bucket of any route refills; 0 if no route has a rate limit. Pure. */
export const longestRefillSeconds = (routes: ReadonlyArray<Pick<Route, 'rate' | 'burst'>>): number =>
  routes
    .filter(({ rate }) => rate !== '')
    .reduce((longest, { rate, burst }) => {
      const { count, seconds } = parseRate(rate)
      return Math.max(longest, ((burst || count) * seconds) / count)
    }, 0)

/**
 * Whether an honest balancer could have sent a report. A forged one could lock clients out. Each worker may admit one
 * last request beyond the limit, so twice the limit is accepted. Pure.
 */
export function isPlausibleReport(admitted: Report, bucketSeconds: number): boolean {
  const used = Object.values(admitted)
  return used.length <= CLIENTS_MAX && used.every(seconds => seconds <= 2 * (bucketSeconds + REPORTED_WITHIN_SECONDS))
}

/** Passes the reports of other balancers to nginx, unless they are impossible. */
export class AdmittedElsewhere {
  /** When each node has last reported too much, by its name. */
  readonly #exaggeratedMs = new Map<string, number>()
  readonly #buckets = new WeakMap<View['routes'], number>()

  get exaggerating(): readonly string[] {
    for (const [node, atMs] of this.#exaggeratedMs)
      if (performance.now() - atMs > NAMED_MS) this.#exaggeratedMs.delete(node)
    return [...this.#exaggeratedMs.keys()]
  }

  async receive(
    value: unknown,
    from: Self,
    { self, view: { routes, balancers } }: Context<unknown, View>
  ): Promise<void> {
    const bucketSeconds = this.#buckets.get(routes) ?? longestRefillSeconds(routes)
    this.#buckets.set(routes, bucketSeconds)
    if (from.id === self.id || bucketSeconds === 0 || !balancers.some(({ name }) => name === from.name)) return
    const admitted = report.parse(value)
    if (!isPlausibleReport(admitted, bucketSeconds)) return void this.#exaggeratedMs.set(from.name, performance.now())
    const query = new URLSearchParams({ node: from.name, balancers: String(balancers.length) })
    await askNginx('PUT', `/admitted-elsewhere?${query}`, JSON.stringify(admitted))
  }
}
