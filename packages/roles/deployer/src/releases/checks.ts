/**
 * The checks of a release's images, mounts, size and shadow. Each returns sentences that say why it is refused. Pure.
 */
import {
  appOfImage,
  BACKUP_RECORD,
  type Exposure,
  NOTHING_TO_SHADOW,
  RELEASE_SNAPSHOT,
  type ServiceSpec,
  type ShadowOrder,
  UNKNOWN_IMAGE
} from '@hivemind/contracts'
import type { Caller } from '@hivemind/role'
import { type App, RELEASE, REVISION, type Release, type Revision, VARIABLE_SET } from '../kinds.ts'
import { someOf } from '../lists.ts'
import { routesToShadow } from '../rollout/shadows/comparisons.ts'
import { type Application, type NamedSpec, ownValue, predecessorsOf } from '../state/applications.ts'
import { isUnderway, releaseState } from '../state/history.ts'
import type { Inventory } from '../state/inventory.ts'
import { setsIn } from '../state/variable-sets.ts'
import type { View } from '../view.ts'
import type { Content, Draft } from './draft.ts'
import { applicationShareRefusals, budgetRefusals, shadowShareRefusals } from './scope/shares.ts'

/** The limit for all services of an application together. */
const REPLICAS_MAX = 1_000
/** The limit for the routes and ports of an application, all of which every plan lists. */
const EXPOSURES_MAX = 500

const DEFINITION_BYTES_MAX = 16_384
/** The rest of the application's definition is reserved for its history and its rollout. */
const SCALE_BYTES_MAX = 4_096

const imagesIn = ({ image, filesImage }: ServiceSpec): string[] =>
  filesImage === undefined ? [image] : [image, filesImage]
const bytesOf = (value: unknown): number => Buffer.byteLength(JSON.stringify(value))

/** The SHA-256 of the images of a service, by name: those that the order expects, or else those that they have now. */
export const hashesOf = (spec: ServiceSpec, expected: Content['images'], { images }: Inventory): Content['images'] =>
  Object.fromEntries(
    imagesIn(spec).flatMap(name => {
      const row = images.get(name)
      return row === undefined ? [] : [[name, ownValue(expected, name) ?? String(row.definition['sha256'])]]
    })
  )

/** @param isPlan - whether `apply` has yet to upload images */
export function imageRefusals(
  app: string,
  services: ReadonlyArray<Pick<Content, 'spec' | 'images'> & { readonly name: string }>,
  inventory: Inventory,
  isPlan: boolean
): string[] {
  // A copy runs the images of its source, and may keep them when a file is applied to it.
  const revisions = [...(inventory.applications.get(app)?.revisions.values() ?? [])]
  const held = new Set(revisions.flatMap(one => imagesIn(one.spec)))
  function problemOf(image: string, sha256: string | undefined, { copy }: ServiceSpec): string | null {
    const { definition } = inventory.images.get(image) ?? {}
    const owner = appOfImage(image)
    if (owner !== undefined && owner !== app && copy === undefined && !held.has(image))
      return `belongs to the application ${owner}`
    const willExist = isPlan && sha256 === undefined && (owner === app || image === UNKNOWN_IMAGE)
    if (definition === undefined) return willExist ? null : 'does not exist: apply the file again'
    if (definition['format'] !== 'rootfs') return 'is for virtual machines'
    return definition['sha256'] === sha256 ? null : 'has been replaced by another one: apply the file again'
  }
  return services.flatMap(({ name, spec, images }) =>
    imagesIn(spec).flatMap(image => {
      const problem = problemOf(image, new Map(Object.entries(images)).get(image), spec)
      return problem === null ? [] : [`service ${name}: the image ${image} ${problem}`]
    })
  )
}

/**
 * Refuse to hide a volume behind files. A mounted folder of the project becomes a volume while it is empty, and a copy
 * once it has files, so one stray file would take the data away from a service.
 */
export function hiddenVolumeRefusals(present: readonly NamedSpec[], wanted: readonly NamedSpec[]): string[] {
  return wanted.flatMap(({ name, spec }) => {
    const volumes = predecessorsOf(name, present, wanted).flatMap(one => one.spec.volumes)
    return spec.files.flatMap(({ path }) => {
      const volume = volumes.find(one => one.path === path)?.name
      return volume === undefined
        ? []
        : [
            `service ${name}: the volume ${volume} at ${path} would be replaced by a copy of project files. To ` +
              `keep its data, mount it by name (${volume}:${path}, and ${volume} under "volumes:"). To use the ` +
              'files, first apply once without a mount there'
          ]
    })
  })
}

