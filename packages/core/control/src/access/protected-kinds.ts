/**
 * Kinds of resources that not everybody may write. Roles declare them in their manifest. Those of the shipped roles
 * come from the catalogue, so they also hold while such a role is disabled, or has the manifest of an earlier release.
 *
 * Pure.
 */
import { canonical } from '@hivemind/base'
import type { Draft, EntryBodies, ResourceSpec, RoleSpec } from '../entries/envelope.ts'
import { OPTIONAL_LEVELS, type Protections } from '../entries/protections.ts'
import { SHIPPED_PROTECTIONS } from '../generated/shipped-protections.ts'
import { isClaimAboutSecrets } from '../secrets/secrets.ts'
import type { Control, Resource } from '../state.ts'
import { PERSON_KIND, TOKEN_KIND } from './tokens.ts'

type Roles = Pick<Control, 'roles'>
type Registry = Pick<Control, 'roles' | 'resources'>
type Entry = Pick<Draft, 'type' | 'body'>

/** The mute of a problem. It is a resource, so every release keeps it. */
export const MUTE_KIND = 'hivemind-mute'

/** A restore writes one resource of this kind. While it exists, a team's consumers, schedules and cron jobs wait. */
export const HOLD_KIND = 'hivemind-hold'

export const isOnHold = ({ idsByKind }: Pick<Control, 'idsByKind'>): boolean =>
  (idsByKind.get(HOLD_KIND)?.size ?? 0) > 0

/** The roles that a former node has not torn down (members/teardown.ts). */
export const TEARDOWN_KIND = 'hivemind-teardown'

/** People, their tokens and the kinds above; and the records by which `apply --prune` removes cron jobs. */
const CORE: Protections = {
  reserved: ['hivemind-source'],
  privileged: [],
  admin: [PERSON_KIND, TOKEN_KIND, MUTE_KIND, HOLD_KIND, TEARDOWN_KIND]
}

/** During an update, those of both versions hold. */
export function declared({ roles }: Roles, level: keyof Protections): readonly string[] {
  const all = [...(CORE[level] ?? []), ...(SHIPPED_PROTECTIONS[level] ?? [])]
  for (const { protects, update } of roles.values())
    all.push(...(protects?.[level] ?? []), ...(update?.to.protects?.[level] ?? []))
  return all
}

/** Whether a role that writes a kind works only on voters, and on members that an admin chose. */
export const isPrivileged = (control: Roles, kind: string): boolean => declared(control, 'privileged').includes(kind)

/** Whether a role protects a kind in any way. */
export const isProtected = (control: Roles, kind: string): boolean =>
  isPrivileged(control, kind) ||
  declared(control, 'reserved').includes(kind) ||
  declared(control, 'admin').some(one => one === kind || one.startsWith(`${kind}.`))

/** The values that a resource has in some fields, which are given as `KIND.FIELD`. */
export const valuesIn = ({ kind, definition }: Pick<Resource, 'kind' | 'definition'>, fields: readonly string[]) =>
  fields
    .filter(one => one.startsWith(`${kind}.`))
    .map(one => definition[one.slice(kind.length + 1)])
    .filter(value => value !== undefined)

/** What the log must say of a manifest: the catalogue says the rest. Undefined for nothing. */
export function protectionsToLog(protects: Protections | undefined): Protections | undefined {
  if (protects === undefined) return undefined
  const own = (level: keyof Protections): string[] =>
    protects[level]?.filter(one => SHIPPED_PROTECTIONS[level]?.includes(one) !== true) ?? []
  const left = {
    reserved: own('reserved'),
    privileged: own('privileged'),
    admin: own('admin'),
    ...Object.fromEntries(OPTIONAL_LEVELS.filter(level => own(level).length > 0).map(level => [level, own(level)]))
  }
  return Object.values(left).some(kinds => kinds.length > 0) ? left : undefined
}

/** Whether an entry has a manifest with protected kinds, or with an action for admins. */
export function declaresRights({ type, body }: Entry): boolean {
  if (type !== 'role-enabled' && type !== 'role-update-begun') return false
  const { protects, actions = [] } = body as RoleSpec
  return protects !== undefined || actions.some(({ needs }) => needs !== undefined)
}

