/**
 * Members that are shut out: they were absent at `epoch bump --require-approval`, and wait for an admin's approval.
 *
 * Pure. Such a node stays a member, with its name, vote, roles and resources, but no other member admits it as a peer
 * (kernel/src/membership/peer-authorization.ts). The mark is in its record, so no later epoch collects it.
 */
import { type ErrorDetails, index, type NodeId } from '@hivemind/base'
import type { Change } from '../effect.ts'
import type { EntryBodies } from '../entries/envelope.ts'
import { errorOf, unknownMember } from '../errors.ts'
import type { Control, JoinRequest, Member } from '../state.ts'
import { put } from '../state-hash.ts'
import { countsForQuorum } from './replacement.ts'

export const isShutOut = ({ members }: Pick<Control, 'members'>, id: NodeId): boolean =>
  members.get(id)?.shutOutEpoch !== undefined

/** An approval is an entry, so the voters that remain must be a quorum, or nobody could ever be approved. */
export function checkShutOut(control: Control, absent: readonly NodeId[]): ErrorDetails | null {
  const { voters, members } = control
  const lost = absent.filter(id => countsForQuorum(control, id) && !isShutOut(control, id))
  if (lost.length === 0) return null
  const names = lost.map(id => members.get(id)?.name ?? id).join(', ')
  if (areVotersChanging(control))
    return errorOf('HIVE_EPOCH_QUORUM', `the voters are being changed, and a quorum may need the absent ${names}`)
  const { length } = voters.filter(id => !lost.includes(id) && !isShutOut(control, id))
  if (length > voters.length / 2) return null
  return errorOf('HIVE_EPOCH_QUORUM', `without the absent ${names}, only ${length} of ${voters.length} voters remain`)
}

function areVotersChanging({ members, voters, learners, outgoing }: Control): boolean {
  const wanted = [...members.values()].filter(member => member.wanted === 'voter')
  const isSettled = wanted.length === voters.length && wanted.every(({ id }) => voters.includes(id))
  return !isSettled || learners.length + outgoing.length > 0
}

/** A member that is shut out already keeps its epoch, and so the ID of its request. */
export function shutOut(control: Control, id: NodeId): readonly Change[] {
  const known = control.members.get(id)
  if (known === undefined || isShutOut(control, id)) return []
  return changeMember(control, { ...known, shutOutEpoch: control.epoch })
}

export function checkMemberReadmitted(
  control: Control,
  { member, since }: EntryBodies['member-readmitted']
): ErrorDetails | null {
  const known = control.members.get(member)
  if (known === undefined) return unknownMember(member)
  if (known.shutOutEpoch === since) return null
  return errorOf('HIVE_REQUEST_DECIDED', `"${known.name}" does not wait for an approval since epoch ${since}`)
}

export function readmit(control: Control, id: NodeId): readonly Change[] {
  const known = control.members.get(id)
  if (known?.shutOutEpoch === undefined) return []
  const { shutOutEpoch: _ended, ...rest } = known
  return changeMember(control, { ...rest, readmittedEpoch: control.epoch })
}

function changeMember(control: Control, member: Member): readonly Change[] {
  put(control, 'members', member.id, member)
  return [{ type: 'member-changed', member }]
}

/** The ID under which a member that is shut out waits among the join requests. */
export const readmissionId = ({ shutOutEpoch, joinedIndex }: Member): string => `J-${shutOutEpoch}-${joinedIndex}`

/**
 * The members that are shut out, in the form in which admins approve nodes. These requests are not stored, so they
 * never expire, and no token decides them.
 */
export const readmissionRequests = ({ members, epochs }: Control): readonly JoinRequest[] =>
  [...members.values()].flatMap(member => {
    const { id, name, addresses, version, wanted, shutOutEpoch } = member
    const bump = shutOutEpoch === undefined ? undefined : epochs.find(({ epoch }) => epoch === shutOutEpoch)
    return bump === undefined
      ? []
      : [
          {
            id: readmissionId(member),
            claim: { id, name, addresses, version },
            voter: wanted === 'voter',
            token: null,
            via: id,
            status: 'waiting',
            code: '',
            message: '',
            requestedIndex: bump.index,
            requestedAt: bump.at,
            decidedIndex: index(0),
            decidedBy: ''
          }
        ]
  })
