/**
 * Which releases, revisions, sets of variables and images nobody needs any more. Pure.
 *
 * Built and pulled images are named `app-APPLICATION.HASH`. They are removed with the last release that uses them, or
 * after an hour if none does.
 */
import { appOfImage, ROUTE } from '@hivemind/contracts'
import type { ResourceRow } from '@hivemind/role'
import { KINDS, RELEASE, REVISION, type Revision, releaseName, revisionName, VARIABLE_SET } from '../kinds.ts'
import { surplusRecords } from '../rollout/resources/access-records.ts'
import { type Application, ownRevisions, readRow, servicesOf } from '../state/applications.ts'
import { HISTORY_BUDGET, type Inventory, secretsOf, Usage } from '../state/inventory.ts'
import { usersSecretsOf } from '../state/names.ts'
import { obsoleteSets, setsIn, setsOf } from '../state/variable-sets.ts'

export interface Garbage {
  readonly releases: readonly ResourceRow[]
  readonly revisions: readonly ResourceRow[]
  readonly variables: readonly ResourceRow[]
  readonly accessRecords: readonly ResourceRow[]
  /** Images of applications that are used by no guest, and by no revision that stays. */
  readonly images: readonly ResourceRow[]
}

export function garbageOf(inventory: Inventory): Garbage {
  const { rows, applications, images, running, guestImages } = inventory
  const kept = new Set([...keptOf(inventory), ...revisionsWithUsers(inventory)])
  // An unreadable row, of a later version or damaged by hand, may need anything of its application.
  const unreadable = new Set(
    KINDS.flatMap(kind => rows(kind.name).filter(row => readRow(kind, row) === undefined)).map(
      ({ name }) => name.split('.')[0]
    )
  )
  const isNeeded = ({ name }: ResourceRow): boolean =>
    kept.has(name) || running.has(name) || unreadable.has(name.split('.')[0])
  const used = new Set(
    rows(REVISION.name)
      .filter(isNeeded)
      .flatMap(row => Object.keys(readRow(REVISION, row)?.images ?? {}))
  )
  const sets = rows(VARIABLE_SET.name)
  return {
    accessRecords: surplusRecords(inventory),
    releases: rows(RELEASE.name).filter(row => !isNeeded(row)),
    revisions: rows(REVISION.name).filter(row => !isNeeded(row)),
    variables: [...setsIn(sets).keys()]
      .filter(app => !unreadable.has(app))
      .flatMap(app => obsoleteSets(setsOf(app, applications.get(app)?.app, sets)))
      .map(({ row }) => row),
    images: [...images.values()].filter(({ name }) => {
      const app = appOfImage(name)
      return app !== undefined && !unreadable.has(app) && !used.has(name) && !guestImages.has(name)
    })
  }
}

/** A secret is pruned with the last revision that names it. So one such revision stays while a route has the secret. */
function revisionsWithUsers({ rows, applications }: Inventory): string[] {
  const newest = new Map<unknown, string>(
    [...applications.values()]
      .flatMap(ownRevisions)
      .sort(([, one], [, other]) => one.number - other.number)
      .flatMap(([name, { app, spec }]) => usersSecretsOf(app, spec).map(secret => [secret, name] as const))
  )
  return rows(ROUTE.name).flatMap(({ definition }) => newest.get(definition['auth']) ?? [])
}

const servedFirst = ({ app: { past } }: Application) =>
  past.toSorted((one, other) => Number(other.outcome === 'served') - Number(one.outcome === 'served'))

/**
 * The names of the releases and revisions that stay. Over the budget, each application first loses those that have
 * never served, and then its oldest.
 */
function keptOf({ applications, rows }: Inventory): ReadonlySet<string> {
  const kept = new Set<string>()
  const usage = new Usage().addSecrets(secretsOf(rows(VARIABLE_SET.name)))
  const count = (application: Application, number: number): Usage =>
    usage.add(revisionsOf(application, number)).addSecrets([application.releases.get(number)?.templates ?? []].flat())
  const keep = (application: Application, number: number): void => {
    kept.add(releaseName({ app: application.row.name, number }))
    for (const revision of revisionsOf(application, number)) kept.add(revisionName(revision))
  }
  for (const application of applications.values()) {
    for (const number of [application.app.wanted, application.app.serving]) {
      count(application, number)
      keep(application, number)
    }
  }
  const needed = usage.amounts
  const earlier = [...applications.values()]
    .flatMap(application => servedFirst(application).map(({ release }, age) => ({ application, release, age })))
    .sort((one, other) => one.age - other.age || (one.application.row.name < other.application.row.name ? -1 : 1))
  for (const { application, release } of earlier) {
    if (count(application, release).exceeds(HISTORY_BUDGET, needed)) break
    keep(application, release)
  }
  return kept
}

const revisionsOf = (application: Application, release: number): Revision[] =>
  servicesOf(application, release).flatMap(({ revision }) => application.revisions.get(revision) ?? [])
