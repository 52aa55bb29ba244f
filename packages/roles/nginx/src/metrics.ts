/** Requests, errors and times of routes as metrics, from what nginx counts anyway. Pure. */
import { counter, type Distribution, gauge, histogram, type Metric } from '@hivemind/role'
import type { Counts, Statistics } from './control/statistics.ts'

/**
 * The classes of nginx's histogram that become buckets. Each bucket costs a series for each route, so only every second
 * class from 5 ms to 7.5 s is used.
 */
const BUCKET_CLASSES = [4, 6, 8, 10, 12, 14, 16, 18, 20, 22]

const NONE: Counts = { requests: 0, errors: 0, limited: 0, ms: 0, times: {} }

/** @param instances - the number of instances, by the name of each route that is served */
export function proxyMetrics(
  instances: ReadonlyMap<string, number>,
  { classes, routes }: Statistics
): readonly Metric[] {
  const counted = new Map(Object.entries(routes))
  // The busiest routes come first, so that they are kept if there are too many samples.
  const rows = [...instances.keys()]
    .map(route => [{ route }, counted.get(route) ?? NONE] as const)
    .sort(([, one], [, other]) => other.requests - one.requests)
  const each = (field: 'requests' | 'errors' | 'limited') =>
    rows.map(([labels, counts]) => [labels, counts[field]] as const)
  return [
    counter('requests', 'Requests to a route, excluding those over its rate limit.', each('requests')),
    counter('errors', 'Requests with a status of 500 or higher, per route.', each('errors')),
    counter('limited', 'Requests over the rate limit of a route.', each('limited')),
    gauge(
      'instances',
      "Instances that receive a route's requests.",
      rows.map(([labels]) => [labels, instances.get(labels.route) ?? 0])
    ),
    histogram(
      'request_duration_seconds',
      'Time from the start of a request to its end.',
      BUCKET_CLASSES.map(number => (classes[number - 1] ?? 0) / 1_000),
      rows.map(([labels, counts]) => [labels, distributionOf(counts)])
    )
  ]
}

function distributionOf({ times, ms }: Counts): Distribution {
  const counts = [...BUCKET_CLASSES, Infinity].map((last, index) =>
    Object.entries(times).reduce(
      (sum, [number, count]) =>
        Number(number) > (BUCKET_CLASSES[index - 1] ?? 0) && Number(number) <= last ? sum + count : sum,
      0
    )
  )
  return { counts, sum: ms / 1_000 }
}
