/** How far the data of an application reaches, so that a copy can be compared with its source. Pure. */

import {
  admitsStrangers,
  matchText,
  ROUTE,
  type RouteEntry,
  type RouteTable,
  routeEntryOf,
  routeTableOf,
  servingRoute
} from '@hivemind/contracts'
import type { Release } from '../kinds.ts'
import { routesAfter, withoutRoutes } from '../releases/consequences/access.ts'
import { type Application, type NamedSpec, servicesOf } from '../state/applications.ts'
import { currentRelease } from '../state/history.ts'
import { TAGS } from '../state/names.ts'
import type { Snapshot } from '../state/snapshot.ts'

export interface Reach {
  /** The routes that admit everybody. */
  readonly routes: readonly string[]
  /** The services with egress. */
  readonly outgoing: readonly string[]
  /** The networks of other applications. */
  readonly joined: readonly string[]
}

export function networkReachOf(services: readonly NamedSpec[]): Omit<Reach, 'routes'> {
  const outgoing = services.filter(({ spec }) => spec.runtime?.hostNetwork || spec.networks.some(one => !one.internal))
  const joined = services.flatMap(({ spec }) => spec.networks).flatMap(({ external }) => external?.name ?? [])
  return { outgoing: outgoing.map(({ name }) => name), joined: [...new Set(joined)] }
}

/** An application with its routes. Their targets are such as `web:80`, and so equal in a copy and its source. */
export interface Site {
  readonly services: readonly NamedSpec[]
  readonly byTarget: ReadonlyMap<string, readonly RouteEntry[]>
  readonly table: RouteTable
}

export function siteAfter(
  order: Pick<Release, 'app' | 'origin' | 'takes'>,
  services: readonly NamedSpec[],
  snapshot: Snapshot
): Site {
  const declared = routesAfter(order, services, snapshot).filter(({ ingress }) => ingress.redirect === undefined)
  const targets = new Map(declared.map(({ entry, service, ingress }) => [entry.target, `${service}:${ingress.port}`]))
  const added = snapshot.view.resources
    .filter(({ kind, tags }) => kind === ROUTE.name && tags[TAGS.app] === undefined)
    .map(({ definition }) => routeEntryOf(definition))
  const entries = [...declared.map(({ entry }) => entry), ...added].flatMap(entry => {
    const target = targets.get(entry.target)
    return target === undefined ? [] : { ...entry, target }
  })
  return { services, byTarget: Map.groupBy(entries, ({ target }) => target), table: routeTableOf(entries) }
}

export function presentSite(name: string, application: Application, snapshot: Snapshot): Site {
  const { app } = application
  const services = withoutRoutes(servicesOf(application, currentRelease(app)), app.ceded)
  return siteAfter({ app: name, origin: 'restart' }, services, snapshot)
}

function openRoutesAt({ byTarget, table }: Site, { target, path }: RouteEntry): RouteEntry[] {
  return (byTarget.get(target) ?? []).filter(
    route => admitsStrangers(route.access) && servingRoute(table, { host: route.host, path }) === route
  )
}

/** What a site reaches and none of the others does. Routes are compared by service, port and path, on any host. */
export function reachBeyond(site: Site, others: readonly Site[]): Reach {
  const places = [site, ...others].flatMap(({ byTarget }) => [...byTarget.values()].flat())
  const closed = places.filter(place => others.every(other => openRoutesAt(other, place).length === 0))
  const own = networkReachOf(site.services)
  const known = networkReachOf(others.flatMap(({ services }) => services))
  return {
    routes: [...new Set(closed.flatMap(place => openRoutesAt(site, place)).map(matchText))],
    // Services share their data, so one with egress is enough for it to leave.
    outgoing: known.outgoing.length === 0 ? own.outgoing : [],
    joined: own.joined.filter(name => !known.joined.includes(name))
  }
}
