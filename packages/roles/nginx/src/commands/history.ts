/** The last day of routes on one balancer: for `hivemind route stats --last`, and as an ask for charts. */
import type { RouteHistoryRow } from '@hivemind/contracts'
import { defineAsk } from '@hivemind/role'
import * as z from 'zod'
import type { WebProxy } from '../proxy.ts'
import type { ProxyContext } from '../view.ts'
import { findRow, type RouteAsks, routeOption } from './lookup.ts'

const HOUR_MS = 3_600_000

export const lastHours = z.int().min(1).max(24)

export async function updateHistory(proxy: WebProxy, { view }: ProxyContext): Promise<void> {
  const routes = new Map(view.routes.map(route => [route.name, route]))
  const candidates = proxy.candidatesOf(view)
  await proxy.history.update(name => {
    const route = routes.get(name)
    const ms = route === undefined ? null : proxy.tests.baselineOf(route, candidates)
    return ms === null ? null : Math.round(ms * 10) / 10
  })
}

const historyInput = z.strictObject({
  route: routeOption.optional(),
  lastHours: lastHours.default(24),
  lastSeconds: z
    .int()
    .min(1)
    .max(3_600)
    .optional()
    .describe('Time range in seconds, in ten-second intervals. Overrides lastHours.')
})

/** The time slots of one route, or, if the input names no route, one sum for each route. */
async function readHistory(
  { route, lastHours, lastSeconds }: z.output<typeof historyInput>,
  proxy: WebProxy,
  context: ProxyContext
): Promise<readonly RouteHistoryRow[]> {
  const row = route === undefined ? undefined : await findRow(route, context)
  await updateHistory(proxy, context)
  const now = Date.now()
  const [slots, from] =
    lastSeconds === undefined
      ? [proxy.history.slots, now - lastHours * HOUR_MS]
      : [proxy.history.recentSlots, now - lastSeconds * 1_000]
  return row === undefined ? slots.sums(from, now) : slots.rowsOf(row.name, from, now)
}

/** The rows of `route stats`, for the last hours. */
export const recentStatistics = async (hours: number, proxy: WebProxy, context: ProxyContext) =>
  (await readHistory({ lastHours: hours }, proxy, context)).map(({ route, requests, errors, limited, ...times }) => ({
    route,
    requests,
    errors,
    limited,
    'mean-ms': times.meanMs,
    'p50-ms': times.medianMs,
    'p99-ms': times.p99Ms
  }))

export const historyAsks = (proxy: WebProxy): RouteAsks => ({
  'route-history': defineAsk(historyInput, async (input, context) => await readHistory(input, proxy, context), {
    reads: true,
    local: true
  })
})
