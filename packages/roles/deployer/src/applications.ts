/** Applications as the log has them, each with its releases and revisions. Pure. */
import type { DefinitionOf, Kind, ServiceSpec } from '@hivemind/contracts'
import type { ResourceRow } from '@hivemind/role'
import { APP, type App, RELEASE, REVISION, type Release, type Revision, revisionName } from './kinds.ts'

export interface Application {
  readonly row: ResourceRow
  readonly app: App
  /** By number. */
  readonly releases: ReadonlyMap<number, Release>
  /** By the name of their resource. */
  readonly revisions: ReadonlyMap<string, Revision>
}

export interface ReleasedService extends Pick<Revision, 'number' | 'images' | 'secret' | 'secretBytes'> {
  readonly name: string
  /** Name of the resource of its revision. */
  readonly revision: string
  /** Its `replicas` are those of an earlier release, if only they have changed since. */
  readonly spec: ServiceSpec
  /** Those of the release, or of `app scale`. */
  readonly replicas: number
}

/** What was read from rows that have not changed since: the view changes with each fact of a guest. */
const known = new WeakMap<ResourceRow, object | undefined>()

/** @returns undefined for a row of another kind, or one that cannot be read */
export function readRow<Of extends Kind> ({ name, schema }: Of, row: ResourceRow): DefinitionOf<Of> | undefined {
  if (row.kind !== name) return undefined
  if (!known.has(row)) known.set(row, schema.safeParse(row.definition).data)
  return known.get(row) as DefinitionOf<Of> | undefined
}

/** Others are about to be pruned: they are old, or their order never got as far as the application. */
const lists = ({ wanted, past }: App, { number }: Release): boolean =>
  number === wanted || past.some(({ release }) => release === number)

/** By name. */
export function readApplications (rows: readonly ResourceRow[]): ReadonlyMap<string, Application> {
  const found = new Map(
    rows.flatMap(row => {
      const app = readRow(APP, row)
      return app === undefined
        ? []
        : [
            [
              row.name,
              { row, app, releases: new Map<number, Release>(), revisions: new Map<string, Revision>() }
            ] as const
          ]
    })
  )
  for (const row of rows) {
    const [release, revision] = [readRow(RELEASE, row), readRow(REVISION, row)]
    const application = found.get((release ?? revision)?.app ?? '')
    if (application === undefined) continue
    if (release !== undefined && lists(application.app, release)) application.releases.set(release.number, release)
    if (revision !== undefined) application.revisions.set(row.name, revision)
  }
  return found
}

/** None for a release that does not exist, such as 0. */
export function servicesOf ({ row, app, releases, revisions }: Application, release: number): ReleasedService[] {
  return Object.entries(releases.get(release)?.services ?? {}).flatMap(([name, { revision: number, replicas }]) => {
    const revision = revisionName({ app: row.name, service: name, number })
    const found = revisions.get(revision)
    if (found === undefined) return []
    const { app: _app, service: _service, ...fields } = found
    const scaled = ownValue(app.scale, name) ?? replicas
    return [{ ...fields, name, revision, replicas: Math.min(scaled, scaleMaxOf({ spec: found.spec, replicas })) }]
  })
}

/**
 * Two databases on one volume destroy it, so only the file may say that a service can share its own. The number of
 * `app scale` may have been meant for another release.
 *
 * @param service - with the replicas of its file
 */
export const scaleMaxOf = ({ spec, replicas }: Pick<ReleasedService, 'spec' | 'replicas'>): number =>
  spec.runtime?.networkOf !== undefined || spec.runtime?.global === true ||
  (replicas <= 1 && spec.volumes.some(({ readOnly }) => !readOnly))
    ? 1
    : Infinity

/** Two revisions of such a service would listen on the same ports. */
export const sharesNetwork = ({ runtime }: ReleasedService['spec']): boolean =>
  runtime?.hostNetwork === true || runtime?.networkOf !== undefined

/** A service may be called `constructor`. */
export const ownValue = <Value>(record: Readonly<Record<string, Value>>, name: string): Value | undefined =>
  Object.hasOwn(record, name) ? record[name] : undefined

export type Protection = Pick<ServiceSpec['volumes'][number], 'backup' | 'standbySeconds'>

/** The schedules that a release has for one of its volumes. */
export function protectionOf (
  volume: string, { backups = {}, standbys = {} }: Pick<Release, 'backups' | 'standbys'> = {}
): Protection {
  const [backup, standbySeconds] = [ownValue(backups, volume), ownValue(standbys, volume)]
  return { ...backup !== undefined && { backup }, ...standbySeconds !== undefined && { standbySeconds } }
}
