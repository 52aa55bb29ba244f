/**
 * Members: adding and removing them, and unique names.
 *
 * Pure. A removed identity does not come back (tombstones); its name is free for another node.
 */
import type { ErrorDetails, Index, NodeId } from '@hivemind/base'
import type { Change } from '../effect.ts'
import type { EntryBodies, EnvelopeOf } from '../entries/envelope.ts'
import { errorOf, unknownMember } from '../errors.ts'
import { detachChildren } from '../registry/resources.ts'
import { releaseRoles } from '../roles/roles.ts'
import { checkFailedPolicy } from '../settings.ts'
import { type Control, isUnreachable, type Member } from '../state.ts'
import { drop, put } from '../state-hash.ts'
import { forgetFailure } from './failures.ts'
import { returnUse } from './join-tokens.ts'

/** Addresses in an error; all of them might not fit into a message. */
const ADDRESSES_SHOWN = 3

/** Names are unique. The error names the member that has it and its addresses. */
export function checkName(control: Control, name: string, id: NodeId): ErrorDetails | null {
  const holder = control.names.get(name)
  if (holder === undefined || holder === id) return null
  const addresses = control.members.get(holder)?.addresses ?? []
  const extra = addresses.length - ADDRESSES_SHOWN
  const where = addresses.slice(0, ADDRESSES_SHOWN).join(', ') + (extra > 0 ? ` and ${extra} more` : '')
  return errorOf('HIVE_NAME_TAKEN', `"${name}" is held by ${holder} at ${where === '' ? 'no known address' : where}`)
}

export function addMember(control: Control, member: Member): void {
  put(control, 'members', member.id, member)
  control.names.set(member.name, member.id)
}

/** A member must leave the Raft configuration first, so that leaving never breaks the quorum. */
export function checkDeparture(control: Control, id: NodeId): ErrorDetails | null {
  const known = control.members.get(id)
  if (known === undefined) return unknownMember(id)
  const votes = control.voters.includes(id) || control.outgoing.includes(id)
  const counts = votes ? 'a voter' : control.learners.includes(id) ? 'a learner' : null
  return counts === null ? null : errorOf('HIVE_MEMBER_IS_VOTER', `"${known.name}" is ${counts}`)
}

/** An operator removes any member. The leader removes one only if it is still unreachable since the same failure. */
export function checkMemberRemoved(
  control: Control,
  { member, failed }: EntryBodies['member-removed']
): ErrorDetails | null {
  const error = checkDeparture(control, member) ?? checkFailedPolicy(control, member)
  if (error !== null || failed === undefined) return error
  if (isUnreachable(control, member) && control.failures.get(member)?.index === failed) return null
  return errorOf('HIVE_MEMBER_REACHABLE', `"${control.members.get(member)?.name}" came back since index ${failed}`)
}

export function applyMemberRemoved(
  control: Control,
  { body: { member, neverReady }, reason }: EnvelopeOf<'member-removed'>,
  at: Index
): readonly Change[] {
  if (neverReady === true) returnUse(control, member)
  return removeMember(control, member, 'removed', reason, at)
}

export function removeMember(
  control: Control,
  id: NodeId,
  how: 'left' | 'removed',
  reason: string,
  at: Index
): readonly Change[] {
  const member = control.members.get(id)
  if (member === undefined) return []
  const { name } = member
  drop(control, 'members', id)
  forgetFailure(control, id)
  control.names.delete(name)
  detachChildren(control, id)
  releaseRoles(control, id)
  put(control, 'tombstones', id, { id, name, how, index: at, epoch: control.epoch, reason })
  for (const request of [...control.requests.values()]) {
    if (request.claim.id === id) drop(control, 'requests', request.id)
  }
  return [{ type: 'member-gone', id, name, how }]
}
