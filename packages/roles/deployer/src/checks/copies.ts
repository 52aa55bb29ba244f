/**
 * Checks the copies that `app restore --as` makes, and `--replace` refreshes. A file may have been applied to a copy,
 * so it need not be isolated or admin-only any more. Pure.
 */

import {
  accessIn,
  admitsStrangers,
  type Consequence,
  GUEST_KINDS,
  matchText,
  ROUTE,
  type RouteEntry,
  routeEntryOf,
  volumeResourceName
} from '@hivemind/contracts'
import { formatMoment } from '@hivemind/system'
import { listed, someOf } from '../lists.ts'
import { withoutRoutes, withRoutesIn } from '../releases/consequences/access.ts'
import { ownMountsOf } from '../releases/protection.ts'
import { fileMiBOf } from '../releases/space/demands.ts'
import { sizeText } from '../releases/space/fit.ts'
import { hostsFromSource, hostsOf, isCopyOf, openedCopy } from '../restores/copies.ts'
import { networkReachOf, presentSite, type Reach, reachBeyond, siteAfter } from '../restores/reach.ts'
import { backupAdminReasons } from '../restores/volumes.ts'
import { type NamedSpec, servicesOf } from '../state/applications.ts'
import { ingressesOf } from '../state/names.ts'
import { isAdminOnly } from '../state/ownership.ts'
import { isRestricted } from '../state/rights.ts'
import { listOf } from '../state/snapshot.ts'
import type { View } from '../view.ts'
import { warningOf } from '../warning-types.ts'
import { type Change, type ChangeWith, isChosen, isOnlyShadow } from './change.ts'
import { announceDeletion, note, refuse, requireConsent, warn } from './check.ts'

export function isolation({ app, origin }: Change): Consequence[] {
  return origin === 'copy'
    ? note(`${app} has no routes, no backups and no outbound access until a file is applied to it`)
    : []
}

/** A copy has the data of a backup, and lacks what the visitors of its source have written since. */
export function routesToOldData({ app, application, after, release, inventory }: ChangeWith<'release'>): Consequence[] {
  if (application === undefined || ownMountsOf(after.services).length === 0) return []
  const served = hostsOf(withoutRoutes(servicesOf(application, application.app.serving), application.app.ceded))
  const gained = hostsOf(release.takeover.routed).filter(host => !served.includes(host))
  return requireConsent(
    hostsFromSource(gained, application, inventory).map(host => ({
      kind: 'skips',
      name: host,
      group: app,
      text: `serves ${host} from the copy ${app}, which is missing data written to its source since the backup`,
      remedy: 'To bring that data along, first stop the source, back it up, and refresh the copy with --replace.'
    }))
  )
}

/** A copy that has taken the place of its source has the only data that is up to date. */
export function liveCopy({ app, application, restore, inventory, snapshot }: ChangeWith<'restore'>): Consequence[] {
  if (application === undefined) return []
  const declared = hostsOf(withoutRoutes(restore.services, application.app.ceded))
  const routed = routesTo(app, restore.services, snapshot.view).map(({ host }) => host)
  const hosts = hostsFromSource([...declared, ...routed], application, inventory)
  if (hosts.length === 0) return []
  return refuse(
    `${app} serves ${someOf(hosts)}, previously served by ${restore.request.name}, so --replace would overwrite ` +
      'live data. To make another copy, give --as a new name and leave out --replace'
  )
}

export function sourceWithOtherRights({ app, restore, snapshot }: ChangeWith<'restore'>): Consequence[] {
  const {
    request: { name: source },
    services,
    selection
  } = restore
  const isDataClosed = isAdminOnly({ name: source, snapshot }) || backupAdminReasons(selection).length > 0
  // Only its release counts: a copy that is admin-only for a leftover replica opens when that replica ends.
  const isCopyClosed = services.some(isRestricted)
  if (isDataClosed === isCopyClosed) return []
  if (isCopyClosed)
    return warn(
      'opens',
      warningOf('earlier-writers', `${app} is admin-only, but operators could write the data of ${source}`)
    )
  return refuse(
    `the data of ${source} is admin-only, but operators could read it in ${app}. Apply a file that makes ${app} ` +
      'admin-only too, or make a new copy'
  )
}

export function reachOfData(change: ChangeWith<'restore'>): Consequence[] {
  const { app, application, restore, inventory, snapshot } = change
  const { name } = restore.request
  const source = inventory.applications.get(name)
  const open = openRoutes(change)
  const beyond =
    application && source && reachBeyond(presentSite(app, application, snapshot), [presentSite(name, source, snapshot)])
  const { opened = [], routes = [] } = Object.groupBy(open, route =>
    beyond?.routes.includes(route) ? 'opened' : 'routes'
  )
  return [
    ...requireConsent(opened.map(route => openedCopy(name, route))),
    ...warnOfReach(app, name, { routes, ...networkReachOf(restore.services) })
  ]
}