/** The kind of the resource that an entry writes; empty for other entries. */
export function kindIn({ resources }: Pick<Control, 'resources'>, { type, body }: Entry): string {
  const { kind = '', id = '' } = body as Partial<EntryBodies['resource-created']>
  if (type === 'resource-created') return kind
  return type === 'resource-changed' || type === 'resource-removed' ? (resources.get(id)?.kind ?? '') : ''
}

/**
 * Whether an entry writes a kind of admins, or gets in its way: by taking the name of a resource as a key, or by
 * becoming its child, so that it cannot be removed.
 */
export function touchesAdminKind(control: Registry, entry: Entry): boolean {
  const kind = kindIn(control, entry)
  if (kind === '' && entry.type !== 'key-claimed' && entry.type !== 'key-released') return false
  const kinds = declared(control, 'admin')
  const { key = '', keys = [key], parent = '' } = entry.body as Partial<ResourceSpec & EntryBodies['key-claimed']>
  if (keys.some(isClaimAboutSecrets)) return true
  const named = keys.map(one => /^name-([^/]+)\//.exec(one)?.[1] ?? '')
  return [kind, control.resources.get(parent)?.kind ?? '', ...named].some(one => kinds.includes(one))
}

/** A field that is left out is the same as an empty one. */
const contentOf = (value: unknown): string => canonical(value ?? '').replace(/^(\[\]|\{\})$/, '""')

/** The first field of admins that an entry sets or changes, as `pool.image`. */
function adminFieldIn(control: Registry, entry: Entry): string | undefined {
  if (entry.type !== 'resource-created' && entry.type !== 'resource-changed') return undefined
  const { id, definition } = entry.body as EntryBodies['resource-created']
  const before = entry.type === 'resource-changed' ? (control.resources.get(id)?.definition ?? {}) : {}
  const prefix = `${kindIn(control, entry)}.`
  return declared(control, 'admin')
    .filter(one => one.startsWith(prefix))
    .find(one => {
      const field = one.slice(prefix.length)
      return contentOf(definition[field]) !== contentOf(before[field])
    })
}

/** The resource that an entry creates, changes, removes or gives a child, if a role manages it. */
function managedIn(control: Registry, entry: Entry): string | undefined {
  const kind = kindIn(control, entry)
  if (kind === '') return undefined
  const { id, name = '', parent = '', definition = {} } = entry.body as Partial<ResourceSpec> & { readonly id: string }
  const fields = declared(control, 'managed')
  const found = [control.resources.get(id), { kind, name, definition }, control.resources.get(parent)].find(
    one => one !== undefined && valuesIn(one, fields).length > 0
  )
  return found && `${found.kind}/${found.name}`
}

/** The action that an entry lets run, now or later. */
function actionIn(
  { tasks, jobs }: Pick<Control, 'tasks' | 'jobs'>,
  { type, body }: Entry
): Pick<EntryBodies['task-added'], 'role' | 'action'> | undefined {
  if (type === 'task-added') return body as EntryBodies['task-added']
  if (type === 'task-retried') return tasks.get((body as EntryBodies['task-retried']).task)
  if (type === 'cron-added') return (body as EntryBodies['cron-added']).task
  if (type !== 'cron-paused') return undefined
  const { id, paused } = body as EntryBodies['cron-paused']
  return paused ? undefined : jobs.get(id)?.task
}

/**
 * What in an entry an operator may not write, because it gives rights or runs new code.
 *
 * @param entry - it is well-formed
 * @returns words for the error; null for nothing
 */
export function adminsPartOf(control: Registry & Pick<Control, 'tasks' | 'jobs'>, entry: Entry): string | null {
  const { enables } = entry.body as Partial<EntryBodies['processes-added']>
  if ((entry.type === 'processes-added' && enables?.length !== 0) || touchesAdminKind(control, entry))
    return 'this change'
  const field = adminFieldIn(control, entry)
  if (field !== undefined) return `the field ${field}`
  const managed = managedIn(control, entry)
  if (managed !== undefined) return `a change of ${managed}, which a role manages,`
  const { role: id = '', action } = actionIn(control, entry) ?? {}
  const role = control.roles.get(id)
  const isForAdmins = [...(role?.actions ?? []), ...(role?.update?.to.actions ?? [])].some(
    ({ name, needs }) => name === action && needs === 'admin'
  )
  return isForAdmins ? `the action ${action} of role ${id}` : null
}
