/** How many machines a service needs, from the requests that come or are forecast and what a machine carries. Pure. */
import * as z from 'zod'
import { METHODS } from './forecast.ts'

const amount = z.number().min(0)
/** All loads are requests a second. */
export const demand = z.object({
  perSecond: amount,
  /** The highest load within the idle time of the pool. */
  peak: amount,
  /** The load at which a machine gets slow. */
  capacity: z.number().positive(),
  origin: z.enum(['measured', 'calibrated']),
  /** Nodes outside the pool that serve as well; each counts as a machine. */
  outside: z.int().min(0),
  /** Only one that has been better than none. */
  forecast: z.object({ method: z.enum(METHODS), perSecond: amount, minutes: amount, error: amount, naiveError: amount })
    .optional()
})
export type Demand = z.output<typeof demand>

/** A pool grows before its machines get more than this part of their capacity. */
export const GROW_AT = 0.9
/** It shrinks if they stay below this part. */
export const SHRINK_AT = 0.8

export const METHOD_TEXTS = { trend: 'the trend', days: 'earlier days', weeks: 'earlier weeks' }

/** A number of machines, and the measurements that it follows from. */
export interface Need { readonly machines: number, readonly why: string }

function needOf ({ capacity, origin, outside, forecast }: Demand, load: number, part: number): Need {
  const isAhead = forecast !== undefined && forecast.perSecond > load
  const machines = Math.max(1, Math.ceil((isAhead ? forecast.perSecond : load) / (capacity * part)) - outside)
  const ahead = !isAhead ? ''
    : `, and ${forecast.perSecond} ± ${forecast.error} in ${forecast.minutes} minutes by ${METHOD_TEXTS[forecast.method]},`
  const others = outside === 0 ? '' : ` beside ${outside} other nodes`
  return {
    machines,
    why: `${load} requests a second${ahead} need ${machines} machines${others}, as each carries ${capacity} (${origin})`
  }
}

/** With fewer machines, the pool grows. */
export const leastFor = (known: Demand): Need => needOf(known, known.perSecond, GROW_AT)
/** With more, it shrinks. */
export const mostFor = (known: Demand): Need => needOf(known, known.peak, SHRINK_AT)
