/**
 * Role assignment: gives roles with a limited number of holders to reachable members.
 *
 * Pure. Part of the reconcile loop. A holder keeps its role while it is reachable and not draining, and also when no
 * other member can take it over.
 */
import { type NodeId, ticks } from '@hivemind/base'
import {
  type Control,
  type Grant,
  grantsOf,
  isDraining,
  isUnreachable,
  mayHold,
  type Role,
  runsOn
} from '@hivemind/control'
import type { Effects } from '../effect.ts'
import { proposeAsLeader } from '../proposals/proposals.ts'
import type { Kernel } from '../state.ts'

/** A proposal that is not applied by then is made again: 1 s by default. */
const REPROPOSE_TICKS = 50

/** Propose one new holder for each role that needs one. */
export function reconcileRoles (kernel: Kernel, effects: Effects): void {
  const { control } = kernel
  if (control.roles.size === 0) return
  for (const role of control.roles.values()) {
    if (kernel.tick < (kernel.grantRetryAt.get(role.id) ?? 0)) continue
    const body = nextGrant(control, role)
    if (body === null) continue
    kernel.grantRetryAt.set(role.id, ticks(kernel.tick + REPROPOSE_TICKS))
    const { replaces } = body
    const cause = replaces === '' ? role.changedIndex : lossOf(control, replaces)
    proposeAsLeader(kernel, 'role-granted', body, String(cause), reasonOf(control, body.member, replaces), effects)
  }
}

/** Assignments changed, so earlier proposals are done. */
export function clearProposedGrants (kernel: Kernel): void { kernel.grantRetryAt.clear() }

interface NextGrant {
  readonly role: string
  readonly member: NodeId
  readonly replaces: NodeId | ''
  readonly after: number
}

/** The next assignment of a role; null when it has enough reachable holders or no member can take it. */
function nextGrant (control: Control, role: Role): NextGrant | null {
  if (role.holders === 0) return null
  const grants = grantsOf(control, role.id)
  const lost = grants.find(({ member }) => isUnreachable(control, member)) ??
    grants.find(({ member }) => isDraining(control, member)) ??
    grants.find(({ member }) => !mayHold(control, role, member))
  if (lost === undefined && grants.length >= role.holders) return null
  const member = leastLoadedMember(control, role, grants)
  if (member === null) return null
  const replaces = grants.length >= role.holders ? lost?.member ?? '' : ''
  return { role: role.id, member, replaces, after: role.grantedIndex }
}

/** The eligible member with the fewest roles; among equals the one that joined first. */
function leastLoadedMember (control: Control, role: Role, grants: readonly Grant[]): NodeId | null {
  const load = new Map<NodeId, number>()
  for (const { member } of control.grants.values()) load.set(member, (load.get(member) ?? 0) + 1)
  let best: NodeId | null = null
  for (const id of control.members.keys()) {
    if (!runsOn(control, role, id) || isUnreachable(control, id) || isDraining(control, id)) continue
    if (!mayHold(control, role, id)) continue
    if (grants.some(({ member }) => member === id)) continue
    if (best === null || (load.get(id) ?? 0) < (load.get(best) ?? 0)) best = id
  }
  return best
}

/** The entry that made a holder unreachable or began to drain it. */
const lossOf = (control: Control, holder: NodeId): number | '' => isUnreachable(control, holder)
  ? control.failures.get(holder)?.index ?? ''
  : control.members.get(holder)?.drainedIndex ?? ''

function reasonOf (control: Control, member: NodeId, replaces: NodeId | ''): string {
  const nameOf = (id: NodeId): string => control.members.get(id)?.name ?? id
  if (replaces === '') return `${nameOf(member)} is available`
  const problem = isUnreachable(control, replaces) ? 'is unreachable'
    : isDraining(control, replaces) ? 'is draining' : 'may not hold the role any more'
  return `${nameOf(replaces)} ${problem}; ${nameOf(member)} takes over`
}
