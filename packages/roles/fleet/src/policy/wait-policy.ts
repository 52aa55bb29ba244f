/**
 * Autoscaling by response times, here called waits. A pool grows while the median of a route stays above a multiple of
 * its baseline, which is its response time without load. It stops growing when the last machines did not help, and
 * shrinks when fewer machines would carry the requests. Pure.
 *
 * Once the capacity of a machine is known, the number of machines is also computed from the demand: the requests that
 * arrive or are forecast.
 *
 * An overloaded service may answer nothing, because it works on requests whose clients have left. So abandoned requests
 * count as load, and as slow. A hung database looks the same, so they alone justify only a limited growth.
 */
import * as z from 'zod'

/** The load when a pool grew last, before its new machines. */
export interface Growth {
  readonly machines: number
  readonly perSecond: number
  readonly medianMs: number
}

const amount = z.number().min(0)

/** Requests that waited for longer than the target of their route, and got no answer. */
export const abandoned = z.object({
  /** On all routes of the service. */
  perSecond: amount,
  /** Their part of the requests to the slowest route, and their median wait there. */
  share: amount,
  medianMs: amount
})
export type Abandoned = z.output<typeof abandoned>

/** The pool before its clients began to give up: its machines, and the most that they had lately answered a second. */
export const beforeOverload = z.object({ machines: amount, perSecond: amount })
export type BeforeOverload = z.output<typeof beforeOverload>

/** What the balancers report about the service of a pool. */
export interface Waits {
  /** The route that is slowest, compared with its baseline. */
  readonly route: string
  /** Of its answers; null after too few. */
  readonly medianMs: number | null
  /** Null while none is measured. */
  readonly baselineMs: number | null
  /** Requests to the service that were answered a second. */
  readonly perSecond: number
  /** Absent for none. */
  readonly abandoned?: Abandoned | undefined
  /** Absent unless the service is overloaded, or was lately. */
  readonly beforeOverload?: BeforeOverload | undefined
  /** Open requests. */
  readonly open: number
  /** Since when the route has been slow, in milliseconds since 1970; null when it is not. */
  readonly slowSince: number | null
  /** Null if the pool has never grown because of response times. */
  readonly growth: Growth | null
  /** Absent while the capacity of a machine is not known. */
  readonly demand?: Demand | undefined
  /** Why the answers may understate the demand; absent if nothing points to an outage. */
  readonly outage?: string | undefined
}

export interface WaitPolicy {
  readonly waitMultiplier: number
  readonly slowSeconds: number
  readonly ceilingMs?: number | undefined
}

/** How many machines more or fewer the policy wants, and why. */
export interface Proposal {
  readonly more: number
  readonly why: string
  /** The most weight that a drained machine may have; absent for any. */
  readonly surplus?: number
}

/** The time that a balancer's report covers: `WINDOW_SECONDS` in `monitoring/wait-reports.ts` of the role `nginx`. */
export const REPORTED_MS = 6_000
/** A new machine has helped if the median is lower, or more requests are answered, by so much. */
const HELPED = 0.05
/** If a route becomes slow so long after the last growth, it was fast meanwhile, so the machines have helped. */
const JUDGED_MS = 600_000
/** A slow pool grows by this share of its machines, because the effect of fewer could not be measured. */
const STEP = 0.25
/** A pool shrinks if its load for each machine stays below this part of the one at which it was slow. */
export const SHRINK_AT_OF_SLOW_LOAD = 0.7
/** While most clients give up, a pool grows to at most this many times its earlier size. */
export const OVERLOAD_GROWTH_MAX = 4
/** If this part of the requests is abandoned, the few answers say nothing about the machines. */
const UNANSWERED_SHARE = 0.9

export type Target = Pick<WaitPolicy, 'waitMultiplier' | 'ceilingMs'>

/** The median above which a route is slow. */
export const targetMsOf = (baselineMs: number, { waitMultiplier, ceilingMs }: Target): number =>
  Math.min(baselineMs * waitMultiplier, ceilingMs || Infinity)

type Times = Pick<Waits, 'medianMs' | 'baselineMs' | 'abandoned'>

