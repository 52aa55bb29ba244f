/**
 * A rollback returns to earlier code, but not to earlier protection or data. It keeps today's users, access rules and
 * volumes. `repeatedSchedules` does the same for backups and standbys. Pure.
 */

import { isDeepStrictEqual } from 'node:util'
import {
  type Access,
  accessIn,
  addedNetworks,
  admitsMore,
  GUEST_KINDS,
  isHostData,
  isRestricted,
  matchText,
  mountPathsOf,
  OPEN_ACCESS,
  PRIVATE_NETWORKS,
  portHostOf,
  type ReleaseTemplates,
  routeKey,
  routeTableOf,
  type ServiceSpec,
  serviceMounts,
  serviceSpec,
  servingRoute
} from '@hivemind/contracts'
import { listed } from '../lists.ts'
import type { WantedService } from '../releases/draft.ts'
import { ownValue } from '../state/applications.ts'
import { sha256, volumeResource } from '../state/names.ts'
import type { Snapshot } from '../state/snapshot.ts'

type Route = ServiceSpec['routes'][number]
type Port = ServiceSpec['ports'][number]

/** The services of a release, with the templates of their private parts. */
export interface Contents {
  readonly services: readonly WantedService[]
  readonly templates: ReleaseTemplates | undefined
}

export interface Today {
  readonly app: string
  readonly serving: Contents
  /** The release on trial, or else the serving one. Only its users are in force before it has passed. */
  readonly onTrial: Contents
  readonly snapshot: Snapshot
}

/** @returns the earlier release as a rollback orders it, and notes on how it differs */
export function withPresentSafeguards(earlier: Contents, today: Today): Contents & { readonly notes: string[] } {
  const mounted = earlier.services.map(one => withPresentHostPaths(withPresentVolumes(one, today), today))
  const guarded = withPresentRules(mounted, today)
  const kept = withPresentUsers({ ...earlier, services: guarded }, today)
  const differing = (before: readonly WantedService[], after: readonly WantedService[]): string[] =>
    after.filter((one, index) => !isDeepStrictEqual(one, before[index])).map(({ name }) => name)
  const notes = [
    ...listed('these services keep the volumes that were added since', differing(earlier.services, mounted)),
    ...listed(
      'these services keep their current users and access rules, which only apply changes',
      differing(mounted, kept.services)
    )
  ]
  return { ...kept, notes }
}

/** What is kept may exceed a limit, such as that of routes. The checks of the order then find what would be lost. */
const ifValid = (kept: WantedService, earlier: WantedService): WantedService =>
  serviceSpec.safeParse(kept.spec).success ? kept : earlier

/** A volume that has moved or has replaced another one is not kept, because the earlier code needs its own layout. */
function withPresentVolumes(service: WantedService, today: Today): WantedService {
  const { app, serving, snapshot } = today
  const { spec } = service
  const present = serving.services.find(({ name }) => name === service.name)
  if (present === undefined || spec.pool !== undefined || spec.runtime?.global) return service
  const known = new Set(spec.volumes.map(one => volumeResource(app, one)))
  // What a service writes to a copy of project files is lost, so a volume that has replaced one stays.
  const taken = mountPathsOf({ ...spec, files: spec.files.filter(({ readOnly }) => readOnly) })
  const added = present.spec.volumes.filter(one => {
    const name = volumeResource(app, one)
    return !one.readOnly && !known.has(name) && !taken.includes(one.path) && snapshot.find(GUEST_KINDS.guest, name)
  })
  if (added.length === 0) return service
  // Only a file may say that several replicas can share a volume.
  const replicas = Math.min(service.replicas, Math.max(1, present.replicas))
  const files = spec.files.filter(({ path }) => added.every(one => one.path !== path))
  return ifValid(
    { ...service, replicas, spec: { ...spec, replicas, files, volumes: [...spec.volumes, ...added] } },
    service
  )
}

/** The same for paths of the node, together with what their file says about them. */
function withPresentHostPaths(service: WantedService, { serving }: Today): WantedService {
  const { spec } = service
  const present = serving.services.find(({ name }) => name === service.name)
  if (present === undefined || spec.pool !== undefined) return service
  const known = spec.rights?.hostPaths ?? []
  const taken = mountPathsOf({ ...spec, files: spec.files.filter(({ readOnly }) => readOnly) })
  const added = serviceMounts(present.spec)
    .filter(one => isHostData(one) && !taken.includes(one.path) && known.every(({ source }) => source !== one.source))
    .map(({ source, path }) => ({ source, path, readOnly: false }))
  if (added.length === 0) return service
  const isAdded = (path: string): boolean => added.some(one => one.path === path)
  const options = [
    ...Object.entries(spec.runtime?.mountOptions ?? {}).filter(([path]) => !isAdded(path)),
    ...Object.entries(present.spec.runtime?.mountOptions ?? {}).filter(([path]) => isAdded(path))
  ]
  const { mountOptions: _earlier, ...runtime } = spec.runtime ?? {}
  const replicas = Math.min(service.replicas, Math.max(1, present.replicas))
  const kept: ServiceSpec = {
    ...spec,
    replicas,
    files: spec.files.filter(({ path }) => !isAdded(path)),
    rights: { ...spec.rights, hostPaths: [...known, ...added] },
    ...(spec.runtime && {
      runtime: { ...runtime, ...(options.length > 0 && { mountOptions: Object.fromEntries(options) }) }
    })
  }
  return ifValid({ ...service, replicas, spec: kept }, service)
}

