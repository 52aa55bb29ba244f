/**
 * Role succession: a node that replaces a dead one runs the roles that named the dead node.
 *
 * Pure. The entry of the replacement removes the dead node from its roles, so every node reads before that which they
 * are. The leader then enables each of them again with the successor. A new leader continues, unless it learnt of the
 * replacement from a snapshot.
 */
import { type NodeId, ticks } from '@hivemind/base'
import {
  type Control,
  type EntryBodies,
  type Envelope,
  isUnreachable,
  type KnownEnvelope,
  mayInherit,
  type Role,
  replacedMember
} from '@hivemind/control'
import type { Effects } from '../effect.ts'
import { proposeAsLeader } from '../proposals/proposals.ts'
import type { Kernel, Succession } from '../state.ts'

/** A proposal that was not applied by then is made again. */
const REPROPOSE_TICKS = 50

/** The roles that change hands with an entry that is not applied yet. */
export function successionsIn(control: Control, envelope: Envelope | null): readonly Succession[] {
  const found = envelope === null ? null : replacementIn(control, envelope as KnownEnvelope)
  if (found === null) return []
  const { from, to, gets } = found
  return [...control.roles.values()]
    .filter(role => role.members.includes(from) && gets(role))
    .map(({ id: role }) => ({ role, from, to }))
}

interface Replacement {
  readonly from: NodeId
  readonly to: NodeId
  readonly gets: (role: Role) => boolean
}

/** A voter that is replaced while it is reachable keeps its roles. */
function replacementIn(control: Control, { type, body }: KnownEnvelope): Replacement | null {
  if (type === 'voter-replaced')
    return isUnreachable(control, body.member) ? { from: body.member, to: body.by, gets: () => true } : null
  const request = type === 'join-approved' ? control.requests.get(body.request) : undefined
  const from = request === undefined ? undefined : replacedMember(control, request)
  if (type !== 'join-approved' || request === undefined || from === undefined) return null
  return { from, to: request.claim.id, gets: role => mayInherit(control, role, request, body.by) }
}

/**
 * An entry was applied.
 *
 * @param begun - what `successionsIn` found before
 */
export function recordSuccessions(kernel: Kernel, envelope: Envelope | null, begun: readonly Succession[]): void {
  if (begun.length > 0) kernel.successions = [...kernel.successions, ...begun]
  else endSuccessions(kernel, envelope)
}

/** An operator who changed the nodes of a role has decided about the successor as well. */
function endSuccessions(kernel: Kernel, envelope: Envelope | null): void {
  if (envelope?.type !== 'role-enabled' || kernel.successions.length === 0) return
  const { role, members } = envelope.body as EntryBodies['role-enabled']
  kernel.successionRetryAt = ticks(0)
  kernel.successions = kernel.successions.filter(
    one => one.role !== role || (envelope.actor === 'leader' && !members.includes(one.to))
  )
}

/** Propose one role at a time: each change of a role follows the one before. */
export function proposeSuccession(kernel: Kernel, effects: Effects): void {
  const { control } = kernel
  kernel.successions = kernel.successions.filter(({ role, to }) => control.roles.has(role) && control.members.has(to))
  const next = kernel.successions.find(({ role }) => control.roles.get(role)?.update === undefined)
  const role = next === undefined ? undefined : control.roles.get(next.role)
  if (next === undefined || role === undefined || kernel.tick < kernel.successionRetryAt) return
  kernel.successionRetryAt = ticks(kernel.tick + REPROPOSE_TICKS)
  const nameOf = (id: NodeId): string => control.members.get(id)?.name ?? id
  const reason = `${nameOf(next.to)} replaced ${control.tombstones.get(next.from)?.name ?? nameOf(next.from)}`
  proposeAsLeader(kernel, 'role-enabled', succeeded(role, next), '', reason, effects)
}

function succeeded(role: Role, { from, to }: Succession): EntryBodies['role-enabled'] {
  const { id, revision, changedIndex: _index, changedAt: _at, grantedIndex: _granted, update: _update, ...rest } = role
  const { previous: _previous, ...spec } = rest
  return { ...spec, role: id, from: revision, members: [...role.members.filter(one => one !== from && one !== to), to] }
}
