/**
 * The setup of a new member. It is preparing until each role that prepares nodes, and that is enabled for it, has been
 * ready there once. Meanwhile it holds no other role for every node (roles/placement.ts), and runs no process.
 *
 * Pure. Only a join and the end of a departure begin a setup, so a later failure or a new role takes no member out of
 * service.
 */
import type { ErrorDetails, Index, NodeId } from '@hivemind/base'
import type { Change } from '../effect.ts'
import type { EntryBodies } from '../entries/envelope.ts'
import { errorOf, unknownMember } from '../errors.ts'
import { mayRunOn } from '../roles/placement.ts'
import type { Control, Member, Role } from '../state.ts'
import { put } from '../state-hash.ts'

type Roles = Pick<Control, 'roles'>

export const PREPARATION_SINCE = '0.1.9'

export const isPreparing = ({ members }: Pick<Control, 'members'>, id: NodeId): boolean =>
  members.get(id)?.setup !== undefined

export const preparingRoles = ({ roles }: Roles): readonly Role[] => [...roles.values()].filter(role => role.prepares)

/** The names of the roles for which a member still waits; none if it is not preparing. */
export function awaitedRoles(control: Roles, member: Member | undefined): readonly string[] {
  if (member?.setup === undefined) return []
  const { ready, inherited } = member.setup
  return preparingRoles(control)
    .filter(role => (mayRunOn(role, member) || inherited.includes(role.id)) && !ready.includes(role.id))
    .map(({ id }) => id)
}

/**
 * A member that begins its setup, if any role prepares it.
 *
 * @param inherited - the roles that named the member which it replaces
 */
export function withSetup(control: Roles, member: Member, index: Index, inherited: readonly string[] = []): Member {
  const preparing = { ...member, setup: { index, ready: [], inherited } }
  return awaitedRoles(control, preparing).length > 0 ? preparing : member
}

export const rolesInheritedFrom = (control: Roles, replaced: NodeId | undefined): readonly string[] =>
  preparingRoles(control).flatMap(({ id, members }) => (replaced !== undefined && members.includes(replaced) ? id : []))

export function checkMemberPrepared(control: Control, body: EntryBodies['member-prepared']): ErrorDetails | null {
  const member = control.members.get(body.member)
  if (member === undefined) return unknownMember(body.member)
  if (member.setup?.index === body.since && awaitedRoles(control, member).includes(body.role)) return null
  return errorOf('HIVE_MEMBER_PHASE', `"${member.name}" does not wait for role ${body.role} since index ${body.since}`)
}

export function applyMemberPrepared(control: Control, body: EntryBodies['member-prepared']): readonly Change[] {
  const member = control.members.get(body.member)
  if (member?.setup === undefined) return []
  const setup = { ...member.setup, ready: [...member.setup.ready, body.role] }
  put(control, 'members', member.id, { ...member, setup })
  return [{ type: 'roles-changed' }]
}

/** Roles, tags or setups have changed, so a member may have nothing left to wait for. */
export function settleSetups(control: Control): void {
  for (const member of [...control.members.values()]) {
    if (member.setup === undefined) continue
    // Once an inherited role is enabled for the member, disabling it there must free the member.
    const inherited = member.setup.inherited.filter(id => {
      const role = control.roles.get(id)
      return role !== undefined && !mayRunOn(role, member)
    })
    if (awaitedRoles(control, member).length === 0) endSetup(control, member.id)
    else if (inherited.length < member.setup.inherited.length)
      put(control, 'members', member.id, { ...member, setup: { ...member.setup, inherited } })
  }
}

export function endSetup(control: Control, id: NodeId): readonly Change[] {
  const member = control.members.get(id)
  if (member?.setup === undefined) return []
  const { setup: _ended, ...prepared } = member
  put(control, 'members', id, prepared)
  return [{ type: 'roles-changed' }]
}