/** The route that would get the requests of another one, on the same host. */
function coveringRoute(routes: readonly Route[], route: Route): Route | undefined {
  const table = routeTableOf(routes.map(({ host, path }) => ({ host, path, target: '', access: OPEN_ACCESS })))
  const found = servingRoute(table, route)
  return found?.host === route.host ? routes.find(one => matchText(one) === matchText(found)) : undefined
}

const routesOf = (services: readonly WantedService[]): Route[] =>
  services.flatMap(({ spec }) => spec.routes).filter(({ redirect }) => redirect === undefined)

const filedAccess = ({ auth, settings, public: isPublic }: Pick<Route, 'auth' | 'settings' | 'public'>) =>
  accessIn({ auth, allow: settings?.allow ?? (isPublic ? [] : PRIVATE_NETWORKS) })

function withPresentRules(services: readonly WantedService[], { serving, snapshot }: Today): WantedService[] {
  const present = routesOf(serving.services)
  const earlier = routesOf(services)
  const matches = new Set(services.flatMap(({ spec }) => spec.routes).map(matchText))
  const rulesOf = (route: Route): Access[] => [
    filedAccess(route),
    accessIn(snapshot.routeWith(routeKey(route, sha256))?.definition ?? {})
  ]
  const isProtected = (route: Route): boolean => rulesOf(route).some(isRestricted)
  // Without its own route, a protected path would be open through the more general one.
  const paths = Map.groupBy(
    present.filter(route => !matches.has(matchText(route)) && isProtected(route)),
    route => coveringRoute(earlier, route)
  )
  const published = new Map(serving.services.flatMap(({ spec }) => spec.ports).map(one => [portHostOf(one), one]))
  const bypasses = (port: Port, route: Route): boolean =>
    port.protocol === undefined &&
    port.target === route.port &&
    rulesOf(route).some(rules => admitsMore(filedAccess(port), rules))
  return services.map(service => {
    const routes = service.spec.routes.flatMap(route => [
      route.redirect === undefined ? withRulesOf(coveringRoute(present, route), route) : route,
      ...(paths.get(route) ?? []).map(one => ({ ...one, port: route.port, test: route.test }))
    ])
    const ports = service.spec.ports
      .filter(port => published.has(portHostOf(port)) || !routes.some(route => bypasses(port, route)))
      .map(port => (published.get(portHostOf(port))?.public === false ? { ...port, public: false } : port))
    return ifValid({ ...service, spec: { ...service.spec, routes, ports } }, service)
  })
}

/** The earlier allow list returns only if it admits nobody who is kept out today. */
function withRulesOf(present: Route | undefined, earlier: Route): Route {
  if (present === undefined) return earlier
  const route = present.auth ? { ...earlier, auth: present.auth } : earlier
  const now = filedAccess(present)
  const then = filedAccess(earlier)
  if (now.allow.length === 0 || (then.allow.length > 0 && addedNetworks(now, then).length === 0)) return route
  const { settings: { allow: _allow, ...others } = {}, ...fields } = route
  const settings = { ...others, ...(present.settings?.allow && { allow: present.settings.allow }) }
  return { ...fields, public: present.public, ...(Object.keys(settings).length > 0 && { settings }) }
}

const authSecretsOf = ({ spec }: WantedService): string[] => spec.routes.flatMap(({ auth }) => auth || [])

/** The templates are replaced too, because they would fill the earlier users in again. */
function withPresentUsers({ services, templates }: Contents, { serving, onTrial }: Today): Contents {
  const present = new Map(
    [serving, onTrial].flatMap(release =>
      release.services.flatMap(service =>
        authSecretsOf(service).flatMap(name => {
          const users = ownValue(service.private.secrets, name)
          const template = ownValue(ownValue(release.templates ?? {}, service.name)?.secrets ?? {}, name)
          return users === undefined ? [] : [[name, { users, template }] as const]
        })
      )
    )
  )
  const keptOf = (service: WantedService) => [...present].filter(([name]) => authSecretsOf(service).includes(name))
  const templateEntries = services.flatMap(service => {
    const own = ownValue(templates ?? {}, service.name)
    const kept = keptOf(service)
    const secrets = [
      ...Object.entries(own?.secrets ?? {}).filter(([name]) => kept.every(([other]) => other !== name)),
      ...kept.flatMap(([name, { template }]) => (template === undefined ? [] : [[name, template] as const]))
    ]
    if (own === undefined && secrets.length === 0) return []
    const literals = Object.entries(service.private.environment).map(([key, value]) => [key, [value]])
    const environment = own?.environment ?? [{ entries: Object.fromEntries(literals) }]
    return [[service.name, { ...own, environment, secrets: Object.fromEntries(secrets) }] as const]
  })
  return {
    services: services.map(service => {
      const users = Object.fromEntries(keptOf(service).map(([name, { users }]) => [name, users]))
      return { ...service, private: { ...service.private, secrets: { ...service.private.secrets, ...users } } }
    }),
    templates: templates && Object.fromEntries(templateEntries)
  }
}
