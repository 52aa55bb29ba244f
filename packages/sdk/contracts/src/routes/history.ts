/** The request statistics of routes for the last day. Each balancer keeps its own, and readers add them up. Pure. */

/** The histories of routes and of pools have the same slots, so that their charts line up. */
export const HISTORY_SLOT_MS = 300_000

/** The requests of a route in one slot, or in several together. */
export interface RouteHistoryRow {
  readonly route: string
  /** When the first slot began, such as 2027-01-05T08:05:00.000Z. The latest one has not ended. */
  readonly at: string
  readonly requests: number
  readonly perSecond: number
  /** The requests that got a status of 500 or more. */
  readonly errors: number
  /** The requests over the rate limit, which `requests` does not include. */
  readonly limited: number
  /** The times until the end of the answer; null without requests. */
  readonly meanMs: number | null
  readonly medianMs: number | null
  readonly p99Ms: number | null
  /** Null for a route without a test. */
  readonly baselineMs: number | null
  /** A histogram of the times. Bucket n counts the requests of up to 1.5 ^ n milliseconds, rounded. */
  readonly times: Readonly<Record<string, number>>
}

type Times = RouteHistoryRow['times']

const tenths = (value: number): number => Math.round(value * 10) / 10
const classEndMs = (number: number): number => (number === 0 ? 0 : Math.round(1.5 ** number))
const sumOf = (numbers: readonly number[]): number => numbers.reduce((sum, one) => sum + one, 0)

export function addTimes(all: readonly Times[]): Times {
  const sum: Record<string, number> = {}
  for (const [number, count] of all.flatMap(times => Object.entries(times))) sum[number] = (sum[number] ?? 0) + count
  return sum
}

/** A quantile of a histogram, interpolated within its bucket; null if the histogram is empty. */
export function quantileOfTimes(times: Times, part: number): number | null {
  let left = sumOf(Object.values(times)) * part
  // JavaScript lists integer keys in ascending order.
  for (const [number, count] of Object.entries(times)) {
    const low = classEndMs(Number(number) - 1)
    const high = classEndMs(Number(number))
    if (count > 0 && left <= count) return tenths(low + ((high - low) * left) / count)
    left -= count
  }
  return null
}

/** The rows of all balancers, as one for each route and time, the oldest first. */
export function mergeRouteHistories(rows: readonly RouteHistoryRow[]): readonly RouteHistoryRow[] {
  return [...Map.groupBy(rows, ({ at, route }) => `${at} ${route}`)]
    .sort(([one], [other]) => (one < other ? -1 : 1))
    .map(([, same]) => {
      const total = (of: (row: RouteHistoryRow) => number): number => sumOf(same.map(of))
      const requests = total(row => row.requests)
      const times = addTimes(same.map(row => row.times))
      const baselines = same.flatMap(({ baselineMs }) => baselineMs ?? [])
      return {
        route: same[0]?.route ?? '',
        at: same[0]?.at ?? '',
        requests,
        perSecond: Math.round(total(row => row.perSecond) * 1_000) / 1_000,
        errors: total(row => row.errors),
        limited: total(row => row.limited),
        meanMs: requests === 0 ? null : tenths(total(row => (row.meanMs ?? 0) * row.requests) / requests),
        medianMs: quantileOfTimes(times, 0.5),
        p99Ms: quantileOfTimes(times, 0.99),
        baselineMs: baselines.length === 0 ? null : tenths(sumOf(baselines) / baselines.length),
        times
      }
    })
}
