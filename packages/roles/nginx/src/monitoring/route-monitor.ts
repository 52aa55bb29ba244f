/**
 * Collects the status of each route, from which `problems.ts` derives its problems: the share of recent requests that
 * failed, the instances that nginx has ejected, and whether instances accept connections.
 */
import { ConnectProbes, type Endpoint } from '@hivemind/system'
import { askNginx } from '../control/client.ts'
import type { Activity } from '../control/statistics.ts'
import { ERRORS_MIN, type Errors, isOutage, type RouteStatus } from '../problems.ts'
import { balancedPool, instancesOf } from '../routes/groups.ts'
import { endpointOf, isSocket, type Pools } from '../routes/instance.ts'
import type { Route } from '../routes/route.ts'
import { TlsProbes } from './tls-probes.ts'

/** The ejected instances, by route and by the ID of the instance. */
type Ejections = Readonly<Record<string, Readonly<Record<string, { status: number; ejections: number }>>>>

/** `bytes` had arrived of the last request that nginx itself has failed. */
type Counts = Readonly<Record<string, Errors & { readonly bytes?: number }>>

function activityBetween(before: Counts, now: Counts): Activity {
  const risen = (what: 'requests' | 'own') =>
    Object.entries(now).filter(([route, counts]) => (counts[what] ?? 0) > (before[route]?.[what] ?? Infinity))
  const failed = risen('own').map(([, { bytes = 0 }]) => bytes)
  return { hasRequests: risen('requests').length > 0, failedBytes: failed.length === 0 ? null : Math.max(...failed) }
}

export class RouteMonitor {
  readonly #errors = new ErrorWindow()
  readonly #probes = new ConnectProbes()
  readonly #tls = new TlsProbes()
  #counts: Counts = {}
  #ejections = new Map<string, Ejections[string]>()
  /** The routes that held their requests at the last update. */
  #held = new Set<string>()

