/**
 * Failed members: found unreachable by a quorum of their observers, and their return.
 *
 * An unreachable member stays a member; others just stop relying on it. Its last failure is kept after its return, for
 * `hivemind member why`.
 *
 * Pure.
 */
import type { ErrorDetails, Index, NodeId } from '@hivemind/base'
import type { Change } from '../effect.ts'
import type { EntryBodies, EnvelopeOf } from '../entries/envelope.ts'
import { errorOf, unknownMember } from '../errors.ts'
import { type Control, type Failure, isUnreachable } from '../state.ts'
import { drop, put } from '../state-hash.ts'

export function checkMemberFailed(control: Control, id: NodeId): ErrorDetails | null {
  const known = control.members.get(id)
  if (known === undefined) return unknownMember(id)
  if (!isUnreachable(control, id)) return null
  return errorOf('HIVE_MEMBER_UNREACHABLE', `"${known.name}" is already unreachable`)
}

/** A return needs a higher incarnation than the failure; anything else is from before the failure. */
export function checkMemberReturned(
  control: Control,
  { member, incarnation }: EntryBodies['member-returned']
): ErrorDetails | null {
  const known = control.members.get(member)
  if (known === undefined) return unknownMember(member)
  const failure = control.failures.get(member)
  if (failure === undefined || failure.returned !== null)
    return errorOf('HIVE_MEMBER_REACHABLE', `"${known.name}" is not unreachable`)
  if (incarnation > failure.incarnation) return null
  return errorOf(
    'HIVE_MEMBER_STALE',
    `"${known.name}" is heard at incarnation ${incarnation}, expected one above ${failure.incarnation}`
  )
}

export function applyMemberFailed(
  control: Control,
  { body, at }: EnvelopeOf<'member-failed'>,
  index: Index
): readonly Change[] {
  const { member: id, incarnation, observers, stopped } = body
  const accusers = body.accusers.map(({ id: by, missed, denied, silentTicks, connected }) => ({
    id: by,
    missed,
    denied,
    silentTicks,
    connected
  }))
  const mark = stopped === true ? { stopped } : {}
  const failure: Failure = { id, index, at, incarnation, observers, accusers, ...mark, returned: null }
  put(control, 'failures', id, failure)
  return [{ type: 'member-failed', failure }]
}

export function applyMemberReturned(
  control: Control,
  { body, at }: EnvelopeOf<'member-returned'>,
  index: Index
): readonly Change[] {
  const known = control.failures.get(body.member)
  if (known === undefined) return []
  const failure = { ...known, returned: { index, at, incarnation: body.incarnation } }
  put(control, 'failures', body.member, failure)
  return [{ type: 'member-returned', failure }]
}

export function forgetFailure(control: Control, id: NodeId): void {
  drop(control, 'failures', id)
}
