/** The roles of a member, as the lists of nodes show them. */
import type { NodeId } from '@hivemind/base'
import { fenceOf } from '@hivemind/control'
import type { Applied } from '../status/local-node.ts'

/** The sorted names of the roles that the log gives to a member, whether or not they work there. */
export const rolesHeldBy = (control: Applied, member: NodeId): string[] =>
  [...control.roles.keys()].filter(role => fenceOf(control, role, member) !== null).sort()
