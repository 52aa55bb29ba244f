/**
 * Which volumes, networks and routes an admin-only application may trust, and who else uses them. An operator can make
 * any of them first, with the right name and the tag of the application. So trust rests on what operators cannot write:
 * the tags of `admin-only.ts` in `@hivemind/contracts`, fields that a role manages, and releases. Pure.
 */
import {
  ADMIN_ONLY_MARK,
  BACKUP_RECORD,
  GUEST_KINDS,
  handedTo,
  isHandedOver,
  isMarked,
  newestBackupFirst,
  ROUTE,
  readRows,
  typedNameOf,
  volumeResourceName
} from '@hivemind/contracts'
import { type Caller, type CommandWords, hivemind, type ResourceRow } from '@hivemind/role'
import { type NamedSpec, servicesOf } from './applications.ts'
import { ingressesOf, networkName, originalOf, TAGS, volumeResource } from './names.ts'
import { volumesOf } from './preview-volumes.ts'
import { adminReasons, isRestricted } from './rights.ts'
import { listOf, type Snapshot } from './snapshot.ts'
import { setsOf } from './variable-sets.ts'

/** A resource that a service needs. It may not exist yet. */
export interface Part {
  readonly kind: string
  readonly name: string
  readonly isExternal: boolean
}

type Named = Pick<Part, 'kind' | 'name'>

export const labelOf = ({ kind, name }: Named): string => `${kind}/${name}`

export const isAmong = (parts: readonly Named[], { kind, name }: Named): boolean =>
  parts.some(one => one.kind === kind && one.name === name)

export const partsOf = (app: string, services: readonly NamedSpec[]): Part[] =>
  services.flatMap(({ spec }) => [
    ...spec.networks.map(one => ({
      kind: GUEST_KINDS.network,
      name: networkName(app, one, spec),
      isExternal: Boolean(one.external)
    })),
    ...spec.volumes.map(one => ({
      kind: GUEST_KINDS.guest,
      name: volumeResource(app, one),
      isExternal: Boolean(one.external)
    }))
  ])

export function partsIn(app: string, releases: ReadonlyArray<'serving' | 'wanted'>, snapshot: Snapshot): Part[] {
  const application = snapshot.applications.get(app)
  return partsOf(
    app,
    releases.flatMap(one => (application ? servicesOf(application, application.app[one]) : []))
  )
}

/** A clone has the data of its original, so both get the same answer. */
export function isAdminOnly({ snapshot, name }: { readonly snapshot: Snapshot; readonly name: string }): boolean {
  const app = originalOf(name)
  const running = new Set(
    [app, ...snapshot.clonesOf(app)]
      .flatMap(one => snapshot.ownedBy(one, GUEST_KINDS.guest))
      .flatMap(({ tags }) => tags[TAGS.revision] ?? [])
  )
  return adminReasons(snapshot.applications.get(app), running).length > 0
}

/** Release 0.1.4 marked no volumes. Of the applications that it has removed, only variables and backups tell. */
export function hasLeftClosedVolumes(app: string, snapshot: Snapshot): boolean {
  const volumes = snapshot.applications.has(app) ? [] : volumesOf(app, snapshot)
  if (volumes.length === 0) return false
  const [backup] = readRows(BACKUP_RECORD, snapshot.backupRecordsOf(app))
    .map(({ row, definition }) => ({ ...definition, changedIndex: row.changedIndex ?? 0 }))
    .sort(newestBackupFirst)
  const { current } = setsOf(app, undefined, snapshot.view.resources)
  return volumes.some(isMarked) || backup?.isAdminOnly === true || current?.isAdminOnly === true
}

/** Why a name without an application needs an admin. While there is an application, its own rights decide. */
export function reservedNameReasons(
  app: string,
  snapshot: Snapshot,
  caller: Pick<Caller, 'isAdmin' | 'scope'>
): string[] {
  if (snapshot.applications.has(app)) return []
  const { changes = [], isAdminOnly: wasClosed } = setsOf(app, undefined, snapshot.view.resources).current ?? {}
  if (wasClosed === true && changes.length > 0)
    return ['it has the stored variables of a removed admin-only application']
  if (hasLeftClosedVolumes(app, snapshot)) return ['it has the volumes of a removed admin-only application']
  // An admin has chosen the names of a deployer token, whereas an operator may take any.
  const isOperator = !caller.isAdmin && caller.scope === undefined
  return isOperator && changes.some(({ isAdmin, wasOpen }) => isAdmin && wasOpen !== true)
    ? ['an admin has stored variables for it, so its first apply needs an admin or a deployer token for that name']
    : []
}

