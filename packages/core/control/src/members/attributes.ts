/**
 * Changes to a member after it has joined: rename, address change and tags.
 *
 * Pure. A member signs its own addresses and numbers them by its boot count, so old addresses never come back. The
 * leader checks the signature, which stays in the entry. Names and tags are changed by operators.
 */
import { type ErrorDetails, LIMITS } from '@hivemind/base'
import type { Change } from '../effect.ts'
import type { EntryBodies } from '../entries/envelope.ts'
import { errorOf, unknownMember } from '../errors.ts'
import { moveRoles } from '../roles/placement.ts'
import type { Control, Member } from '../state.ts'
import { put } from '../state-hash.ts'
import { checkName } from './members.ts'

export function checkMemberMoved(control: Control, { member, boot }: EntryBodies['member-moved']): ErrorDetails | null {
  const known = control.members.get(member)
  if (known === undefined) return unknownMember(member)
  const { name, boot: before = 0 } = known
  if (boot > before) return null
  return errorOf('HIVE_MEMBER_STALE', `"${name}" sent addresses of boot ${boot}, and those of boot ${before} are known`)
}

export function applyMemberMoved(control: Control, body: EntryBodies['member-moved']): readonly Change[] {
  const known = control.members.get(body.member)
  if (known === undefined) return []
  const member = { ...known, addresses: [...body.addresses], version: body.version, boot: body.boot }
  put(control, 'members', member.id, member)
  return [{ type: 'member-changed', member }]
}

export function checkMemberRenamed(
  control: Control,
  { member, name }: EntryBodies['member-renamed']
): ErrorDetails | null {
  return control.members.has(member) ? checkName(control, name, member) : unknownMember(member)
}

export function applyMemberRenamed(
  control: Control,
  { member: id, name }: EntryBodies['member-renamed']
): readonly Change[] {
  const known = control.members.get(id)
  if (known === undefined) return []
  const member = { ...known, name }
  control.names.delete(known.name)
  control.names.set(name, id)
  put(control, 'members', id, member)
  return [{ type: 'member-changed', member }]
}

const tagsAfter = ({ tags = {} }: Pick<Member, 'tags'>, { put: extra, drop }: EntryBodies['member-tagged']) =>
  Object.fromEntries(Object.entries({ ...tags, ...extra }).filter(([key]) => !drop.includes(key)))

export function checkMemberTagged(control: Control, body: EntryBodies['member-tagged']): ErrorDetails | null {
  const known = control.members.get(body.member)
  if (known === undefined) return unknownMember(body.member)
  const { length } = Object.keys(tagsAfter(known, body))
  if (length <= LIMITS.resourceTagsMax) return null
  return errorOf('HIVE_MEMBER_TAGS', `"${known.name}" would have ${length} tags, at most ${LIMITS.resourceTagsMax}`)
}

export function applyMemberTagged(control: Control, body: EntryBodies['member-tagged']): readonly Change[] {
  const known = control.members.get(body.member)
  if (known === undefined) return []
  const { tags: _before, ...rest } = known
  const tags = tagsAfter(known, body)
  const member = Object.keys(tags).length === 0 ? rest : { ...rest, tags }
  put(control, 'members', member.id, member)
  return moveRoles(control, known, member)
}