/** Whether most clients of the slowest route give up. */
export const isOverloaded = ({ abandoned }: Pick<Waits, 'abandoned'>): boolean => (abandoned?.share ?? 0) > 0.5
export const isUnanswered = ({ abandoned }: Pick<Waits, 'abandoned'>): boolean =>
  (abandoned?.share ?? 0) >= UNANSWERED_SHARE

export const isSlow = ({ medianMs, baselineMs, abandoned }: Times, target: Target): boolean =>
  isOverloaded({ abandoned }) || (medianMs !== null && baselineMs !== null && medianMs > targetMsOf(baselineMs, target))

/** The most machines that the present overload justifies. */
export const overloadLimitOf = (waits: Waits): number =>
  isOverloaded(waits) ? OVERLOAD_GROWTH_MAX * (waits.beforeOverload?.machines ?? Infinity) : Infinity

/** Machines, counted by their weight. */
export interface Supply {
  /** `ready` machines carry requests, and `arriving` machines soon will. */
  readonly ready: number
  readonly arriving: number
  /** When the newest one became ready. */
  readonly changedAt: number
}

export function proposeByWaits(policy: WaitPolicy, waits: Waits, supply: Supply, now: number): Proposal {
  const { route, medianMs, baselineMs, open } = waits
  if (baselineMs === null) return { more: 0, why: `route ${route} has no baseline` }
  if (medianMs === null && open > 0 && !isOverloaded(waits))
    return { more: 0, why: `route ${route} has too few answers` }
  const proposal = followLoad(policy, waits, supply, `route ${route}: ${timesText(waits, baselineMs, policy)}`, now)
  const limit = overloadLimitOf(waits)
  const room = Math.max(0, limit - supply.ready - supply.arriving)
  if (proposal.more <= room) return proposal
  return { more: room, why: `${proposal.why}; without more answers, it grows to at most ${limit} machines` }
}

function timesText(waits: Waits, baselineMs: number, policy: WaitPolicy): string {
  const { medianMs, abandoned } = waits
  if (abandoned !== undefined && isOverloaded(waits))
    return `${Math.round(abandoned.share * 100)} % of the requests are abandoned after ${abandoned.medianMs} ms`
  const measured = `${medianMs === null ? 'no requests' : `median ${medianMs} ms`}, baseline ${baselineMs} ms`
  const { waitMultiplier, ceilingMs } = policy
  const limit =
    targetMsOf(baselineMs, policy) === ceilingMs ? `the ceiling of ${ceilingMs} ms` : `${waitMultiplier} times that`
  return isSlow(waits, policy) ? `${measured}, above ${limit}` : measured
}

/** For growing, the larger of what response times and the demand ask for wins. A slow pool never shrinks. */
function followLoad(policy: WaitPolicy, waits: Waits, supply: Supply, why: string, now: number): Proposal {
  const { demand } = waits
  const proposal = isSlow(waits, policy) ? grow(policy, waits, supply, why, now) : shrink(waits, supply.ready, why)
  if (demand === undefined) return proposal
  const need = withBacklog(minimumFor(demand), waits)
  const more = need.machines - supply.ready - supply.arriving
  return more > Math.max(0, proposal.more) ? { more, why: `${why}; ${need.why}` } : proposal
}

function grow(
  { slowSeconds }: WaitPolicy,
  waits: Waits,
  { ready, arriving, changedAt }: Supply,
  slow: string,
  now: number
): Proposal {
  if (arriving > 0) return { more: 0, why: `${slow}; ${arriving} machines are on their way` }
  if (now - Math.max(waits.slowSince ?? now, changedAt + REPORTED_MS) < slowSeconds * 1_000)
    return { more: 0, why: `${slow}, for less than ${slowSeconds} s` }
  if (!hasHelped(waits, ready, changedAt))
    return { more: 0, why: `${slow}; the last machine helped by less than ${HELPED * 100} %` }
  const step = Math.max(1, Math.floor(ready * STEP))
  const need = estimateNeed(waits)
  return need !== null && need.machines - ready > step
    ? { more: need.machines - ready, why: `${slow}; ${need.why}` }
    : { more: step, why: slow }
}

/**
 * Without answers no capacity can be measured, and the machines of each small step would be overloaded in turn. But the
 * pool was busy just before, so its last answers give an estimate.
 */