export function scaleRefusals(services: ReadonlyArray<{ readonly replicas: number }>, scale: App['scale']): string[] {
  const sum = services.reduce((sum, { replicas }) => sum + replicas, 0)
  return [
    ...(sum > REPLICAS_MAX ? [`it would have ${sum} replicas, but the limit is ${REPLICAS_MAX}`] : []),
    ...(bytesOf(scale) > SCALE_BYTES_MAX
      ? ['too many services are scaled manually: put their replica counts in the file']
      : [])
  ]
}

export const exposureRefusals = ({ length }: readonly Exposure[]): string[] =>
  length > EXPOSURES_MAX ? [`it has ${length} routes and ports, but the limit is ${EXPOSURES_MAX}`] : []

/** The names of its variables only make a later check more exact, so a release at its size limit omits them. */
export function fittedRelease(release: Release): Release {
  const { variables, ...bare } = release
  return variables === undefined || bytesOf(release) > DEFINITION_BYTES_MAX ? bare : release
}

export const fitsDefinition = (definition: object): boolean => bytesOf(definition) <= DEFINITION_BYTES_MAX

export function sizeRefusals(
  release: Release,
  revisions: readonly Revision[],
  inventory: Inventory,
  caller: Caller
): string[] {
  return [
    ...applicationShareRefusals(release.app, inventory, caller),
    ...(bytesOf(release) > DEFINITION_BYTES_MAX
      ? [
          `its service list takes ${bytesOf(release)} bytes, but the limit is ${DEFINITION_BYTES_MAX}: shorten the ` +
            'service names, or split the application'
        ]
      : []),
    ...budgetRefusals(revisions, release.templates === undefined ? [] : [release.templates], inventory, caller)
  ]
}

/**
 * The number of the next release. It skips what interrupted orders have written, so nothing must be pruned first. It
 * also skips the snapshots of a removed application of that name, so that `--before-release` has only one meaning.
 */
export function nextNumber(app: string, { rows, applications }: Inventory): number {
  const numbers = [...rows(RELEASE.name), ...rows(REVISION.name)].flatMap(({ definition }) =>
    definition['app'] === app ? [Number(definition['number'])] : []
  )
  const saved = [...rows(RELEASE_SNAPSHOT.name), ...rows(BACKUP_RECORD.name)]
    .filter(({ definition }) => definition['app'] === app || definition['subject'] === `app/${app}`)
    .map(({ definition }) => Number(definition['release'] ?? definition['beforeRelease'] ?? 0))
  const tried =
    setsIn(rows(VARIABLE_SET.name))
      .get(app)
      ?.map(({ release = 0 }) => release) ?? []
  return 1 + Math.max(applications.get(app)?.app.wanted ?? 0, ...numbers, ...saved, ...tried)
}

/** The answer of `app show` must have room for all their reports. */
const SHADOWED_ROUTES_MAX = 16

export function shadowRefusals(
  { routes: chosen }: ShadowOrder,
  { services }: Draft,
  application: Application | undefined,
  { view, caller }: { readonly view: View; readonly caller: Caller }
): string[] {
  if (application === undefined || application.app.serving === 0) return [NOTHING_TO_SHADOW]
  const {
    row: { name },
    app
  } = application
  if (isUnderway(app) && releaseState(app, app.wanted) !== 'shadow')
    return [
      `release ${app.wanted} is being rolled out: wait for it to finish, promote it, or run ` +
        `hivemind app rollback ${name}`
    ]
  const routes = routesToShadow(
    view,
    name,
    services.map(one => ({ ...one, replicas: one.change.replicas }))
  )
  if (routes.length === 0)
    return ['a shadow mirrors HTTP routes, but this release shares none with the serving release']
  return [
    ...chosen
      .filter(route => !routes.includes(route))
      .map(route => `the route ${route} cannot be shadowed; these can: ${someOf(routes)}`),
    ...(routes.length > SHADOWED_ROUTES_MAX
      ? [`it has ${routes.length} routes, but a shadow supports at most ${SHADOWED_ROUTES_MAX}`]
      : []),
    ...shadowShareRefusals(name, routes, view, caller)
  ]
}
