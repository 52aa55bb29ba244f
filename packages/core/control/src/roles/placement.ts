/**
 * Placement: which members a role may run on. They are named, or have tags that match the selector of the role, also if
 * they join or get the tags later.
 *
 * Pure.
 */
import { type Index, type NodeId, readSelector, type Selector, selects } from '@hivemind/base'
import type { Change } from '../effect.ts'
import type { Draft } from '../entries/envelope.ts'
import { check, either, exactly } from '../entries/shape.ts'
import type { Control, Member, Role } from '../state.ts'
import { endGrant } from './grants.ts'

/** Without a selector, an empty list stands for all members; with one, for those that it selects. */
export type Placement = Pick<Role, 'members' | 'selector'>

/** Absent in entries of older releases. */
export const selector = either(
  exactly(undefined),
  check(
    'a selector of tags',
    value => typeof value === 'string' && value.length <= 1_024 && value !== '' && !('code' in readSelector(value))
  )
)

/** Records of the state are replaced, never changed. */
const parsed = new WeakMap<Placement, Selector>()

function selectorOf(role: Placement): Selector {
  const known = parsed.get(role)
  if (known !== undefined) return known
  const read = readSelector(role.selector ?? '')
  const conditions = 'code' in read ? [] : read
  parsed.set(role, conditions)
  return conditions
}

/** Whether a role may run on a member. */
export function mayRunOn(role: Placement, { id, tags = {} }: Pick<Member, 'id' | 'tags'>): boolean {
  if (role.selector === undefined) return role.members.length === 0 || role.members.includes(id)
  return role.members.includes(id) || selects(selectorOf(role), tags)
}

type Members = { readonly members: ReadonlyMap<NodeId, Pick<Member, 'id' | 'tags' | 'setup' | 'departure'>> }

export const runsOn = ({ members }: Members, role: Placement, member: NodeId): boolean =>
  mayRunOn(role, members.get(member) ?? { id: member })

/** Whether a member is neither preparing nor leaving. */
export function isInService({ members }: Members, id: NodeId): boolean {
  const { setup, departure } = members.get(id) ?? {}
  return setup === undefined && departure === undefined
}

/**
 * Whether a role may run on a member now. Of the roles for every node, a preparing member runs only those that prepare
 * it, and a leaving member runs none. Elected roles are never held back.
 */
export function worksOn(control: Members, role: Placement & Pick<Role, 'holders' | 'prepares'>, id: NodeId): boolean {
  const preparesIt = role.prepares === true && control.members.get(id)?.departure === undefined
  return runsOn(control, role, id) && (role.holders > 0 || preparesIt || isInService(control, id))
}

/** The tags of a member changed: it loses the roles that do not select it any more. */
export function moveRoles(control: Control, before: Member, after: Member): readonly Change[] {
  const moved = [...control.roles.values()].filter(role => mayRunOn(role, before) !== mayRunOn(role, after))
  for (const grant of [...control.grants.values()])
    if (grant.member === after.id && moved.some(({ id }) => id === grant.role)) endGrant(control, grant)
  return moved.length === 0 ? [] : [{ type: 'roles-changed' }]
}

/** Whether an entry gives a role a selector. */
export function hasSelector({ type, body }: Pick<Draft, 'type' | 'body'>): boolean {
  const { selector: own, enables = [] } = body as Partial<Placement> & { readonly enables?: readonly Placement[] }
  if (type === 'role-enabled') return own !== undefined
  return type === 'processes-added' && Array.isArray(enables) && enables.some(one => one?.selector !== undefined)
}

export const grantKey = (role: string, member: NodeId): string => `${role}/${member}`

/** The fencing token of a member for a role; null when it does not hold the role. */
export function fenceOf(
  control: Pick<Control, 'roles' | 'grants' | 'members'>,
  name: string,
  member: NodeId
): Index | null {
  const role = control.roles.get(name)
  if (role === undefined || !control.members.has(member) || !worksOn(control, role, member)) return null
  return role.holders === 0 ? role.changedIndex : (control.grants.get(grantKey(name, member))?.fence ?? null)
}

/** As `fenceOf`. But a leaving member keeps its fences, because a teardown may write, and read secrets. */
export function writingFenceOf(
  control: Pick<Control, 'roles' | 'grants' | 'members'>,
  name: string,
  member: NodeId
): Index | null {
  const role = control.roles.get(name)
  const isTearingDown = role?.holders === 0 && control.members.get(member)?.departure !== undefined
  return isTearingDown && runsOn(control, role, member) ? role.changedIndex : fenceOf(control, name, member)
}
