/**
 * The teardown of a member. A leaving member is drained and holds no role for every node, so its agent lets these roles
 * clean up, and reports which of them have failed. It stays a member until somebody removes it or ends its drain.
 *
 * Pure. The log removes a member whatever its teardown has come to, and leaves a record of what is not done. Those who
 * ask for a removal wait for the teardown first.
 */
import { type ErrorDetails, fingerprint, fingerprintText, type Index, LIMITS, type NodeId } from '@hivemind/base'
import { TEARDOWN_KIND } from '../access/protected-kinds.ts'
import type { Change } from '../effect.ts'
import type { EntryBodies, Envelope, EnvelopeOf } from '../entries/envelope.ts'
import { errorOf, unknownMember } from '../errors.ts'
import { applyResourceCreated, checkResourceCreated } from '../registry/resources.ts'
import { definition as storable } from '../registry/shape.ts'
import { mayRunOn } from '../roles/placement.ts'
import type { Control, Member } from '../state.ts'
import { put } from '../state-hash.ts'
import { preparingRoles } from './setup.ts'

export const isLeaving = ({ members }: Pick<Control, 'members'>, id: NodeId): boolean =>
  members.get(id)?.departure !== undefined

/** The roles that have failed in the latest attempt at a member's teardown; null while it goes on, or has not begun. */
export function teardownFailures(member: Member | undefined): readonly string[] | null {
  const { index, report } = member?.departure ?? {}
  return report !== undefined && report.since === index ? report.failed : null
}

export const checkMemberLeaving = (control: Control, { member }: EntryBodies['member-leaving']): ErrorDetails | null =>
  control.members.has(member) ? null : unknownMember(member)

/** For a member that is leaving already, this begins another attempt. */
export function applyMemberLeaving(
  control: Control,
  { body, at }: EnvelopeOf<'member-leaving'>,
  index: Index
): readonly Change[] {
  const known = control.members.get(body.member)
  if (known === undefined) return []
  const { setup: _setup, departure, drainedIndex = index, ...rest } = known
  put(control, 'members', known.id, { ...rest, drainedIndex, departure: { at, ...departure, index } })
  return [{ type: 'roles-changed' }]
}

export function checkMemberTornDown(control: Control, body: EntryBodies['member-torn-down']): ErrorDetails | null {
  const member = control.members.get(body.member)
  if (member === undefined) return unknownMember(body.member)
  if (member.departure?.index === body.since) return null
  return errorOf('HIVE_MEMBER_PHASE', `"${member.name}" is not leaving since index ${body.since}`)
}

export function applyMemberTornDown(control: Control, body: EntryBodies['member-torn-down']): readonly Change[] {
  const member = control.members.get(body.member)
  if (member?.departure === undefined) return []
  const report = { since: body.since, failed: [...body.failed] }
  put(control, 'members', member.id, { ...member, departure: { ...member.departure, report } })
  return []
}

/** The definition of a resource of `TEARDOWN_KIND`. */
export interface UnfinishedTeardown extends Pick<Member, 'id' | 'name' | 'addresses' | 'tags'> {
  readonly roles: readonly string[]
}

/**
 * A member is about to be removed: record the roles that it has not torn down. Without its report, those are the
 * preparing ones. Other roles rarely leave anything behind that outlives a machine.
 */
export function recordUnfinishedTeardown(
  control: Control,
  id: NodeId | undefined,
  entry: Envelope,
  index: Index
): void {
  const member = id === undefined ? undefined : control.members.get(id)
  if (member === undefined) return
  const { name, addresses, tags = {}, departure } = member
  const unfinished =
    departure?.report?.failed ?? preparingRoles(control).flatMap(role => (mayRunOn(role, member) ? role.id : []))
  if (unfinished.length === 0) return
  const brief = { id: member.id, name, addresses, roles: unfinished.slice(0, LIMITS.roleWordsMax) }
  const body = {
    id: `R${fingerprintText(fingerprint([TEARDOWN_KIND, member.id]))}`,
    kind: TEARDOWN_KIND,
    name: `${name}-${index}`,
    definition: storable.holds({ ...brief, tags }) ? { ...brief, tags } : brief,
    tags: {},
    parent: '',
    keys: []
  }
  if (checkResourceCreated(control, body) === null)
    applyResourceCreated(control, { ...entry, type: 'resource-created', body }, index)
}
