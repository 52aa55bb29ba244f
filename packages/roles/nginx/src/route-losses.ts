/** What writes of routes open. The role checks single writes, and `hivemind apply` those of a whole file. Pure. */

import {
  inheritanceIn,
  isRestricted,
  isStream,
  lostRules,
  matchText,
  OPEN_ACCESS,
  openingsOf,
  openSiblingLoss,
  type RouteEntry,
  routeTableOf,
  widerListLosses
} from '@hivemind/contracts'
import type { Impact, Loss } from '@hivemind/role'

/** @param others - the routes that stay as they are */
export function openedBy(
  old: readonly RouteEntry[],
  next: readonly RouteEntry[],
  others: readonly RouteEntry[]
): Loss[] {
  const before = routeTableOf([...old, ...others])
  const openings = openingsOf(before, routeTableOf([...next, ...others]), [...old, ...next])
  const opened = new Set(openings.map(({ name }) => name))
  const known = new Set(old.map(matchText))
  const byTarget = Map.groupBy([...old, ...others], ({ target }) => target)
  const bypasses = next
    .filter(entry => !known.has(matchText(entry)))
    .flatMap(entry => {
      const { from, unlike = from } = inheritanceIn(before, entry, byTarget.get(entry.target) ?? [])
      if (isRestricted(entry.access)) return from === undefined ? [] : widerListLosses(entry, from)
      return unlike === undefined ? [] : openSiblingLoss(entry, unlike)
    })
  return [...openings, ...bypasses.filter(({ name }) => !opened.has(name))]
}

/** What one write opens, or otherwise what it announces. */
export function writeImpacts(
  old: RouteEntry | undefined,
  next: RouteEntry | undefined,
  others: readonly RouteEntry[]
): readonly Impact[] {
  const losses = openedBy(old === undefined ? [] : [old], next === undefined ? [] : [next], others)
  if (losses.length > 0) return losses
  if (old !== undefined) return next === undefined ? forgottenRules(old) : []
  return next !== undefined && isStream(next) && !isRestricted(next.access)
    ? [`opens ${next.target} at ${next.host} to anyone who can reach a balancer; use "allow" to restrict clients`]
    : []
}

function forgottenRules(entry: RouteEntry): readonly string[] {
  const lost = lostRules(entry.access, OPEN_ACCESS).join(' and ')
  return lost === '' ? [] : [`discards ${lost} of ${matchText(entry)}, even for a route that is added there later`]
}
