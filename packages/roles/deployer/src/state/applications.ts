/**
 * Reads applications from the log, each with its releases and revisions, and answers questions about services. Pure.
 */
import { type DefinitionOf, type Kind, type ServiceSpec, startOrder } from '@hivemind/contracts'
import { notFound, type ResourceRow } from '@hivemind/role'
import { APP, type App, RELEASE, REVISION, type Release, type Revision, revisionName } from '../kinds.ts'
import { someOf } from '../lists.ts'

export interface NamedSpec {
  readonly name: string
  readonly spec: ServiceSpec
}

export interface Application {
  readonly row: ResourceRow
  readonly app: App
  /** By number. */
  readonly releases: ReadonlyMap<number, Release>
  /** By the name of their resource. */
  readonly revisions: ReadonlyMap<string, Revision>
  /** Revisions with a lower number are left over from a removed application of the same name. */
  readonly firstNumber: number
  /** For a copy: whether the application that it was copied from still exists. */
  readonly hasSource?: boolean
}

/** A service as one release has it: a revision, and a number of replicas. */
export interface ServiceVersion extends Pick<Revision, 'number' | 'images' | 'secret' | 'secretBytes'> {
  readonly name: string
  /** Name of the resource of its revision. */
  readonly revision: string
  /** Do not use `spec.replicas`: a release that changes only that number keeps the revision, with the old number. */
  readonly spec: ServiceSpec
  /** The number that the release names, unless `app scale` has overridden it. */
  readonly replicas: number
}

/** Parsed rows are cached, because the view changes with every fact about a guest while the rows stay the same. */
const cache = new WeakMap<ResourceRow, object | undefined>()

/** @returns undefined for a row of another kind, or one that cannot be read */
export function readRow<Of extends Kind>({ name, schema }: Of, row: ResourceRow): DefinitionOf<Of> | undefined {
  if (row.kind !== name) return undefined
  if (!cache.has(row)) cache.set(row, schema.safeParse(row.definition).data)
  return cache.get(row) as DefinitionOf<Of> | undefined
}

/** A release that its application does not list is about to be pruned: it is old, or its order was interrupted. */
const lists = ({ wanted, past }: App, { number }: Release): boolean =>
  number === wanted || past.some(({ release }) => release === number)

/** @returns the applications by name */
export function readApplications(rows: readonly ResourceRow[]): ReadonlyMap<string, Application> {
  const ids = new Set(rows.filter(({ kind }) => kind === APP.name).map(({ id }) => id))
  const found = new Map(
    rows.flatMap(row => {
      const app = readRow(APP, row)
      if (app === undefined) return []
      const parts = { releases: new Map<number, Release>(), revisions: new Map<string, Revision>(), firstNumber: 0 }
      const application = { row, app, ...parts, hasSource: ids.has(app.copyOf ?? '') }
      return [[row.name, application] as const]
    })
  )
  for (const row of rows) {
    const release = readRow(RELEASE, row)
    const revision = readRow(REVISION, row)
    const application = found.get((release ?? revision)?.app ?? '')
    if (application === undefined) continue
    if (release !== undefined && lists(application.app, release)) application.releases.set(release.number, release)
    if (revision === undefined) continue
    application.revisions.set(row.name, revision)
    // The revisions of the first release are the last ones that are written before the application itself.
    if ((row.createdIndex ?? Infinity) < (application.row.createdIndex ?? 0))
      application.firstNumber = Math.max(application.firstNumber, revision.number)
  }
  return found
}

/** The revisions by name, without those of a removed application of the same name. */
export const ownRevisions = ({ revisions, firstNumber }: Application): Array<[string, Revision]> =>
  [...revisions].filter(([, { number }]) => number >= firstNumber)

/** The services of a release; none if the release does not exist, as for the number 0. */
export function servicesOf({ row, app, releases, revisions }: Application, release: number): ServiceVersion[] {
  const { services = {}, stopFirst = [] } = releases.get(release) ?? {}
  return Object.entries(services).flatMap(([name, { revision: number, replicas }]) => {
    const revision = revisionName({ app: row.name, service: name, number })
    const found = revisions.get(revision)
    if (found === undefined) return []
    const { app: _app, service: _service, ...fields } = found
    const scaled = ownValue(app.scale, name) ?? replicas
    const spec: ServiceSpec = stopFirst.includes(name) ? { ...found.spec, stopsFirst: true } : found.spec
    return [{ ...fields, name, revision, spec, replicas: Math.min(scaled, scaleMaxOf({ spec, replicas })) }]
  })
}