/** A release is told only what neither the source nor the copy has allowed so far, so that each line is said once. */
export function widerReachOfData(change: ChangeWith<'release'>): Consequence[] {
  const {
    app,
    application,
    after,
    release: { record, takeover },
    inventory,
    snapshot
  } = change
  if (application === undefined || ownMountsOf(after.services).length === 0 || isOnlyShadow(change)) return []
  const [name, source] = [...inventory.applications].find(([, one]) => isCopyOf(one, application)) ?? []
  if (name === undefined || source === undefined) return []
  const known = [presentSite(name, source, snapshot), presentSite(app, application, snapshot)]
  const reach = reachBeyond(siteAfter(record, takeover.routed, snapshot), known)
  if (!isChosen(change)) return warnOfReach(app, name, reach)
  const openings = reach.routes.map(route => openedCopy(name, route))
  return [...requireConsent(openings), ...warnOfReach(app, name, { ...reach, routes: [] })]
}

function warnOfReach(app: string, source: string, { routes, outgoing, joined }: Reach): Consequence[] {
  return warn(
    'opens',
    warningOf('copy-reach', [
      ...listed(`anyone can access the data of ${source} through these open routes`, routes),
      ...listed(`these services have egress, so they can send mail or call APIs with the data of ${source}`, outgoing),
      ...listed(`${app} also reaches other applications through these networks`, joined)
    ])
  )
}

/** The rules of a route in the cluster override those that its file declares. */
function openRoutes({ app, application, restore, snapshot, caller }: ChangeWith<'restore'>): string[] {
  const declared = withoutRoutes(restore.services, application?.app.ceded)
    .flatMap(one => ingressesOf(app, one))
    .filter(({ key, isPublic, auth, settings }) => {
      const row = snapshot.routeWith(key)
      return row === undefined ? isPublic && !auth && !settings?.allow : admitsStrangers(accessIn(row.definition))
    })
  const added = routesTo(app, restore.services, withRoutesIn(caller.scope, snapshot.view)).filter(({ access }) =>
    admitsStrangers(access)
  )
  return [...new Set([...declared.map(({ match }) => match), ...added].map(matchText))]
}

/** `route add` can lead further routes to the services of an application. */
function routesTo(app: string, services: readonly NamedSpec[], { resources }: View): RouteEntry[] {
  const targets = new Set(services.flatMap(one => ingressesOf(app, one)).map(({ offer }) => `service:${offer}`))
  return resources
    .filter(({ kind }) => kind === ROUTE.name)
    .filter(({ definition }) => listOf<string>(definition['to']).some(to => targets.has(to)))
    .map(({ definition }) => routeEntryOf(definition))
}

export function disposableDisks({ restore: { selection } }: ChangeWith<'restore'>): Consequence[] {
  const disks = selection.volumes.flatMap(({ shown, discards = [] }) =>
    discards.map(
      ({ id, sizeMiB, writtenAt }) => `${shown.name} of ${formatMoment(writtenAt)} (${id}, ${sizeText(sizeMiB)})`
    )
  )
  const when = selection.volumes.some(({ draft }) => draft.discards?.services.length !== 0)
    ? 'once this refresh succeeds'
    : 'as soon as the new data is in place, since no service is running to test it'
  return announceDeletion(warningOf('confirmed-effect', listed(`the disks kept by earlier refreshes, ${when}`, disks)))
}

/** The size of the present volume stands in for that of its kept disks. */
export function keptParts({ app, restore, snapshot, now }: ChangeWith<'restore'>): Consequence[] {
  const discards = new Set(restore.selection.volumes.flatMap(({ draft }) => draft.discards?.ids ?? []))
  const volumes = restore.volumes.sourcesOf(restore.replaced, now).map(({ name, kept }) => {
    const row = snapshot.find(GUEST_KINDS.guest, volumeResourceName(name))
    const ids = kept.map(({ id }) => id).filter(id => !discards.has(id))
    return { name, ids, mib: row === undefined ? 0 : fileMiBOf(row, snapshot) }
  })
  const sizes = volumes.filter(({ mib }) => mib > 0).map(({ name, mib }) => `${name} (${sizeText(mib)})`)
  return [
    ...note(`${app} keeps its release and its variables, and its migrations do not run again`),
    ...note(listed('the current data is kept for --undo, and uses disk space until the next refresh', sizes)),
    ...warn(
      'warning',
      warningOf(
        'disks-kept',
        volumes.flatMap(({ name, ids, mib }) => keptDiskLines(name, ids, mib))
      )
    )
  ]
}

function keptDiskLines(volume: string, ids: readonly string[], eachMiB: number): string[] {
  const count = `${ids.length} kept ${ids.length === 1 ? 'disk' : 'disks'}`
  const size = eachMiB > 0 ? `, with about ${sizeText(ids.length * eachMiB)}` : ''
  const advice = 'To delete that earlier data, run hivemind volume discard ID for each of these'
  return listed(`${volume} has ${count} that this refresh leaves alone${size}. ${advice}`, ids)
}
