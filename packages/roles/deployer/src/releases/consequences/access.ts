/** What a plan and a status say about who gets in at the routes of an application. Pure. */
import { isDeepStrictEqual } from 'node:util'
import {
  accessIn,
  admitsMore,
  audienceOf,
  type Exposure,
  exposuresOf,
  isAccessRule,
  isPrivateList,
  isRestricted,
  isSameAccess,
  matchText,
  openingName,
  openingsOf,
  openSiblingLoss,
  ROUTE,
  type RouteEntry,
  routeEntryOf,
  routeName,
  routeSettings,
  routeTableOf,
  servingRoute,
  TCP_IDLE_SECONDS,
  widerListLosses
} from '@hivemind/contracts'
import { coversApp, type Loss, type ResourceRow, type TokenScope } from '@hivemind/role'
import { ACCESS_RECORD, type Release } from '../../kinds.ts'
import { listed } from '../../lists.ts'
import { lastingAccess } from '../../rollout/resources/access-records.ts'
import { ReleaseAccess, takenOver } from '../../rollout/resources/release-access.ts'
import { filedSettings, withoutSettings } from '../../rollout/resources/route-settings.ts'
import { isProbe } from '../../rollout/resources/takeover.ts'
import { type NamedSpec, servicesOf } from '../../state/applications.ts'
import { ingressesOf, sha256, TAGS, targetsOf } from '../../state/names.ts'
import { listOf, Snapshot } from '../../state/snapshot.ts'
import { supportsRouteAccess } from '../../stored.ts'
import type { View } from '../../view.ts'

/** @param routes - definitions; where there is none, the file tells */
function exposuresWith(services: readonly NamedSpec[], routes: ReadonlyArray<ResourceRow['definition']>): Exposure[] {
  const audiences = new Map(routes.map(routeEntryOf).map(one => [matchText(one), audienceOf(one.access)]))
  return exposuresOf(services).map(one => ({ ...one, to: audiences.get(one.at) ?? one.to }))
}

/** The services without the routes of these names, which another application has taken over. */
export const withoutRoutes = (services: readonly NamedSpec[], ceded: readonly string[] = []): readonly NamedSpec[] =>
  ceded.length === 0
    ? services
    : services.map(({ name, spec }) => ({
        name,
        spec: { ...spec, routes: spec.routes.filter(one => !ceded.includes(routeName(one, sha256))) }
      }))

/** Who gets in now. @param routes - at least those of the application */
export const presentExposures = (services: readonly NamedSpec[], routes: readonly ResourceRow[]): Exposure[] =>
  exposuresWith(
    services,
    routes.map(({ definition }) => definition)
  )

/** The options of a route that a command has set, apart from its access rules. */
function optionsIn(definition: ResourceRow['definition']): string[] {
  const { to: _to, test: _test, auth: _auth, allow: _allow, ...fields } = withoutSettings(definition)
  const options: typeof fields = {
    ...fields,
    directives: listOf<string>(fields['directives']).filter(text => !isAccessRule(text))
  }
  const isTcp = String(fields['host']).startsWith('tcp:')
  return Object.entries(routeSettings).flatMap(([name, field]) => {
    const usual = isTcp && name === 'timeoutSeconds' ? TCP_IDLE_SECONDS : field.safeParse(undefined).data
    return name in options && !isDeepStrictEqual(options[name], usual) ? name : []
  })
}

/** A refused plan may name any host, so it must tell a deployer token nothing about the routes of others. */
export const withRoutesIn = (scope: TokenScope | undefined, view: View): View => ({
  ...view,
  resources: view.resources.filter(({ kind, tags }) =>
    kind === ROUTE.name ? coversApp(scope, tags[TAGS.app]) : scope === undefined || kind !== ACCESS_RECORD.name
  )
})

export interface AccessForecast {
  readonly exposed: readonly Exposure[]
  readonly losses: readonly Loss[]
  /** Each completes "this ...". */
  readonly announcements: readonly string[]
  readonly notes: readonly string[]
}

