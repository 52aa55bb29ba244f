/**
 * Response times and open requests of the services of pools: the role `nginx` publishes them, and `fleet` scales by
 * them. The facts are `at`, `service/NAME` for each service, `open/NAME/N` with open requests by node, and
 * `cpuPercent`. Pure.
 */
import * as z from 'zod'
import type { Topic } from '../topic.ts'

/** The most nodes in one fact, so that it stays below the size limit of facts. */
const NODES_MAX = 100

/**
 * A client that leaves sooner has changed its mind, and says nothing about the service. A timeout of one second is
 * common, and part of it is over when the request reaches an instance.
 */
export const ABANDONED_MS_MIN = 900

const count = z.number().min(0)
const routeReport = z.object({
  route: z.string().max(256),
  requests: count,
  /** Null after too few requests. */
  medianMs: count.nullable(),
  /** Null while it is not known. */
  baselineMs: count.nullable(),
  /**
   * Requests that waited at an instance until their client left or the route's timeout ended. The other fields count
   * only answers. Absent for none.
   */
  abandoned: z.object({ requests: count, medianMs: count }).optional()
})
const serviceFact = z.object({
  perSecond: count,
  /** Requests a second that other clusters have answered, which are not among the others. */
  sentAway: count.optional(),
  /** Requests a second that got a status from 500 on, which are not among the others either. */
  failed: count.optional(),
  routes: z.array(routeReport).max(64)
})
const openFact = z.record(z.string(), count)

export type RouteReport = z.output<typeof routeReport>
export interface ServiceReport extends z.output<typeof serviceFact> {
  /** Open requests by node, of all nodes whose instances get traffic or are being drained. */
  readonly open: Readonly<Record<string, number>>
}
/** What one balancer reports. */
export interface WaitReport {
  readonly at: number
  readonly services: Readonly<Record<string, ServiceReport>>
  /** The load of all processors of the balancer's machine, if its pool scales by CPU load. */
  readonly cpuPercent?: number
}

/** The median wait on a route, which is that of the abandoned requests if they are the majority. */
const medianWaitMs = ({ requests, medianMs, abandoned }: RouteReport): number =>
  abandoned !== undefined && abandoned.requests > requests ? abandoned.medianMs : (medianMs ?? 0)

/** The median wait as a multiple of the baseline; -1 without a baseline, so that such a route ranks last. */
export const slowness = (report: RouteReport): number =>
  report.baselineMs === null ? -1 : medianWaitMs(report) / report.baselineMs

export const WAITS: Topic<WaitReport, WaitReport> = {
  name: 'waits',
  schema: z
    .looseObject({ at: z.number(), cpuPercent: z.int().min(0).max(100).optional() })
    .transform(({ at, cpuPercent, ...facts }) => ({
      at,
      services: servicesIn(facts),
      ...(cpuPercent === undefined ? {} : { cpuPercent })
    })),
  encode: ({ services, ...own }) => ({ ...own, ...Object.fromEntries(Object.entries(services).flatMap(factsOf)) })
}

function factsOf([name, { open, ...service }]: readonly [string, ServiceReport]): Array<readonly [string, unknown]> {
  const nodes = Object.entries(open)
  const parts = Array.from(
    { length: Math.ceil(nodes.length / NODES_MAX) },
    (_, at) => [`open/${name}/${at}`, Object.fromEntries(nodes.slice(at * NODES_MAX, (at + 1) * NODES_MAX))] as const
  )
  return [[`service/${name}`, service], ...parts]
}

function servicesIn(facts: Readonly<Record<string, unknown>>): WaitReport['services'] {
  const services: Record<string, ServiceReport> = {}
  for (const [key, value] of Object.entries(facts)) {
    const [, name] = /^service\/([a-z0-9-]+)$/.exec(key) ?? []
    const read = serviceFact.safeParse(value)
    if (name === undefined || !read.success) continue
    const parts = Object.entries(facts).filter(([key]) => key.startsWith(`open/${name}/`))
    const open = Object.assign({}, ...parts.map(([, part]) => openFact.safeParse(part).data))
    services[name] = { ...read.data, open }
  }
  return services
}
