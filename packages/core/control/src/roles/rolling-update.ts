/**
 * Rolling update of a role: one holder at a time gets the new version and reports in the log whether it works there.
 * After the first problem the update pauses until an operator continues or aborts it.
 *
 * Pure. The turns follow from the entries alone, so the update survives a change of the leader and the end of the
 * command that started it. An unreachable holder is skipped, and gets the new version when it returns.
 *
 * Invariants: (1) `turn` is a reachable holder that is not done; (2) after a problem nobody has a turn; (3) when no
 * holder is left, the new version is the role.
 */
import type { ErrorDetails, Index, NodeId, WallMs } from '@hivemind/base'
import type { Change } from '../effect.ts'
import type { EntryBodies, EnvelopeOf } from '../entries/envelope.ts'
import { errorOf } from '../errors.ts'
import { declareRoleEvents } from '../events/declarations.ts'
import type { Control, Role, RoleUpdate } from '../state.ts'
import { putRole } from './consumers.ts'
import { defineRoleKinds } from './kinds.ts'
import { fenceOf } from './placement.ts'
import { checkManifest, copySpec, holdersOf, updatedRole } from './roles.ts'
import { copySource, previousVersion } from './source.ts'
import { declareAndTakeOver } from './takeover.ts'

const roleInUpdate = (control: Control, name: string): (Role & { readonly update: RoleUpdate }) | null => {
  const role = control.roles.get(name)
  return role?.update === undefined ? null : { ...role, update: role.update }
}

/** Reachable holders that do not have the new version yet, in order. */
const holdersLeft = (control: Control, role: Role, { done }: Pick<RoleUpdate, 'done'>): readonly NodeId[] =>
  holdersOf(control, role).filter(member => !done.includes(member))

export function checkRoleUpdateBegun(control: Control, body: EntryBodies['role-update-begun']): ErrorDetails | null {
  const { role: name, from, holders } = body
  const role = control.roles.get(name)
  if (role === undefined) return errorOf('HIVE_ROLE_UNKNOWN', `no role "${name}" is enabled`)
  if (role.revision !== from)
    return errorOf(
      'HIVE_ROLE_CHANGED',
      `role ${name} is at revision ${role.revision}, and the command is based on ${from}`
    )
  if (role.update !== undefined)
    return errorOf('HIVE_ROLE_UPDATING', `role ${name} is being updated to ${role.update.to.version}`)
  return role.holders === holders
    ? checkManifest(control, name, body)
    : errorOf(
        'HIVE_ROLE_UPDATE',
        `role ${name} has ${role.holders} holders, and the new version ${holders}; an update cannot change that`
      )
}

export function applyRoleUpdateBegun(
  control: Control,
  { body, at }: EnvelopeOf<'role-update-begun'>,
  index: Index
): readonly Change[] {
  const role = control.roles.get(body.role)
  if (role === undefined) return []
  const { role: _role, from: _from, source, drops, ...rest } = body
  const to = { ...copySpec(rest), source: copySource(source) }
  defineRoleKinds(control, role.id, to.kinds, index, at) // The first holder with the new version needs them.
  declareAndTakeOver(control, role.id, to, index)
  const update: RoleUpdate = { to, revision: role.revision + 1, done: [], turn: '', failed: null }
  return nextTurn(control, role, { ...update, ...(drops && { drops: [...drops] }) }, index, at)
}

/** Give the next holder its turn; when none is left, finish the update. */
function nextTurn(control: Control, role: Role, update: RoleUpdate, index: Index, at: WallMs): readonly Change[] {
  const [turn = ''] = holdersLeft(control, role, update)
  if (turn !== '') putRole(control, role.id, { ...role, update: { ...update, turn, failed: null } })
  else {
    const { previous: _previous, ...rest } = updatedRole(role, update)
    const changed = { ...previousVersion(role, update.to.source), changedIndex: index, changedAt: at }
    putRole(control, role.id, { ...rest, ...changed }, { drops: update.drops })
  }
  return [{ type: 'roles-changed' }]
}

/** Only the holder whose turn it is can report. */
export function checkRoleUpdateReported(
  control: Control,
  body: EntryBodies['role-update-reported']
): ErrorDetails | null {
  const { role: name, member, revision } = body
  const role = roleInUpdate(control, name)
  const holds = fenceOf(control, name, member) !== null
  if (holds && role?.update.turn === member && role.update.revision === revision) return null
  const turn = role === null ? 'the role is not being updated' : `it is the turn of ${role.update.turn || 'nobody'}`
  return errorOf('HIVE_ROLE_TURN', `${member} reports revision ${revision} of role ${name}, and ${turn}`)
}

export function applyRoleUpdateReported(
  control: Control,
  { body, at }: EnvelopeOf<'role-update-reported'>,
  index: Index
): readonly Change[] {
  const role = roleInUpdate(control, body.role)
  if (role === null) return []
  const { update } = role
  const { member, problem } = body
  if (problem === '') return nextTurn(control, role, { ...update, done: [...update.done, member], turn: '' }, index, at)
  putRole(control, role.id, { ...role, update: { ...update, turn: '', failed: { member, problem } } })
  return [{ type: 'roles-changed' }]
}

export function checkRoleUpdateDecided(
  control: Control,
  { role: name, revision }: EntryBodies['role-update-decided']
): ErrorDetails | null {
  const role = roleInUpdate(control, name)
  if (role === null) return errorOf('HIVE_ROLE_UPDATE', `role ${name} is not being updated`)
  return role.update.revision === revision
    ? null
    : errorOf(
        'HIVE_ROLE_CHANGED',
        `role ${name} is being updated to revision ${role.update.revision}, expected ${revision}`
      )
}

/** Continue after a problem, or abort: holders with the new version return to the one before. */
export function applyRoleUpdateDecided(
  control: Control,
  { body, at }: EnvelopeOf<'role-update-decided'>,
  index: Index
): readonly Change[] {
  const role = roleInUpdate(control, body.role)
  if (role === null) return []
  if (body.go) return nextTurn(control, role, { ...role.update, turn: '' }, index, at)
  const { update: _over, ...rest } = role
  putRole(control, role.id, rest)
  defineRoleKinds(control, role.id, rest.kinds, index, at) // Except where newer resources do not match them.
  declareRoleEvents(control, role.id, rest, index)
  return [{ type: 'roles-changed' }]
}

/** Holders changed: the one whose turn it was may have gone. */
export function skipLostTurns(control: Control, index: Index): void {
  for (const { id } of [...control.roles.values()]) {
    const role = roleInUpdate(control, id)
    if (role === null || role.update.failed !== null) continue
    const { turn } = role.update
    if (turn !== '' && holdersLeft(control, role, role.update).includes(turn)) continue
    // The entry that changed the holders may have no time, so use the last one of the role.
    nextTurn(control, role, { ...role.update, turn: '' }, index, role.changedAt)
  }
}
