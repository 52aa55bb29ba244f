/** Watches routes from outside the path of requests: reads the counts of nginx, and connects to instances. */

import { ConnectProbes, type Endpoint } from '@hivemind/system'
import { balancedPool } from '../groups/membership.ts'
import { askNginx } from '../nginx/control-client.ts'
import { outage, type RouteSituation } from '../problems.ts'
import type { Route } from '../routes/route.ts'
import { endpointOf, instancesOf, type Pools } from '../view.ts'
import { type Errors, ErrorWindow } from './error-window.ts'

/** By route and id. */
type Ejections = Readonly<Record<string, Readonly<Record<string, { status: number, ejections: number }>>>>

export class RouteMonitor {
  readonly #errors = new ErrorWindow()
  readonly #probes = new ConnectProbes()
  #ejections = new Map<string, Ejections[string]>()

  /** @param pools - the instances that nginx has */
  async update (routes: readonly Route[], pools: Pools): Promise<void> {
    const names = JSON.stringify(routes.map(({ name }) => name))
    // The agent reports an nginx that does not run.
    const answer = await askNginx('PUT', '/errors', names).catch(() => null)
    if (answer?.status === 200) this.#errors.add(JSON.parse(answer.text) as Record<string, Errors>, performance.now())
    await this.#readEjections(routes)
    // Servers outside the cluster have no check that could mislead.
    const endpoints = (some: readonly Route[]): readonly Endpoint[] => some
      .filter(({ targets: [target] }) => target?.type === 'service' && !target.udp)
      .flatMap(route => instancesOf(route, pools).map(endpointOf))
    const failing = routes.filter(({ name }) => (this.#errors.of(name)?.errors ?? 0) > 0)
    await this.#probes.update(endpoints(routes), endpoints(failing))
    for (const route of routes)
      if (route.maintenance !== '' || outage(this.situationOf(route, pools, '')) !== null)
        this.#errors.forget(route.name)
  }

  situationOf (route: Route, pools: Pools, untested: string): RouteSituation {
    const instances = instancesOf(route, pools).map(one => ({
      ...one,
      failure: one.udp ? '' : this.#probes.failureOf(endpointOf(one))
    }))
    // One that answers its first probe was no problem.
    const ejected = instances.flatMap(one => {
      const { status = 0, ejections = 0 } = this.#ejections.get(route.name)?.[one.id] ?? {}
      return ejections > 1 ? [{ ...one, status }] : []
    })
    return { route, instances, untested, ejected, errors: this.#errors.of(route.name) }
  }

  async #readEjections (routes: readonly Route[]): Promise<void> {
    const pools = Object.fromEntries(routes.map(route => [route.name, balancedPool(route)]))
    const answer = await askNginx('PUT', '/ejections', JSON.stringify(pools)).catch(() => null)
    this.#ejections = new Map(answer?.status === 200 ? Object.entries(JSON.parse(answer.text) as Ejections) : [])
  }
}
