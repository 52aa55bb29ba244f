/**
 * Removal of abandoned joins: members that were approved and died for good before they were ready. Nothing relies on
 * them, so unlike other failed members they need no operator (membership/failed-member-removal.ts).
 *
 * A leader removes those that it knows for certain were never ready (never-ready.ts). If all voters were restarted or
 * cut off since the approval, the member stays until an operator removes it.
 *
 * Pure. Part of the reconcile loop: a proposal without effect is made again.
 */
import { ticks } from '@hivemind/base'
import { type Failure, failedPolicy } from '@hivemind/control'
import { appliedConfiguration, includesNode } from '../consensus/applied-configuration.ts'
import type { Effects } from '../effect.ts'
import { isReturning, removalKey } from '../membership/failed-member-removal.ts'
import { unreachableTicks } from '../membership/failure-age.ts'
import { removalOf, wasNeverReady } from '../proposals/never-ready.ts'
import { proposeAsLeader } from '../proposals/proposals.ts'
import type { Kernel } from '../state.ts'

/**
 * Ten minutes by default. A node that loads a large state is not unreachable, and one that lost its network or restarts
 * continues its join within this time.
 */
const ABANDONED_TICKS = 30_000

/** A proposal that was not applied by then is made again. */
const REPROPOSE_TICKS = 50

export function removeAbandonedJoins(kernel: Kernel, effects: Effects): void {
  if (failedPolicy(kernel.control).type === 'never') return
  const { proposedAt } = kernel.observing
  for (const failure of kernel.control.failures.values()) {
    if (failure.returned !== null || unreachableTicks(kernel, failure) < ABANDONED_TICKS) continue
    if (!wasNeverReady(kernel, failure.id) || isReturning(kernel, failure)) continue
    if (proposedAt.has(removalKey(failure))) continue
    proposedAt.set(removalKey(failure), ticks(kernel.tick + REPROPOSE_TICKS))
    proposeRemoval(kernel, failure, effects)
  }
}

/** A node that was to become a voter is a learner, which must leave the Raft configuration first. */
function proposeRemoval(kernel: Kernel, { id: member, index }: Failure, effects: Effects): void {
  const { control } = kernel
  const known = control.members.get(member)
  const reason =
    `its join was approved at index ${known?.joinedIndex}, but it was never ready, and is unreachable ` +
    `since index ${index}`
  if (known?.wanted === 'voter')
    return proposeAsLeader(kernel, 'voter-unwanted', { member }, String(index), reason, effects)
  if (includesNode(appliedConfiguration(control), member)) return
  proposeAsLeader(kernel, 'member-removed', removalOf(kernel, member, index), String(index), reason, effects)
}
