/**
 * Who gets in at each host and path, given all routes: what a new route inherits, and what a change opens. Commands,
 * configuration files and releases all decide by this. Pure.
 */
import type { Loss } from '@hivemind/base'
import {
  type Access,
  accessIn,
  addedNetworks,
  audienceOf,
  isRestricted,
  isSameAccess,
  lostRules,
  OPEN_ACCESS
} from './access.ts'
import { bySpecificity, hostRank, isStream, type Match, matchText } from './match.ts'

export interface RouteEntry extends Match {
  /** Equal for routes that lead to the same service or servers. */
  readonly target: string
  readonly access: Access
}

/** @param definition - of a route, which may be invalid */
export const routeEntryOf = (definition: Readonly<Record<string, unknown>>): RouteEntry => ({
  host: String(definition['host']),
  path: String(definition['path'] ?? '/'),
  access: accessIn(definition),
  target: [definition['to']]
    .flat()
    .map(text => String(text).replace(/^(service:[^/]*).*/, '$1'))
    .sort()
    .join()
})

const segmentsOf = (path: string): string[] => (path === '/' ? [] : path.split('/').slice(1))

/** The path of the requests that match both patterns; undefined if there are none. */
export function commonPath(one: string, other: string): string | undefined {
  const ones = segmentsOf(one)
  const others = segmentsOf(other)
  const segments = Array.from({ length: Math.max(ones.length, others.length) }, (_, index) => {
    const [first = '*', second = '*'] = [ones[index], others[index]]
    return first === '*' ? second : second === '*' || second === first ? first : undefined
  })
  return segments.includes(undefined) ? undefined : `/${segments.join('/')}`
}

/** The route for all other hosts guards nothing on a host that belongs to another service. */
const areUnrelated = (one: Omit<RouteEntry, 'access'>, other: RouteEntry): boolean =>
  (one.host === '*') !== (other.host === '*') && one.target !== other.target

export interface Inheritance {
  readonly access: Access
  /** The route that has given them. */
  readonly from?: RouteEntry
  /** A restricted route of the same service, if nothing is inherited nevertheless. */
  readonly unlike?: RouteEntry
}

export interface RouteTable {
  /** The most specific path or wildcard comes first. */
  readonly byHost: ReadonlyMap<string, readonly RouteEntry[]>
  readonly wildcards: readonly string[]
}

export function routeTableOf(entries: readonly RouteEntry[]): RouteTable {
  const byHost = Map.groupBy(entries.toSorted(bySpecificity), ({ host }) => host)
  const wildcards = [...byHost.keys()].filter(host => host.startsWith('*'))
  return { byHost, wildcards: wildcards.sort((one, other) => other.length - one.length) }
}

/** The routes among which nginx chooses for a host. */
function routesOf(table: RouteTable, host: string): readonly RouteEntry[] {
  const isOwn = table.byHost.has(host) || isStream({ host })
  return table.byHost.get(isOwn ? host : (table.wildcards.find(one => hostRank(one, host) >= 0) ?? '')) ?? []
}

/** The route that gets the requests of a match, apart from those that more specific routes take. */
export function servingRoute(table: RouteTable, { host, path }: Match): RouteEntry | undefined {
  return routesOf(table, host).find(route => commonPath(route.path, path) === path)
}

/** Whether a more general route of the same site could get requests of a route, if that one were gone. */
export function fallsBackTo(route: RouteEntry, general: RouteEntry): boolean {
  if (commonPath(route.path, general.path) === undefined) return false
  if (route.host === general.host) return bySpecificity(route, general) < 0
  return route.target === general.target && hostRank(general.host, route.host) >= 0
}

/**
 * A new path gets the rules of the route that has served it. A new host or port gets those of its service's other
 * routes, if they all have the same.
 */
export function inheritanceIn(
  table: RouteTable,
  route: Omit<RouteEntry, 'access'>,
  ofService: readonly RouteEntry[]
): Inheritance {
  const former = servingRoute(table, route)
  if (former !== undefined && isRestricted(former.access) && !areUnrelated(route, former))
    return { access: former.access, from: former }
  const siblings = ofService.filter(one => isStream(one) === isStream(route))
  const from = siblings.find(({ access }) => isRestricted(access))
  if (from === undefined || (former?.host === route.host && former.target === route.target))
    return { access: OPEN_ACCESS }
  return former?.host !== route.host && siblings.every(({ access }) => isSameAccess(access, from.access))
    ? { access: from.access, from }
    : { access: OPEN_ACCESS, unlike: from }
}

/** With `satisfy any` a route keeps its rules, but a client has to pass only one of them. */
function lostRuleLines(before: Access, after: Access, place: string): string[] {
  const lost = lostRules(before, after)
  if (lost.length === 0) return []
  const withAllRules = { ...after, directives: after.directives.filter(one => one !== 'satisfy any') }
  const removed = lostRules(before, withAllRules)
  const acts = [
    ...(removed.length > 0 ? [`removes ${removed.join(' and ')} of ${place}`] : []),
    ...(lost.length > removed.length
      ? [`allows access to ${place} with either the password or an allowed address`]
      : [])
  ]
  return [`${acts.join(' and ')}, which opens it to ${audienceOf(after)}`]
}

/** The name of a host and path in the id of a loss, as a user types them. */
export const openingName = ({ host, path }: Match): string => (path === '/' ? host : host + path)

const opening = (place: Match, text: string): Loss => ({
  kind: 'opens',
  name: openingName(place),
  text,
  remedy: 'To keep a path protected, give it a route with the same "auth" and "allow".'
})

/** Paths with `*` can overlap in a number of ways that grows with the square of the routes. */
const OVERLAPS_MAX = 500

/**
 * The hosts and paths at which a change lets more clients in.
 *
 * @param changed - the routes that are added, changed or removed
 */
export function openingsOf(before: RouteTable, after: RouteTable, changed: readonly Match[]): Loss[] {
  const places = new Map(changed.map(match => [matchText(match), match]))
  for (const { host, path: own } of changed) {
    for (const other of new Set([...routesOf(before, host), ...routesOf(after, host)])) {
      const path = commonPath(own, other.path)
      if (path !== undefined && places.size < changed.length + OVERLAPS_MAX)
        places.set(matchText({ host, path }), { host, path })
    }
  }
  return [...places].flatMap(([text, place]) => {
    const old = servingRoute(before, place)
    const next = servingRoute(after, place)
    if (old === undefined || next === undefined || areUnrelated(old, next)) return []
    const lines = lostRuleLines(old.access, next.access, text)
    // `widerListLosses` speaks for a new route.
    const isNew = !routesOf(before, next.host).some(one => matchText(one) === matchText(next))
    const added = isNew ? '' : addedNetworks(old.access, next.access).join(', ')
    if (added !== '') lines.push(`opens ${text} to ${added}, beyond its current allow list`)
    return lines.map(line => opening(place, line))
  })
}

/** For a route that leads to a service for the first time, and admits more clients than another route to it. */
export const openSiblingLoss = (route: RouteEntry, sibling: RouteEntry): Loss =>
  opening(
    route,
    `opens ${matchText(route)} to ${audienceOf(route.access)}, while ${matchText(sibling)} of the same service ` +
      `admits ${audienceOf(sibling.access)}`
  )

/** For a new route whose own list admits more than the one that it would inherit. */
export function widerListLosses(route: RouteEntry, from: RouteEntry): Loss[] {
  const added = addedNetworks(from.access, route.access).join(', ')
  const text = `opens ${matchText(route)} to ${added}, beyond the allow list of ${matchText(from)}`
  return added === '' ? [] : [opening(route, text)]
}