  /** @param pools - the instances that nginx has */
  async update(routes: readonly Route[], pools: Pools): Promise<Activity> {
    const names = JSON.stringify(routes.map(({ name }) => name))
    // An error is ignored here, because the agent itself reports an nginx that does not run.
    const answer = await askNginx('PUT', '/errors', names).catch(() => null)
    const before = this.#counts
    if (answer?.status === 200) {
      this.#counts = JSON.parse(answer.text) as Counts
      this.#errors.add(this.#counts, performance.now())
    }
    await this.#readEjections(routes)
    await this.#probe(routes, pools)
    const held = new Set<string>()
    for (const route of routes) {
      const isDown = isOutage(this.statusOf(route, pools, ''))
      // Errors are kept until a hold ends, because they show whether clients outlast it.
      if (isDown && route.hold === true) held.add(route.name)
      else if (isDown || route.maintenance !== '' || this.#held.has(route.name)) this.#errors.forget(route.name)
    }
    this.#held = held
    return activityBetween(before, this.#counts)
  }

  /**
   * The probes find instances that pass their health check and yet cannot be reached. Only services have such a check.
   * Other servers are probed from when nginx gets no connection to them until they take one again.
   */
  async #probe(routes: readonly Route[], pools: Pools): Promise<void> {
    const isUnconnected = ({ name }: Route): boolean => (this.#errors.of(name)?.unconnected ?? 0) > 0
    const endpointsOf = (route: Route): readonly Endpoint[] => {
      const [target] = route.targets
      const all = instancesOf(route, pools)
        .filter(one => !isSocket(one))
        .map(endpointOf)
      if (target?.type === 'service') return target.udp ? [] : all
      return isUnconnected(route) ? all : all.filter(one => this.#probes.failureOf(one) !== '')
    }
    const failing = routes.filter(({ name }) => {
      const { errors = 0, abandoned = 0 } = this.#errors.of(name) ?? {}
      return errors + abandoned > 0
    })
    await Promise.all([
      this.#probes.update(routes.flatMap(endpointsOf), failing.flatMap(endpointsOf)),
      this.#tls.update(routes.filter(isUnconnected), pools)
    ])
  }

  statusOf(route: Route, pools: Pools, untested: string): RouteStatus {
    const instances = instancesOf(route, pools).map(one => ({
      ...one,
      failure: one.udp ? '' : this.#probes.failureOf(endpointOf(one))
    }))
    // An instance that recovered after its first ejection is not reported.
    const ejected = instances.flatMap(one => {
      const { status = 0, ejections = 0 } = this.#ejections.get(route.name)?.[one.id] ?? {}
      return ejections > 1 ? [{ ...one, status }] : []
    })
    const errors = this.#errors.hasRecovered(route.name) ? null : this.#errors.of(route.name)
    return { route, instances, untested, ejected, errors, handshake: this.#tls.failureOf(route) }
  }

  async #readEjections(routes: readonly Route[]): Promise<void> {
    const pools = Object.fromEntries(routes.map(route => [route.name, balancedPool(route)]))
    const answer = await askNginx('PUT', '/ejections', JSON.stringify(pools)).catch(() => null)
    this.#ejections = new Map(answer?.status === 200 ? Object.entries(JSON.parse(answer.text) as Ejections) : [])
  }
}

/**
 * The error rate is taken over the shortest window with this many requests, so that a busy route shows a change at
 * once.
 */
const REQUESTS_MIN = 20
const WINDOW_MS = 300_000
const PARTS = ['abandoned', 'impatient', 'own', 'unconnected', 'oversized', 'malformed'] as const

interface Reading extends Errors {
  readonly atMs: number
}

/** The reading since which every request has failed. Earlier successes must not make an outage look partial. */
function outageStart(readings: readonly Reading[]): Reading | undefined {
  const { requests = 0, errors = 0 } = readings.at(-1) ?? {}
  return readings.find(one => errors - one.errors >= Math.max(ERRORS_MIN, requests - one.requests))
}

/** The latest requests of each route, and how many of them have failed. */
export class ErrorWindow {
  /** The readings of each route, the oldest first. Of readings with equal counts, only the latest is kept. */
  #readings = new Map<string, readonly Reading[]>()

  /** @param counts - since nginx has started, by route; other routes are forgotten */
  add(counts: Readonly<Record<string, Errors>>, atMs: number): void {
    this.#readings = new Map(
      Object.entries(counts).map(([route, now]) => {
        const before = (this.#readings.get(route) ?? []).filter(
          one => one.requests < now.requests && atMs - one.atMs <= WINDOW_MS
        )
        const first = before.findLastIndex(({ requests }) => now.requests - requests >= REQUESTS_MIN)
        const hasRestarted = now.requests < (this.#readings.get(route)?.at(-1)?.requests ?? 0)
        return [route, [...(hasRestarted ? [] : before.slice(Math.max(0, first))), { ...now, atMs }]]
      })
    )
  }

  /** @returns null when the route had no requests in the window */
  of(route: string): Errors | null {
    const readings = this.#readings.get(route) ?? []
    const first = outageStart(readings) ?? readings[0]
    const last = readings.at(-1)
    if (first === undefined || last === undefined || first === last) return null
    const parts = PARTS.map(part => [part, (last[part] ?? 0) - (first[part] ?? 0)] as const)
    return {
      requests: last.requests - first.requests,
      errors: last.errors - first.errors,
      status: last.status,
      ...Object.fromEntries(parts.filter(([, count]) => count > 0)),
      ...(last.oversized !== first.oversized && { headBytes: last.headBytes ?? 0 })
    }
  }

  /**
   * Whether the failures were a single burst, after which requests have succeeded. A quiet route has them in its window
   * for minutes, and their problem must not begin after their end. Failures that come and go have not ended.
   */
  hasRecovered(route: string): boolean {
    const totals = (this.#readings.get(route) ?? []).map(({ errors, abandoned = 0 }) => errors + abandoned)
    const failed = totals.slice(1).map((total, index) => total !== totals[index])
    const bursts = failed.filter((hasFailed, index) => hasFailed && !failed[index - 1]).length
    return bursts === 1 && failed.at(-1) === false
  }

  /** Forget errors that have a known cause, such as maintenance, so that they are not reported after it has ended. */
  forget(route: string): void {
    this.#readings.delete(route)
  }
}