export function findApplication(name: string, applications: ReadonlyMap<string, Application>): Application {
  const found = applications.get(name)
  if (found === undefined) throw notFound(`there is no application "${name}"; hivemind app list shows all`)
  return found
}

export function findService<Service extends { readonly name: string }>(
  name: string,
  services: readonly Service[],
  app: string
): Service {
  const found = services.find(one => one.name === name)
  if (found !== undefined) return found
  throw notFound(
    `${app} has no service "${name}"; its services are: ${someOf(services.map(one => one.name)) || 'none'}`
  )
}

/** The present versions of a wanted service. A new service may be a renamed one, and so follows the removed ones. */
export function predecessorsOf<Named extends NamedSpec>(
  name: string,
  present: readonly Named[],
  wanted: readonly NamedSpec[]
): readonly Named[] {
  const same = present.filter(one => one.name === name)
  if (same.length > 0) return same
  const staying = new Set(wanted.map(one => one.name))
  return present.filter(one => !staying.has(one.name))
}

/** Sort services so that each comes after its dependencies. */
export function inStartOrder<Named extends NamedSpec>(services: readonly Named[]): readonly Named[] {
  const byName = new Map(services.map(one => [one.name, one]))
  return startOrder(services).flatMap(name => byName.get(name) ?? [])
}

/**
 * The names of the chosen services and of all their dependencies.
 *
 * @param order - a result of `inStartOrder`
 */
export function withDependencies<Named extends NamedSpec>(
  order: readonly Named[],
  isChosen: (version: Named) => boolean
): ReadonlySet<string> {
  const names = new Set<string>()
  for (const version of order.toReversed()) {
    if (!names.has(version.name) && !isChosen(version)) continue
    names.add(version.name)
    for (const { service } of version.spec.dependsOn) names.add(service)
  }
  return names
}

/**
 * The most replicas that `app scale` can give a service. Two databases on one volume destroy it, so only the file may
 * say that replicas can share a volume: the number of `app scale` may have been meant for another release.
 *
 * @param service - with the number of replicas that its file names
 */
export const scaleMaxOf = ({ spec, replicas }: Pick<ServiceVersion, 'spec' | 'replicas'>): number =>
  spec.runtime?.networkOf !== undefined ||
  spec.runtime?.global === true ||
  (replicas <= 1 && spec.volumes.some(({ readOnly }) => !readOnly))
    ? 1
    : Infinity

/** Whether a service uses the network of its node or of another service. Two revisions would need the same ports. */
export const sharesNetwork = ({ runtime }: ServiceVersion['spec']): boolean =>
  runtime?.hostNetwork === true || runtime?.networkOf !== undefined

/** Look a name up without the prototype, because a service may be called `constructor`. */
export const ownValue = <Value>(record: Readonly<Record<string, Value>>, name: string): Value | undefined =>
  Object.hasOwn(record, name) ? record[name] : undefined

export type Protection = Pick<ServiceSpec['volumes'][number], 'backup' | 'standbySeconds'>

/** The schedules that a release has for one of its volumes. */
export function protectionOf(
  volume: string,
  { backups = {}, standbys = {} }: Pick<Release, 'backups' | 'standbys'> = {}
): Protection {
  const backup = ownValue(backups, volume)
  const standbySeconds = ownValue(standbys, volume)
  return { ...(backup !== undefined && { backup }), ...(standbySeconds !== undefined && { standbySeconds }) }
}

export const isProtected = ({ backup, standbySeconds }: Protection): boolean => (backup ?? standbySeconds) !== undefined

/** A volume is converted for its first backup or standby, which its node can do only while nothing mounts it. */
export const needsConversion = (before: ServiceSpec, after: ServiceSpec): boolean =>
  after.volumes.some(
    volume => isProtected(volume) && before.volumes.some(one => one.name === volume.name && !isProtected(one))
  )