const uses = ({ definition }: ResourceRow, { kind, name }: Named): boolean =>
  kind === GUEST_KINDS.network
    ? listOf<{ network?: unknown } | null>(definition['networks']).some(card => card?.network === name)
    : listOf<{ name?: unknown } | null>(definition['volumes']).some(
        one => volumeResourceName(String(one?.name)) === name
      )

const isReplica = ({ definition }: ResourceRow): boolean => definition['replica'] !== undefined

/** The guests that name a volume or network, although no admin has given it to them. */
export const strangersIn = (part: Named, { view }: Snapshot): ResourceRow[] =>
  view.resources.filter(row => row.kind === GUEST_KINDS.guest && !isReplica(row) && !isMarked(row) && uses(row, part))

/** Whether the deployer has made a resource, or an admin has handed it over. */
export function isVouchedFor(row: ResourceRow): boolean {
  if (isHandedOver(row)) return true
  if (row.kind === ROUTE.name) return row.tags[TAGS.service] !== undefined
  // The mark of a network proves nothing, because release 0.1.4 gave it to every network with the application's tag.
  if (row.kind === GUEST_KINDS.network) return row.definition['isolated'] === true
  return isMarked(row) || row.definition['copy'] !== undefined
}

/**
 * Whether an application had a resource before it became admin-only, or before there were marks. A new admin-only
 * release does not count, because an operator may make the resource between its order and its rollout.
 */
function isInherited(row: ResourceRow, app: string, snapshot: Snapshot): boolean {
  if (snapshot.ownedBy(app, GUEST_KINDS.guest).some(guest => isReplica(guest) && uses(guest, row))) return true
  const application = snapshot.applications.get(app)
  if (application === undefined) return false
  const { serving, wanted, past } = application.app
  const open = [wanted, ...past.map(({ release }) => release)]
    .map(number => servicesOf(application, number))
    .filter(services => !services.some(isRestricted))
  const services = [...servicesOf(application, serving), ...open.flat()]
  return row.kind === ROUTE.name
    ? services.some(one => ingressesOf(app, one).some(({ key }) => row.keys.includes(key)))
    : isAmong(partsOf(app, services), row)
}

/** Whether an admin-only application may use a resource as its own. */
export const isTrusted = (row: ResourceRow, app: string, snapshot: Snapshot): boolean =>
  row.tags[TAGS.app] === app && (isVouchedFor(row) || isInherited(row, app, snapshot))

/** The application whose own releases use a resource that another one declares external. */
export function lenderOf(row: ResourceRow, snapshot: Snapshot): string | undefined {
  const owner = row.tags[TAGS.app] ?? ''
  const own = partsIn(owner, ['serving', 'wanted'], snapshot).filter(({ isExternal }) => !isExternal)
  return isAmong(own, row) ? owner : undefined
}

/** An admin may paste this into a shell, so it leaves out the unusual tags that an operator may have chosen. */
const tagList = (tags: ResourceRow['tags']): string =>
  Object.entries(tags)
    .map(pair => pair.join('='))
    .filter(text => /^[\w./=-]+$/.test(text))
    .join()

export const handOverCommand = (row: ResourceRow, app: string): CommandWords =>
  row.kind === GUEST_KINDS.guest
    ? hivemind`volume define ${typedNameOf(row.name).name} --app ${app}`
    : hivemind`resource change ${labelOf(row)} --tags ${tagList({ ...row.tags, ...handedTo(app) })}`

export const admitCommand = ({ name, tags }: ResourceRow): CommandWords =>
  hivemind`vm define ${name} --tags ${tagList({ ...tags, ...ADMIN_ONLY_MARK })}`