const forgottenRules = (route: RouteEntry): Loss => ({
  kind: 'unprotects',
  name: openingName(route),
  text: `discards the access rules of ${matchText(route)}`,
  remedy: 'To keep them for when the route returns, first run: hivemind upgrade finish.'
})

const KEEP_RULES = 'If a file is missing, add it with -f. The route needs "auth" or "allow".'

type Order = Pick<Release, 'app' | 'origin' | 'takes'>

const bypassesOf = ({ entry, inherited }: ReturnType<typeof routesAfter>[number]) => [
  ...(inherited?.unlike && !isRestricted(entry.access) ? [openSiblingLoss(entry, inherited.unlike)] : []),
  ...(inherited ? widerListLosses(entry, inherited.from ?? { ...entry, access: inherited.access }) : [])
]

/** A published TCP port has no password and no paths, so it bypasses the routes to the same container port. */
function portBypasses(routes: PlannedRoutes): Loss[] {
  return routes
    .filter(({ entry }) => entry.host.startsWith('tcp:'))
    .flatMap(port =>
      routes
        .filter(({ service, ingress }) => service === port.service && ingress.port === port.ingress.port)
        .filter(
          ({ ingress, entry }) => ingress.isHttp && !ingress.redirect && admitsMore(port.entry.access, entry.access)
        )
        .map(
          ({ entry }): Loss => ({
            kind: 'opens',
            name: openingName(port.entry),
            text: `lets clients bypass the access rules of ${matchText(entry)} through the port ${port.entry.host}`,
            remedy: 'Remove that entry of "ports", because the route already serves the service.'
          })
        )
    )
}

function newPortBypasses(order: Order, routes: PlannedRoutes, snapshot: Snapshot): Loss[] {
  const bypasses = portBypasses(routes)
  const application = snapshot.applications.get(order.app)
  if (bypasses.length === 0 || application === undefined) return bypasses
  const present = routesAfter(order, servicesOf(application, application.app.serving), snapshot)
  const known = new Set(portBypasses(present).map(({ text }) => text))
  return bypasses.filter(({ text }) => !known.has(text))
}

/** Who gets in once these services serve. */
export function forecastAccess(order: Order, next: readonly NamedSpec[], view: View): AccessForecast {
  const { app } = order
  const snapshot = new Snapshot(view)
  const routes = routesAfter(order, next, snapshot)
  const own = snapshot.ownedBy(app, ROUTE.name).filter(row => !isProbe(row))
  const taken = routes.flatMap(({ present, isTaken }) => (isTaken ? (present ?? []) : []))
  const staying = new Set(routes.map(({ present }) => present))
  const leaving = own.filter(row => !staying.has(row))
  const entriesOf = (rows: readonly ResourceRow[]) => rows.map(({ definition }) => routeEntryOf(definition))
  const foreign = entriesOf(
    view.resources.filter(row => row.kind === ROUTE.name && row.tags[TAGS.app] !== app && !staying.has(row))
  )
  const before = routeTableOf([...foreign, ...entriesOf([...own, ...taken])])
  const after = routeTableOf([...foreign, ...routes.map(({ entry }) => entry)])
  const changed = routes.filter(
    one => !one.present || !isSameAccess(accessIn(one.present.definition), one.entry.access)
  )
  const forgotten = supportsRouteAccess(view) ? [] : leaving.filter(row => isRestricted(lastingAccess(row)))
  const others = new Set(foreign.filter(({ host }) => !host.startsWith('*')))
  const hasNeighbours = [...snapshot.applications.keys()].some(name => name !== app)
  const openings = [
    ...openingsOf(before, after, [...changed.map(({ entry }) => entry), ...entriesOf(leaving)]),
    ...routes.flatMap(bypassesOf)
  ]
  return {
    exposed: exposuresWith(
      next,
      routes.map(({ definition }) => definition)
    ),
    losses: [
      ...openings.map(loss => ({ ...loss, remedy: KEEP_RULES })),
      ...newPortBypasses(order, routes, snapshot),
      ...entriesOf(forgotten).map(forgottenRules)
    ],
    announcements: [
      ...listed(
        'blocks all access to these routes until the file sets "auth: SECRET" or "auth: false", because their ' +
          'password users were deleted',
        textsOf(routes.filter(({ isClosed }) => isClosed))
      ),
      ...routes.flatMap(({ entry, present }) => {
        const former = present === undefined ? servingRoute(before, entry) : undefined
        return former !== undefined && others.has(former) && former.path !== entry.path
          ? `takes ${matchText(entry)} from the route ${matchText(former)}, which is not part of ${app}`
          : []
      }),
      ...routes
        .filter(({ isTaken }) => isTaken)
        .flatMap(({ entry, present, ingress: { settings = {} } }) =>
          listed(
            `drops the settings that the file of ${order.takes?.from} applied to ${matchText(entry)}`,
            filedSettings(present?.definition ?? {}).filter(name => name !== 'allow' && !(name in settings))
          )
        ),
      ...leaving.flatMap(({ definition }) =>
        listed(`discards the "route change" settings of ${matchText(routeEntryOf(definition))}`, optionsIn(definition))
      )
    ],
    notes: accessNotes(routes, hasNeighbours)
  }
}

