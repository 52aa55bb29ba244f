/**
 * Voters: which members operators want to vote, and which ones do (the Raft configuration).
 *
 * Pure. The leader changes the configuration step by step until it has the wanted voters. Each step is an entry that
 * Raft obeys as soon as it is in the log; here it is only recorded.
 */
import { type ErrorDetails, LIMITS, type NodeId } from '@hivemind/base'
import type { Change } from '../effect.ts'
import type { EntryBodies } from '../entries/envelope.ts'
import { errorOf, unknownMember } from '../errors.ts'
import type { Control, Member } from '../state.ts'
import { put, setFields } from '../state-hash.ts'

export function checkVoterWanted(control: Control, id: NodeId, wanted: Member['wanted']): ErrorDetails | null {
  const known = control.members.get(id)
  if (known === undefined) return unknownMember(id)
  if (known.wanted === wanted) return null
  return wanted === 'voter' ? checkVoterLimit(control) : checkLastVoter(control, known)
}

/** Whether one more voter would exceed the limit. `without` is a member that is being removed. */
export function checkVoterLimit(control: Control, without?: NodeId): ErrorDetails | null {
  let wanted = 0
  for (const member of control.members.values()) if (member.wanted === 'voter' && member.id !== without) wanted++
  if (wanted < LIMITS.votersMax) return null
  return errorOf('HIVE_VOTER_LIMIT', `the cluster wants ${wanted} voters already, at most ${LIMITS.votersMax}`)
}

/** One of the current voters must remain: a member that is only wanted as a voter cannot elect a leader. */
function checkLastVoter(control: Control, { id, name }: Member): ErrorDetails | null {
  const stays = control.voters.some(other => other !== id && control.members.get(other)?.wanted === 'voter')
  return stays ? null : errorOf('HIVE_VOTER_LAST', `"${name}" is the only voter that stays`)
}

export function setWanted(control: Control, id: NodeId, wanted: Member['wanted']): readonly Change[] {
  const known = control.members.get(id)
  if (known === undefined || known.wanted === wanted) return []
  const member = { ...known, wanted }
  put(control, 'members', id, member)
  return [{ type: 'member-changed', member }]
}

/** A replacement does not change the number of voters, so the limit does not apply. */
export function checkVoterReplaced(
  control: Control,
  { member, by }: EntryBodies['voter-replaced']
): ErrorDetails | null {
  const before = control.members.get(member)
  const after = control.members.get(by)
  if (before === undefined) return unknownMember(member)
  if (after === undefined) return unknownMember(by)
  if (before.wanted !== 'voter') return errorOf('HIVE_VOTER_NOT', `"${before.name}" is no voter`)
  if (after.wanted === 'voter') return errorOf('HIVE_VOTER_ALREADY', `"${after.name}" is a voter already`)
  return checkLastVoter(control, before)
}

export const applyVoterReplaced = (
  control: Control,
  { member, by }: EntryBodies['voter-replaced']
): readonly Change[] => [...setWanted(control, by, 'voter'), ...setWanted(control, member, 'member')]

export function applyVotersChanged(control: Control, body: EntryBodies['voters-changed']): readonly Change[] {
  const { voters, learners, outgoing = [] } = body
  setFields(control, { voters: [...voters], learners: [...learners], outgoing: [...outgoing] })
  return [{ type: 'voters-changed', voters: control.voters, learners: control.learners }]
}
