/**
 * Node replacement (`join --replace`): a new node takes the name of a dead one, which is removed in the same entry.
 *
 * Pure. Only a member that is unreachable by the log can be replaced. That is checked when the request is made and
 * again when it is approved, since the old node may return in between.
 */
import type { ErrorDetails, Index, NodeId } from '@hivemind/base'
import type { Change } from '../effect.ts'
import { errorOf } from '../errors.ts'
import { checkFailedPolicy } from '../settings.ts'
import { type Control, isUnreachable, type JoinRequest, type Member } from '../state.ts'
import { removeMember } from './members.ts'
import { PREPARATION_SINCE } from './setup.ts'

type Newcomer = Pick<JoinRequest, 'claim' | 'voter'>

/** The member that a request replaces; undefined for none. */
export function replacedMember(
  control: Control,
  { claim, replaces }: Pick<JoinRequest, 'claim' | 'replaces'>
): NodeId | undefined {
  const holder = replaces === true ? control.names.get(claim.name) : undefined
  return holder === claim.id ? undefined : holder
}

/**
 * The tags with which a node joins: those of its token, or else those of the member that it replaces. Without them, it
 * would lose the roles that select by tags, and with them perhaps its setup. Release 0.1.8 takes only the token's.
 */
export function tagsOfNewcomer(
  control: Control,
  ofToken: Member['tags'],
  replaced: NodeId | undefined
): Member['tags'] {
  const inherits = replaced !== undefined && control.releases.has(PREPARATION_SINCE)
  return ofToken ?? (inherits ? control.members.get(replaced)?.tags : undefined)
}

export function checkReplacement(control: Control, { claim: { id, name }, voter }: Newcomer): ErrorDetails | null {
  const holder = control.names.get(name)
  const member = holder === undefined ? undefined : control.members.get(holder)
  if (member === undefined) return errorOf('HIVE_REPLACE_NOBODY', `no member is called "${name}"`)
  if (member.id === id) return null
  if (!isUnreachable(control, member.id)) {
    const where = member.addresses[0] ?? 'no known address'
    return errorOf('HIVE_REPLACE_ALIVE', `"${name}" is ${member.id} at ${where}, and the cluster reaches it`)
  }
  if (!voter && countsForQuorum(control, member.id))
    return errorOf('HIVE_REPLACE_VOTER', `"${name}" is a voter, and its successor does not ask to be one`)
  return checkFailedPolicy(control, member.id)
}

/** Whether a member counts for the quorum, now or as wanted by an operator. */
export const countsForQuorum = ({ members, voters, learners, outgoing }: Control, id: NodeId): boolean =>
  members.get(id)?.wanted === 'voter' || [voters, learners, outgoing].some(ids => ids.includes(id))

/**
 * Remove the replaced member. A dead voter is removed while it is still in the Raft configuration; the leader then
 * changes the configuration to the wanted voters, in which its successor replaces it.
 */
export function removeReplaced(control: Control, request: JoinRequest, index: Index): readonly Change[] {
  const old = replacedMember(control, request)
  return old === undefined ? [] : removeMember(control, old, 'removed', `replaced by ${request.claim.id}`, index)
}