type PlannedRoutes = ReturnType<typeof routesAfter>

const textsOf = (routes: PlannedRoutes): string[] => routes.map(({ entry }) => matchText(entry))

const accessNotes = (routes: PlannedRoutes, hasNeighbours: boolean): string[] => [
  ...listed(
    'other applications reach these too, because containers have private addresses',
    textsOf(routes.filter(({ present, entry }) => hasNeighbours && !present && isPrivateList(entry.access.allow)))
  ),
  ...listed(
    'these inherit a password or allowed networks, which "hivemind route change" can remove',
    textsOf(
      routes.filter(
        ({ ingress, inherited, entry }) =>
          inherited &&
          isRestricted(entry.access) &&
          isRestricted({ ...inherited.access, auth: entry.access.auth === ingress.auth ? '' : entry.access.auth })
      )
    )
  ),
  ...listed(
    'these keep their existing password, so "auth" has no effect on them',
    textsOf(routes.filter(({ ingress, entry, hasNewAuth }) => hasNewAuth && ingress.auth !== entry.access.auth))
  )
]

/** The routes of these services, with the rules that they have once the services serve. */
export function routesAfter({ app, origin, takes }: Order, next: readonly NamedSpec[], snapshot: Snapshot) {
  const application = snapshot.applications.get(app)
  const former = application === undefined ? [] : servicesOf(application, application.app.serving)
  const filed = new Map(former.flatMap(one => ingressesOf(app, one)).map(({ key, auth }) => [key, auth]))
  const access = new ReleaseAccess(app, { former, next, origin }, snapshot)
  return next.flatMap(service =>
    ingressesOf(app, service).map(ingress => {
      const { key, match, route, settings, auth } = ingress
      const row = snapshot.routeWith(key)
      const isTaken = row !== undefined && takes?.routes.includes(route) === true
      const present = isTaken || row?.tags[TAGS.app] === app ? row : undefined
      const kept = isTaken ? takenOver(row, ingress) : present
      const definition = {
        ...access.definitionOf(service.name, ingress, kept),
        ...settings,
        ...match,
        to: targetsOf(ingress)
      }
      return {
        service: service.name,
        ingress,
        present,
        isTaken,
        definition,
        entry: routeEntryOf(definition),
        isClosed: access.hasEnded(accessIn(definition).auth),
        hasNewAuth: auth !== undefined && auth !== filed.get(key),
        inherited: present === undefined ? access.inheritance(service.name, ingress) : undefined
      }
    })
  )
}
