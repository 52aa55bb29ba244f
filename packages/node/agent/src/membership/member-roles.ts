/** The roles of a member, as the lists of nodes show them, and the members that a change takes a role from. */
import type { NodeId } from '@hivemind/base'
import { type Control, fenceOf, isUnreachable, type Member } from '@hivemind/control'

/** The sorted names of the roles that the log gives to a member, whether or not they work there. */
export const rolesHeldBy = (control: Pick<Control, 'roles' | 'grants' | 'members'>, member: NodeId): string[] =>
  [...control.roles.keys()].filter(role => fenceOf(control, role, member) !== null).sort()

export interface Departure {
  /** The names of the holders that lose the role. */
  readonly nodes: readonly string[]
  /** Whether no reachable node may run the role afterwards. */
  readonly isLast: boolean
}

/** @param isEligible - whether a member may run the role after the change */
export function departureOf(
  control: Pick<Control, 'roles' | 'grants' | 'members' | 'failures'>,
  role: string,
  isEligible: (member: Member) => boolean
): Departure {
  const members = [...control.members.values()]
  const leaving = members.filter(member => !isEligible(member) && fenceOf(control, role, member.id) !== null)
  return {
    nodes: leaving.map(({ name }) => name),
    isLast: members.filter(isEligible).every(({ id }) => isUnreachable(control, id))
  }
}
