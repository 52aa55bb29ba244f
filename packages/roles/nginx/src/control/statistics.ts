/**
 * Reads what nginx has counted for each route since its start: requests, errors, times, and the slow paths that
 * `lua/slow_paths.lua` has found. It also adds and subtracts such counts, and formats them for `route stats`.
 */

import { addTimes, isStream } from '@hivemind/contracts'
import { balancingJsonOf, detectsSlowPaths } from '../nginx/upstreams.ts'
import type { Route } from '../routes/route.ts'
import { askNginx } from './client.ts'

export interface Counts {
  readonly requests: number
  readonly errors: number
  /** Requests over the rate limit. They are not counted in `requests`. */
  readonly limited: number
  /** Other nodes whose reports have counted against the last client that was limited. */
  readonly reporters?: string
  /** Requests that another cluster has answered, and that one has sent here. Both are among `requests`. */
  readonly away?: number
  readonly received?: number
  readonly ms: number
  /** A histogram of response times: the number of requests in each class of `Statistics.classes`. */
  readonly times: Readonly<Record<string, number>>
}

export interface Statistics {
  /** Upper end of each class in milliseconds. */
  readonly classes: readonly number[]
  readonly routes: Readonly<Record<string, Counts>>
}

/** A quantile of the response times, rounded up to the end of its class. Pure. */
export function quantile({ requests, times }: Counts, classes: readonly number[], part: number): number {
  let count = 0
  for (const [index, ms] of classes.entries()) {
    count += times[String(index + 1)] ?? 0
    if (count >= requests * part) return ms
  }
  return classes.at(-1) ?? 0
}

export const readCounts = async (): Promise<Statistics> =>
  JSON.parse((await askNginx('GET', '/statistics')).text) as Statistics

/** Requests of each route since nginx has started. */
export async function readStatistics(served: readonly Route[]) {
  const [{ classes, routes }, slowPaths] = await Promise.all([readCounts(), readSlowPaths(served)])
  return Object.entries(routes)
    .map(([route, counts]) => ({
      route,
      requests: counts.requests,
      errors: counts.errors,
      limited: counts.limited,
      'mean-ms': Math.round(counts.ms / Math.max(1, counts.requests)),
      'p50-ms': quantile(counts, classes, 0.5),
      'p99-ms': quantile(counts, classes, 0.99),
      'sent-away': counts.away ?? 0,
      received: counts.received ?? 0,
      'limited-by': counts.reporters ?? '',
      ...slowPathFields(slowPaths.get(route))
    }))
    .sort((one, other) => other.requests - one.requests)
}

export type RequestCounts = Pick<Counts, 'requests' | 'errors' | 'limited' | 'ms' | 'times'>

export const NO_COUNTS: RequestCounts = { requests: 0, errors: 0, limited: 0, ms: 0, times: {} }

/** The difference between two readings. It is never negative, although nginx forgets counts when its memory is full. */
export function countsSince(before: RequestCounts, now: RequestCounts): RequestCounts {
  const more = (name: Exclude<keyof RequestCounts, 'times'>): number => Math.max(0, now[name] - before[name])
  const times = Object.entries(now.times).map(
    ([number, count]) => [number, count - (before.times[number] ?? 0)] as const
  )
  return {
    requests: more('requests'),
    errors: more('errors'),
    limited: more('limited'),
    ms: more('ms'),
    times: Object.fromEntries(times.filter(([, count]) => count > 0))
  }
}

export function sumOfCounts(all: readonly RequestCounts[]): RequestCounts {
  const sum = (name: Exclude<keyof RequestCounts, 'times'>): number => all.reduce((sum, one) => sum + one[name], 0)
  return {
    requests: sum('requests'),
    errors: sum('errors'),
    limited: sum('limited'),
    ms: sum('ms'),
    times: addTimes(all.map(({ times }) => times))
  }
}

const OBSTACLES = {
  sticky: 'clients are pinned to their instances',
  'side-by-side': 'instances answer requests concurrently',
  'given-up': 'responses got slower while they were separated',
  'no-waits': 'they do not delay other requests',
  'too-few': 'too few instances'
}

/** The number of slow paths that fit into a cell of the table. */
const NAMED_MAX = 3

export interface SlowPaths {
  /** Milliseconds by method and path. */
  readonly paths: Readonly<Record<string, number>>
  /** The share of the route's work that the slow paths cause, from 0 to 1. */
  readonly share: number
  /** The IDs of the instances that get the slow paths. Lua encodes an empty list as an object. */
  readonly apart: readonly string[] | Readonly<Record<string, never>>
  readonly instances: number
  readonly obstacle?: keyof typeof OBSTACLES
}

/**
 * The slow paths by the name of their route. There are none while nginx has the configuration of an earlier release.
 */
async function readSlowPaths(routes: readonly Route[]): Promise<ReadonlyMap<string, SlowPaths>> {
  const plans = routes.filter(route => !isStream(route) && detectsSlowPaths(route)).map(balancingJsonOf)
  const { status, text } = await askNginx('PUT', '/slow-paths', `[${plans.join(',')}]`)
  return new Map(status === 200 ? Object.entries(JSON.parse(text) as Record<string, SlowPaths>) : [])
}

/** The columns of `route stats` about slow paths: as text for the table, and as lists for JSON. Pure. */
function slowPathFields(found: SlowPaths | undefined) {
  const slow = Object.entries(found?.paths ?? {})
    .map(([path, ms]) => ({ path, ms: Math.round(ms) }))
    .sort((one, other) => other.ms - one.ms)
  const named = slow.slice(0, NAMED_MAX).map(({ path, ms }) => `${path} (${ms} ms)`)
  const more = slow.length > NAMED_MAX ? ` and ${slow.length - NAMED_MAX} more` : ''
  return {
    'slow-paths': `${named.join(', ')}${more}`,
    'kept-apart': found === undefined ? '' : separationText(found),
    slow,
    'slow-instances': Object.values(found?.apart ?? [])
  }
}

const separationText = ({ share, apart, instances, obstacle }: SlowPaths): string =>
  obstacle === undefined
    ? `on ${Object.keys(apart).length} of ${instances} instances, for ${Math.round(share * 100)} % of the work`
    : `no: ${OBSTACLES[obstacle]}`

/** What has happened on all routes between two readings of their counts. */
export interface Activity {
  readonly hasRequests: boolean
  /** The most bytes that had arrived of a request that nginx itself has failed; null if it has failed none. */
  readonly failedBytes: number | null
}

export const NO_ACTIVITY: Activity = { hasRequests: false, failedBytes: null }
