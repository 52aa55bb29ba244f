/** The roles of a member, as the lists of nodes show them. */
import type { NodeId } from '@hivemind/base'
import { type Control, fenceOf } from '@hivemind/control'

/** The sorted names of the roles that the log gives to a member, whether or not they work there. */
export const rolesHeldBy = (control: Pick<Control, 'roles' | 'grants' | 'members'>, member: NodeId): string[] =>
  [...control.roles.keys()].filter(role => fenceOf(control, role, member) !== null).sort()
