/** The load of a service, from the reports of all balancers. Pure. */

import type { RouteReport, ServiceReport } from '@hivemind/contracts'
import { medianOf } from '../demand/load-history.ts'
import {
  type Abandoned,
  isOverloaded,
  REPORTED_MS,
  type Target,
  targetMsOf,
  type Waits
} from '../policy/wait-policy.ts'
import { bootMsOf, type MachineRow, type Pool } from '../pool.ts'
import type { Balancer, FleetView } from '../view.ts'
import type { Traffic } from './outage-watch.ts'

export interface ServiceLoad {
  readonly times: Omit<Waits, 'slowSince' | 'growth' | 'demand' | 'beforeOverload'>
  readonly routes: readonly RouteReport[]
  /** Requests a second that other clusters answer. */
  readonly sentAway: number
  /** The nodes that get requests for the service, or are finishing them. */
  readonly nodes: readonly string[]
}

/** Fewer abandoned requests may come from a single slow client: in number, or in how many wait at the same time. */
const ABANDONED_MIN = 3
const WAITING_MIN = 2
/** A route whose abandoned requests are a smaller part of all requests to the service does not stand for it. */
const SERVICE_SHARE_MIN = 0.1

/** @returns why it is not known, as text */
export function serviceLoad(
  pool: Pick<Pool, 'service' | 'waitMultiplier' | 'ceilingMs'>,
  balancers: readonly Balancer[]
): ServiceLoad | string {
  const { service } = pool
  const reports = balancers.flatMap(({ services }) => services[service] ?? [])
  if (reports.length === 0) return `no balancer has service ${service}`
  if (reports.every(({ routes }) => routes.length === 0)) return `no route sends requests to service ${service}`
  return mergeReports(reports, pool)
}

/** @param reports - of the balancers on one service, with at least one route */
export function mergeReports(reports: readonly ServiceReport[], pool: Target): ServiceLoad {
  const routes = [
    ...Map.groupBy(
      reports.flatMap(({ routes }) => routes),
      ({ route }) => route
    ).values()
  ].map(own => combine(own, pool))
  const slowness = ({ medianMs, baselineMs }: RouteReport): number =>
    baselineMs === null ? -1 : (medianMs ?? 0) / targetMsOf(baselineMs, pool)
  const overload = (report: RouteReport): number =>
    isOverloaded({ abandoned: abandonedOn(routes, report) }) ? (report.abandoned?.requests ?? 0) : 0
  const slowest = routes.reduce((one, other) =>
    (overload(other) - overload(one) || slowness(other) - slowness(one)) > 0 ? other : one
  )
  const { route, medianMs, baselineMs } = slowest
  const abandoned = abandonedOn(routes, slowest)
  const times = {
    ...(abandoned && { abandoned }),
    route,
    medianMs,
    baselineMs,
    perSecond: sum(reports.map(({ perSecond }) => perSecond)),
    open: sum(reports.flatMap(({ open }) => Object.values(open)))
  }
  const sentAway = sum(reports.map(({ sentAway = 0 }) => sentAway))
  return { times, routes, sentAway, nodes: [...new Set(reports.flatMap(({ open }) => Object.keys(open)))] }
}

function abandonedOn(routes: readonly RouteReport[], slowest: RouteReport): Abandoned | undefined {
  const perSecond = sum(routes.map(({ abandoned }) => ((abandoned?.requests ?? 0) * 1_000) / REPORTED_MS))
  const { requests = 0, medianMs = 0 } = slowest.abandoned ?? {}
  const ofService = sum(routes.map(one => one.requests + (one.abandoned?.requests ?? 0)))
  const all = requests < SERVICE_SHARE_MIN * ofService ? ofService : requests + slowest.requests
  const share = requests === 0 ? 0 : Math.round((100 * requests) / all) / 100
  return perSecond === 0 ? undefined : { perSecond, share, medianMs }
}

/** @param balancers - all, also unreachable ones */
export function trafficOf(service: string, balancers: readonly Balancer[]): Traffic {
  const total = (rate: 'perSecond' | 'failed', isReachable: boolean): number =>
    sum(
      balancers
        .filter(({ reachable }) => reachable === isReachable)
        .map(({ services }) => services[service]?.[rate] ?? 0)
    )
  return { answered: total('perSecond', true), failed: total('failed', true), unseen: total('perSecond', false) }
}

/** The assumed start time of a machine, until one has been measured. */
export const START_MS = 120_000

/** How long the machines of a pool usually took from their order until they were ready; null if none says. */
export function usualStartMs(pool: Pool & { readonly name: string }, machines: readonly MachineRow[]): number | null {
  // One that was a spare, or was kept from a drain, has become ready a second time, much later.
  const times = machines
    .filter(one => one.pool === pool.name && one.state === 'ready' && one.ordered > 0)
    .map(({ since, ordered }) => since - ordered)
    .filter(ms => ms >= 0 && ms <= bootMsOf(pool))
  return times.length === 0 ? null : medianOf(times)
}

/** Why a new machine is not ready although its roles are: its service gets no requests. Null when it does. */
export function serviceProblem(
  { name, pool: poolName }: Pick<MachineRow, 'name' | 'pool'>,
  { pools, balancers }: Pick<FleetView, 'pools' | 'balancers'>
): string | null {
  const { service = '' } = pools.find(({ name }) => name === poolName) ?? {}
  const isServed = service === '' || balancers.some(({ services }) => services[service]?.open[name] !== undefined)
  return isServed ? null : `no balancer sends requests to its service ${service}: hivemind route list`
}

/**
 * Merge the reports of all balancers on a route. The lowest baseline counts, as the others may have been measured under
 * load.
 */
function combine(reports: readonly RouteReport[], target: Target): RouteReport {
  const baselines = reports.flatMap(({ baselineMs }) => baselineMs ?? [])
  const baselineMs = baselines.length === 0 ? null : Math.min(...baselines)
  const requests = sum(reports.map(({ requests }) => requests))
  return {
    route: reports[0]?.route ?? '',
    requests,
    medianMs: weightedMedian(reports),
    baselineMs,
    ...(baselineMs !== null && combineAbandoned(reports, targetMsOf(baselineMs, target)))
  }
}

/** Clients that leave before the target of the route would also have left a service that is fast enough. */
function combineAbandoned(reports: readonly RouteReport[], targetMs: number): Pick<RouteReport, 'abandoned'> {
  const late = reports.flatMap(({ abandoned }) => abandoned ?? []).filter(({ medianMs }) => medianMs > targetMs)
  const requests = sum(late.map(({ requests }) => requests))
  const medianMs = weightedMedian(late) ?? 0
  const areMany = requests >= ABANDONED_MIN && requests * medianMs >= WAITING_MIN * REPORTED_MS
  return areMany ? { abandoned: { requests, medianMs } } : {}
}

/** The median of the balancers' medians, weighted by their numbers of requests. */
function weightedMedian(reports: ReadonlyArray<Pick<RouteReport, 'requests' | 'medianMs'>>): number | null {
  const known = reports
    .flatMap(({ medianMs, requests }) => (medianMs === null ? [] : [{ medianMs, requests }]))
    .sort((one, other) => one.medianMs - other.medianMs)
  const half = sum(known.map(({ requests }) => requests)) / 2
  let seen = 0
  return (
    known.find(({ requests }) => {
      seen += requests
      return seen >= half
    })?.medianMs ?? null
  )
}

const sum = (numbers: readonly number[]): number => Math.round(numbers.reduce((all, one) => all + one, 0) * 10) / 10
