/**
 * Role assignment: gives roles with a limited number of holders to reachable members.
 *
 * Pure. Part of the reconcile loop. A holder keeps its role while it is reachable, has contact with the leader, is not
 * draining and does not say that the role keeps failing there, and also when no other member can take it over. A
 * holder that stays behind cannot renew a lease, so it loses the roles that need one.
 */
import { type NodeId, ticks } from '@hivemind/base'
import {
  type Control,
  type Grant,
  grantsOf,
  isDraining,
  isLeaving,
  isPreparing,
  isUnreachable,
  mayHold,
  needsLease,
  type Role,
  runsOn,
  worksOn
} from '@hivemind/control'
import { reportedLag } from '../consensus/lag-reports.ts'
import type { Effects } from '../effect.ts'
import { CUT_OFF_TICKS, isConnected, ticksWithoutContact } from '../links/contacts.ts'
import { proposeAsLeader } from '../proposals/proposals.ts'
import type { Kernel } from '../state.ts'
import { failedFence } from './role-failures.ts'

/** A proposal that is not applied by then is made again: 1 s by default. */
const REPROPOSE_TICKS = 50
/** A role that still fails after so many moves is probably broken itself, so it waits until a backoff has ended. */
const MOVES_MAX = 2

/** Propose one new holder for each role that needs one. */
export function reconcileRoles(kernel: Kernel, effects: Effects): void {
  const { control } = kernel
  if (control.roles.size === 0) return
  for (const role of control.roles.values()) {
    if (kernel.tick < (kernel.grantRetryAt.get(role.id) ?? 0)) continue
    const contactOf: ContactOf = member => contactFor(kernel, role, member)
    const body = nextGrant(control, role, member => failedFence(kernel, role.id, member), contactOf)
    if (body === null) continue
    kernel.grantRetryAt.set(role.id, ticks(kernel.tick + REPROPOSE_TICKS))
    const { replaces } = body
    const cause = replaces === '' ? role.changedIndex : lossOf(control, replaces)
    proposeAsLeader(kernel, 'role-granted', body, String(cause), reasonOf(control, role, body, contactOf), effects)
  }
}

function contactFor(kernel: Kernel, role: Role, member: NodeId): ReturnType<ContactOf> {
  if (!isConnected(kernel, member))
    return ticksWithoutContact(kernel, member) < CUT_OFF_TICKS ? 'interrupted' : 'cut-off'
  return needsLease(role) && reportedLag(kernel, member) !== null ? 'behind' : 'connected'
}

/** Assignments changed, so earlier proposals are done. */
export function clearProposedGrants(kernel: Kernel): void {
  kernel.grantRetryAt.clear()
}

interface NextGrant {
  readonly role: string
  readonly member: NodeId
  readonly replaces: NodeId | ''
  readonly after: number
}

/** `failedFence` for one role. */
type FailedOn = (member: NodeId) => number | null
/** A member gets a role only while it is connected to the leader, and keeps it through an interruption. */
type ContactOf = (member: NodeId) => 'connected' | 'interrupted' | 'cut-off' | 'behind'

/** The next assignment of a role; null when it has enough working holders or no member can take it. */
export function nextGrant(control: Control, role: Role, failedOn: FailedOn, contactOf: ContactOf): NextGrant | null {
  if (role.holders === 0) return null
  const grants = grantsOf(control, role.id)
  const lost =
    grants.find(({ member }) => isUnreachable(control, member)) ??
    grants.find(({ member }) => isDraining(control, member)) ??
    grants.find(({ member }) => !mayHold(control, role, member)) ??
    grants.find(({ member }) => ['cut-off', 'behind'].includes(contactOf(member)))
  const isFull = grants.length >= role.holders
  const failing = grants.find(({ member, fence }) => failedOn(member) === fence)
  if (isFull && lost === undefined && failing === undefined) return null
  const candidates = candidatesFor(control, role, grants, failedOn).filter(id => contactOf(id) === 'connected')
  const [member] = candidates
  if (member === undefined) return null
  const backingOff = candidates.filter(id => Boolean(failedOn(id)))
  if (isFull && lost === undefined && (backingOff.includes(member) || backingOff.length >= MOVES_MAX)) return null
  const replaces = isFull ? ((lost ?? failing)?.member ?? '') : ''
  return { role: role.id, member, replaces, after: role.grantedIndex }
}

/**
 * Why a member cannot be given a role, as the rest of a sentence; null if it can.
 *
 * @param cutOff - the members whose link to the leader is broken
 */
export function obstacleToHolding(
  control: Pick<Control, 'members' | 'failures' | 'roles' | 'voters' | 'settings' | 'epochs'>,
  role: Role,
  member: NodeId,
  cutOff: readonly NodeId[] = []
): string | null {
  if (!runsOn(control, role, member)) return 'is not among the nodes of the role'
  if (isUnreachable(control, member)) return 'is unreachable'
  if (isLeaving(control, member)) return 'is leaving'
  if (!worksOn(control, role, member)) return 'is preparing'
  if (isDraining(control, member)) return 'is draining'
  if (cutOff.includes(member)) return 'does not reach the leader'
  return mayHold(control, role, member) ? null : 'is no voter, which this role needs'
}

/**
 * The eligible members, the best first. Those where the role has failed lately come last, and before them those that
 * are preparing. Among the others, it is the member where the role has never failed, then the one with the fewest
 * roles, and then the one that joined first.
 */
function candidatesFor(control: Control, role: Role, grants: readonly Grant[], failedOn: FailedOn): readonly NodeId[] {
  const held = Map.groupBy(control.grants.values(), ({ member }) => member)
  return [...control.members.keys()]
    .filter(id => obstacleToHolding(control, role, id) === null && !grants.some(({ member }) => member === id))
    .map(id => ({ id, rank: rankOf(failedOn(id), isPreparing(control, id)), load: held.get(id)?.length ?? 0 }))
    .sort((one, other) => one.rank - other.rank || one.load - other.load)
    .map(({ id }) => id)
}

function rankOf(failedFence: number | null, isUnprepared: boolean): number {
  if (failedFence !== null && failedFence > 0) return 4
  return (isUnprepared ? 2 : 0) + (failedFence === null ? 0 : 1)
}

/** The entry that made a holder unreachable or began to drain it. */
const lossOf = (control: Control, holder: NodeId): number | '' =>
  isUnreachable(control, holder)
    ? (control.failures.get(holder)?.index ?? '')
    : (control.members.get(holder)?.drainedIndex ?? '')

function reasonOf(control: Control, role: Role, { member, replaces }: NextGrant, contactOf: ContactOf): string {
  const nameOf = (id: NodeId): string => control.members.get(id)?.name ?? id
  if (replaces === '') return `${nameOf(member)} is available`
  return `${nameOf(replaces)} ${faultOf(control, role, replaces, contactOf)}; ${nameOf(member)} takes over`
}

function faultOf(control: Control, role: Role, holder: NodeId, contactOf: ContactOf): string {
  if (isUnreachable(control, holder)) return 'is unreachable'
  if (isDraining(control, holder)) return 'is draining'
  if (!mayHold(control, role, holder)) return 'may not hold the role any more'
  if (contactOf(holder) === 'cut-off') return 'does not reach the leader'
  return contactOf(holder) === 'behind' ? 'is behind the leader' : 'keeps failing to run the role'
}
