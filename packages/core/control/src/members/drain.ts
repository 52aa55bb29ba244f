/**
 * Draining members: they get no new work, and their roles move to other members.
 *
 * Pure. The leader moves the roles, as it does for an unreachable member. Processes keep running until they are
 * stopped.
 */
import type { ErrorDetails, Index, NodeId } from '@hivemind/base'
import type { Change } from '../effect.ts'
import type { EntryBodies } from '../entries/envelope.ts'
import { unknownMember } from '../errors.ts'
import type { Control } from '../state.ts'
import { put } from '../state-hash.ts'
import { withSetup } from './setup.ts'

export const isDraining = ({ members }: Pick<Control, 'members'>, id: NodeId): boolean =>
  members.get(id)?.drainedIndex !== undefined

export const checkMemberDrained = (control: Control, { member }: EntryBodies['member-drained']): ErrorDetails | null =>
  control.members.has(member) ? null : unknownMember(member)

/** A repeated drain keeps the index of the first one. The end of a drain also ends a departure. */
export function applyMemberDrained(
  control: Control,
  body: EntryBodies['member-drained'],
  index: Index
): readonly Change[] {
  const known = control.members.get(body.member)
  if (known === undefined || (known.drainedIndex !== undefined) === body.draining) return []
  const { drainedIndex: _before, departure, ...rest } = known
  const member = body.draining ? { ...rest, drainedIndex: index } : rest
  put(control, 'members', member.id, departure === undefined ? member : withSetup(control, member, index))
  return departure === undefined ? [] : [{ type: 'roles-changed' }]
}
