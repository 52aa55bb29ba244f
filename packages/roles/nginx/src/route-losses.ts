/** What writes of routes open. The role checks single writes, and `hivemind apply` those of a whole file. Pure. */

import {
  admitsMore,
  commonPath,
  type DeclaredImpact,
  inheritanceIn,
  isRestricted,
  isStream,
  lostRules,
  matchText,
  OPEN_ACCESS,
  openingsOf,
  openSiblingLoss,
  type RouteEntry,
  type RouteTable,
  routeTableOf,
  servingRoute,
  widerListLosses
} from '@hivemind/contracts'
import type { Loss } from '@hivemind/role'
import { warningOf } from './warning-types.ts'

/** @param others - the routes that stay as they are */
export function openedBy(
  old: readonly RouteEntry[],
  next: readonly RouteEntry[],
  others: readonly RouteEntry[]
): Loss[] {
  const before = routeTableOf([...old, ...others])
  const tables = { before, after: routeTableOf([...next, ...others]) }
  const openings = openingsOf(before, tables.after, [...old, ...next])
  const opened = new Set(openings.map(({ name }) => name))
  const known = new Map(old.map(entry => [matchText(entry), entry]))
  const uses = [...old, ...others].flatMap(entry => backendsOf(entry).map(backend => ({ backend, entry })))
  const byBackend = Map.groupBy(uses, ({ backend }) => backend)
  const bypasses = next.flatMap(entry => {
    const former = known.get(matchText(entry))
    const added = new Set(backendsOf(entry)).difference(new Set(former && backendsOf(former)))
    const [loss] = [...added].flatMap(backend => {
      const routes = (byBackend.get(backend) ?? []).map(use => use.entry)
      const siblings = routes.filter(one => isStream(one) === isStream(entry))
      return (former === undefined ? openedByNewRoute : openedByNewTarget)(entry, { ...tables, backend, siblings })
    })
    return loss ?? []
  })
  return [...openings, ...bypasses.filter(({ name }) => !opened.has(name))]
}

const backendsOf = ({ target }: RouteEntry): string[] => target.split(',')

/** A service or server that a route leads to for the first time. */
interface Arrival {
  readonly backend: string
  /** The routes that led to it before the change. */
  readonly siblings: readonly RouteEntry[]
  readonly before: RouteTable
  readonly after: RouteTable
}

/** Whether the backend is already public at the path of this route, under another host. */
const hasOpenTwin = (entry: RouteEntry, { siblings }: Arrival): boolean =>
  siblings.some(({ path, access }) => path === entry.path && !isRestricted(access))

/** The restricted route whose clients could use this one instead, to avoid its rules. */
function bypassedBy(entry: RouteEntry, arrival: Arrival): RouteEntry | undefined {
  const { backend, siblings, before, after } = arrival
  const leadsThere = (route: RouteEntry): boolean => backendsOf(route).includes(backend)
  const hasTwin = hasOpenTwin(entry, arrival)
  return siblings.find(sibling => {
    if (!isRestricted(sibling.access)) return false
    const path = commonPath(sibling.path, entry.path)
    // A target can have a base path, so routes with different paths may still reach the same pages.
    if (path === undefined) return sibling.host !== entry.host && !hasTwin && admitsMore(entry.access, sibling.access)
    const served = servingRoute(before, { host: sibling.host, path }) ?? sibling
    if (served !== sibling && leadsThere(served)) return false // That route is a sibling too, and decides.
    const serving = servingRoute(after, { host: entry.host, path }) ?? entry
    return leadsThere(serving) && admitsMore(serving.access, sibling.access)
  })
}

function openedByNewRoute(entry: RouteEntry, arrival: Arrival): Loss[] {
  const { from, unlike = from } = inheritanceIn(arrival.before, entry, arrival.siblings)
  if (isRestricted(entry.access)) return from === undefined ? [] : widerListLosses(entry, from)
  if (unlike === undefined) return []
  const sibling = hasOpenTwin(entry, arrival) ? bypassedBy(entry, arrival) : unlike
  return sibling === undefined ? [] : [openSiblingLoss(entry, sibling)]
}

/** A route inherits nothing when its target changes, so its own rules must be enough. */
function openedByNewTarget(entry: RouteEntry, arrival: Arrival): Loss[] {
  if (isRestricted(entry.access) && arrival.siblings.some(one => !admitsMore(entry.access, one.access))) return []
  const sibling = bypassedBy(entry, arrival)
  if (sibling === undefined) return []
  const wider = widerListLosses(entry, sibling)
  return wider.length > 0 ? wider : [openSiblingLoss(entry, sibling)]
}

/** What one write opens, or otherwise what it announces. */
export function writeImpacts(
  old: RouteEntry | undefined,
  next: RouteEntry | undefined,
  others: readonly RouteEntry[]
): readonly DeclaredImpact[] {
  const losses = openedBy(old === undefined ? [] : [old], next === undefined ? [] : [next], others)
  if (losses.length > 0) return losses
  if (old !== undefined) return next === undefined ? warningOf('route-removed', forgottenRules(old)) : []
  return next !== undefined && isStream(next) && !isRestricted(next.access)
    ? [
        warningOf(
          'stream-without-login',
          `opens ${next.target} at ${next.host} to anyone who can reach a balancer; use "allow" to restrict clients`
        )
      ]
    : []
}

function forgottenRules(entry: RouteEntry): readonly string[] {
  const lost = lostRules(entry.access, OPEN_ACCESS).join(' and ')
  return lost === '' ? [] : [`discards ${lost} of ${matchText(entry)}, even for a route that is added there later`]
}