function estimateNeed(waits: Waits): Need | null {
  const { beforeOverload: before, abandoned, perSecond, demand } = waits
  if (!isUnanswered(waits) || demand !== undefined || before === undefined || before.perSecond === 0) return null
  const load = Math.round(perSecond + (abandoned?.perSecond ?? 0))
  // If the load has not risen, the service probably hangs, and its earlier answers were far from its capacity.
  if (load * SHRINK_AT <= before.perSecond) return null
  const machines = Math.ceil((before.machines * load) / (before.perSecond * GROW_AT))
  const why = `${load} requests a second need ${machines} machines, as ${before.machines} answered ${before.perSecond}`
  return withBacklog({ machines, why }, waits)
}

/** Overloaded machines that answer nothing are busy with their backlog for minutes, so new ones must carry the load. */
function withBacklog(need: Need, waits: Waits): Need {
  const busy = waits.beforeOverload?.machines ?? Infinity
  if (!isUnanswered(waits) || need.machines <= busy) return need
  return { machines: need.machines + busy, why: `${need.why}, beside ${busy} with a backlog` }
}

/** Only answers show whether machines have helped. Without answers, `overloadLimitOf` ends the growth. */
export function hasHelped(waits: Waits, ready: number, changedAt: number): boolean {
  const { growth, medianMs, perSecond, slowSince } = waits
  if (isUnanswered(waits)) return true
  if (growth === null || ready <= growth.machines || (slowSince ?? 0) > changedAt + JUDGED_MS) return true
  return (medianMs ?? 0) <= growth.medianMs * (1 - HELPED) || perSecond >= growth.perSecond * (1 + HELPED)
}

/** Shrink by one machine at a time, so that an overestimated capacity shows before many machines are gone. */
function shrink({ growth, perSecond, demand, outage }: Waits, ready: number, why: string): Proposal {
  if (outage !== undefined) return { more: 0, why: `${why}; it keeps its machines, because ${outage}` }
  const each = growth === null ? Infinity : growth.perSecond / growth.machines
  // Another order of the operations rounds differently, and recorded decisions would not replay.
  let machines = ready
  while (machines > 1 && perSecond / (machines - 1) <= each * SHRINK_AT_OF_SLOW_LOAD) machines--
  const need =
    demand !== undefined
      ? maximumFor(demand)
      : { machines, why: `${perSecond} requests a second need fewer than ${ready} machines` }
  return ready > need.machines
    ? { more: -1, surplus: ready - need.machines, why: `${why}; ${need.why}` }
    : { more: 0, why }
}

/** The methods of forecasting, which `demand/forecast.ts` explains. */
export const METHODS = ['trend', 'days', 'weeks'] as const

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
  /** Present only if the forecast has been more accurate than assuming a constant load. */
  forecast: z
    .object({ method: z.enum(METHODS), perSecond: amount, minutes: amount, error: amount, naiveError: amount })
    .optional()
})
export type Demand = z.output<typeof demand>

/** A pool grows before its machines get more than this part of their capacity. */
export const GROW_AT = 0.9
/** It shrinks if they stay below this part. */
export const SHRINK_AT = 0.8

export const METHOD_TEXTS = { trend: 'the trend', days: 'earlier days', weeks: 'earlier weeks' }

/** A number of machines, and the measurements that it follows from. */
export interface Need {
  readonly machines: number
  readonly why: string
}

function needOf({ capacity, origin, outside, forecast }: Demand, load: number, part: number): Need {
  const isAhead = forecast !== undefined && forecast.perSecond > load
  const machines = Math.max(1, Math.ceil((isAhead ? forecast.perSecond : load) / (capacity * part)) - outside)
  const ahead = !isAhead
    ? ''
    : `, and ${forecast.perSecond} ± ${forecast.error} in ${forecast.minutes} minutes by ${METHOD_TEXTS[forecast.method]},`
  const others = outside === 0 ? '' : ` beside ${outside} other nodes`
  return {
    machines,
    why: `${load} requests a second${ahead} need ${machines} machines${others}, as each carries ${capacity} (${origin})`
  }
}

/** The machines that the present demand needs. A pool with fewer grows. */
const minimumFor = (known: Demand): Need => needOf(known, known.perSecond, GROW_AT)
/** The machines that the recent peak justifies. A pool with more shrinks. */
const maximumFor = (known: Demand): Need => needOf(known, known.peak, SHRINK_AT)
