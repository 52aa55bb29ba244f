/**
 * Builds the reports by which the role `fleet` scales a service: the response times of its routes, here called waits,
 * its rate of requests, and the open requests of each node. The fleet reads them in its `reports/wait-log.ts`. Pure.
 */
import { ABANDONED_MS_MIN, fitToTopic, type RouteReport, slowness, WAITS, type WaitReport } from '@hivemind/contracts'
import type { Instance } from '../routes/instance.ts'

/** A report covers the requests of so many seconds. `REPORTED_MS` of the role `fleet` must agree. */
const WINDOW_SECONDS = 6
/** A report has at most this many routes of a service: those that are slowest compared with their baseline. */
const ROUTES_MAX = 20
/** Fewer answers have no meaningful median. */
const ANSWERS_MIN = 3
/** nginx measures whole milliseconds, so shorter baselines count as this. */
export const BASELINE_MIN_MS = 5

/** A histogram: the number of answers in each class of response times. */
type Counts = ReadonlyMap<number, number>

/** As in waits.lua: class n has the times up to 1.05 ^ n milliseconds. */
const msOf = (answerClass: number): number => 1.05 ** (answerClass - 0.5)

/** A quantile of the response times in milliseconds; null if there are too few answers. */
export function quantileOfCounts(counts: Counts, part: number, totalMin = ANSWERS_MIN): number | null {
  const total = sumOf(counts)
  let seen = 0
  for (const [answerClass, count] of [...counts].sort(([one], [other]) => one - other)) {
    seen += count
    if (total >= totalMin && seen >= total * part) return Math.round(msOf(answerClass) * 10) / 10
  }
  return null
}
const sumOf = (counts: Counts): number => [...counts.values()].reduce((sum, count) => sum + count, 0)

/** The requests that were abandoned after a real wait. Even one is reported, as the fleet adds up all balancers. */
function abandonedIn(counts: Counts): Pick<RouteReport, 'abandoned'> {
  const waited = new Map([...counts].filter(([waitClass]) => msOf(waitClass) >= ABANDONED_MS_MIN))
  const medianMs = quantileOfCounts(waited, 0.5, 1)
  return medianMs === null ? {} : { abandoned: { requests: sumOf(waited), medianMs } }
}

interface Reading {
  /** The time of the reading before. */
  readonly fromMs: number
  readonly atMs: number
  readonly counts: Readonly<Record<string, number>>
}

/** A sliding window over the histograms that were read from nginx in the last seconds. */
export class AnswerWindow {
  #readings: readonly Reading[] = []
  #startMs = 0

  /** @param counts - answers by `ROUTE|CLASS` since the last call */
  add(counts: Reading['counts'], nowMs: number): void {
    const fromMs = this.#readings.at(-1)?.atMs ?? nowMs
    this.#startMs = nowMs - WINDOW_SECONDS * 1_000
    this.#readings = [...this.#readings.filter(({ atMs }) => atMs > this.#startMs), { fromMs, atMs: nowMs, counts }]
  }

  countsOf(route: string): Counts {
    const counts = new Map<number, number>()
    for (const { fromMs, atMs, counts: reading } of this.#readings) {
      // The oldest reading usually begins before the window.
      const share = fromMs >= this.#startMs ? 1 : (atMs - this.#startMs) / (atMs - fromMs)
      for (const [key, whole] of Object.entries(reading)) {
        const index = key.lastIndexOf('|')
        const answerClass = Number(key.slice(index + 1))
        const count = Math.round(share * whole)
        if (key.slice(0, index) === route) counts.set(answerClass, (counts.get(answerClass) ?? 0) + count)
      }
    }
    return counts
  }
}

export interface ScaledService {
  readonly name: string
  /** The instances that get traffic, and those that are being drained. */
  readonly instances: readonly Instance[]
  readonly routes: ReadonlyArray<{ readonly name: string; readonly baselineMs: number | null }>
}

/** A report that is too large keeps fewer routes of each service, the slowest ones. */
export const waitFacts = (report: WaitReport): Readonly<Record<string, unknown>> =>
  fitToTopic(ROUTES_MAX, count => {
    const services = Object.entries(report.services).map(
      ([name, service]) => [name, { ...service, routes: service.routes.slice(0, count) }] as const
    )
    return WAITS.encode({ ...report, services: Object.fromEntries(services) })
  })

/** What this node publishes. Pure. */
export function serviceReports(
  services: readonly ScaledService[],
  answers: AnswerWindow,
  open: Readonly<Record<string, number>>
): WaitReport['services'] {
  return Object.fromEntries(
    services.map(({ name, instances, routes }) => {
      const counts = routes.map(route => ({ ...route, counts: answers.countsOf(route.name) }))
      const perSecond = counts.reduce((sum, { counts }) => sum + sumOf(counts), 0) / WINDOW_SECONDS
      // `clusters.lua` and `proxy.lua` count forwarded, failed and abandoned requests under the key ROUTE#OUTCOME.
      const rateOf = (outcome: string): number =>
        routes.reduce((sum, { name }) => sum + sumOf(answers.countsOf(`${name}#${outcome}`)), 0) / WINDOW_SECONDS
      const away = rateOf('away')
      const failed = rateOf('failed')
      const reports = counts
        .map(
          ({ name, baselineMs, counts }): RouteReport => ({
            route: name,
            requests: sumOf(counts),
            medianMs: quantileOfCounts(counts, 0.5),
            baselineMs: baselineMs === null ? null : Math.max(BASELINE_MIN_MS, Math.round(baselineMs * 10) / 10),
            ...abandonedIn(answers.countsOf(`${name}#abandoned`))
          })
        )
        .sort((one, other) => slowness(other) - slowness(one))
        .slice(0, ROUTES_MAX)
      return [
        name,
        {
          perSecond: Math.round(perSecond * 10) / 10,
          routes: reports,
          ...(away > 0 && { sentAway: Math.round(away * 10) / 10 }),
          ...(failed > 0 && { failed: Math.round(failed * 10) / 10 }),
          open: Object.fromEntries(
            [...Map.groupBy(instances, ({ node }) => node)].map(([node, own]) => [
              node,
              own.reduce((sum, { id }) => sum + (open[id] ?? 0), 0)
            ])
          )
        }
      ]
    })
  )
}
