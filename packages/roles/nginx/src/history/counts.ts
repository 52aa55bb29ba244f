/** Sums and differences of what nginx counts for a route. Pure. */
import { addTimes } from '@hivemind/contracts'
import type { Counts } from '../routes/inspection.ts'

export type RequestCounts = Pick<Counts, 'requests' | 'errors' | 'limited' | 'ms' | 'times'>

export const NO_COUNTS: RequestCounts = { requests: 0, errors: 0, limited: 0, ms: 0, times: {} }

/** nginx forgets counts when its memory is full, so one may be lower than before. */
export function countsSince (before: RequestCounts, now: RequestCounts): RequestCounts {
  const more = (name: Exclude<keyof RequestCounts, 'times'>): number => Math.max(0, now[name] - before[name])
  const times = Object.entries(now.times).map(
    ([number, count]) => [number, count - (before.times[number] ?? 0)] as const
  )
  return {
    requests: more('requests'), errors: more('errors'), limited: more('limited'), ms: more('ms'),
    times: Object.fromEntries(times.filter(([, count]) => count > 0))
  }
}

export function sumOfCounts (all: readonly RequestCounts[]): RequestCounts {
  const sum = (name: Exclude<keyof RequestCounts, 'times'>): number => all.reduce((sum, one) => sum + one[name], 0)
  return {
    requests: sum('requests'), errors: sum('errors'), limited: sum('limited'), ms: sum('ms'),
    times: addTimes(all.map(({ times }) => times))
  }
}
