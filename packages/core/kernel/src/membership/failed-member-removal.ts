/**
 * Removal of failed members: with `members.failed=remove-after=TIME` the leader removes members that stay unreachable.
 *
 * Every node counts the time from the failure's entry (failure-age.ts), so a change of leader does not restart it. The
 * removal names that entry, so a member that returns in the meantime is not removed.
 *
 * Pure. Part of the reconcile loop: a proposal without effect is made again.
 */
import { ticks } from '@hivemind/base'
import { dataObservers, type Failure, failedPolicy, fenceOf, hasData, settingOf } from '@hivemind/control'
import { factsOf } from '@hivemind/feed'
import { appliedConfiguration, includesNode } from '../consensus/applied-configuration.ts'
import type { Effects } from '../effect.ts'
import { removalOf } from '../proposals/never-ready.ts'
import { proposeAsLeader } from '../proposals/proposals.ts'
import type { Kernel } from '../state.ts'
import { unreachableTicks } from './failure-age.ts'
import { returnKey } from './failure-reports.ts'
import { reportedData } from './reported-data.ts'

/**
 * A new leader observes for 30 s (or TIME, if that is shorter) before it removes anything: after a power cut all times
 * are over at once, and nodes that start a little later must not be removed.
 */
const OBSERVE_FIRST_TICKS = 1_500
const MS_A_TICK = 20

/** A proposal that was not applied by then is made again. */
const REPROPOSE_TICKS = 50

/** The key of this proposal in `proposedAt`. */
export const removalKey = ({ id }: Failure): string => `gone ${id}`

export const isReturning = ({ open, observing }: Kernel, { id, incarnation }: Failure): boolean =>
  open.has(id) || (observing.incarnations.get(id) ?? 0) > incarnation || observing.proposedAt.has(returnKey(id))

/** Only an operator removes voters, because that changes how many may fail. */
const countsForQuorum = ({ control }: Kernel, { id }: Failure): boolean =>
  control.members.get(id)?.wanted === 'voter' || includesNode(appliedConfiguration(control), id)

/** Facts are lost when all voters restart, and a node whose roles could have reported data then stays too. */
function mayHaveData({ control, feed }: Kernel, { id }: Failure): boolean {
  if (hasData(control, id)) return true
  const published = factsOf(feed, id)
  return published === null
    ? dataObservers(control).some(role => fenceOf(control, role, id) !== null)
    : reportedData(id, published.facts).length > 0
}

export function removeFailedMembers(kernel: Kernel, effects: Effects): void {
  const policy = failedPolicy(kernel.control)
  if (policy.type !== 'remove') return
  const removeAfterTicks = Math.ceil(policy.afterMs / MS_A_TICK)
  if (kernel.tick - kernel.observing.followedAt < Math.min(OBSERVE_FIRST_TICKS, removeAfterTicks)) return
  for (const failure of kernel.control.failures.values()) {
    if (failure.returned !== null || unreachableTicks(kernel, failure) < removeAfterTicks) continue
    if (isReturning(kernel, failure) || countsForQuorum(kernel, failure) || mayHaveData(kernel, failure)) continue
    const { proposedAt } = kernel.observing
    if (proposedAt.has(removalKey(failure))) continue
    proposedAt.set(removalKey(failure), ticks(kernel.tick + REPROPOSE_TICKS))
    const setting = settingOf(kernel.control, 'members.failed')
    const reason = `unreachable since index ${failure.index}; members.failed is ${setting}`
    const body = removalOf(kernel, failure.id, failure.index)
    proposeAsLeader(kernel, 'member-removed', body, String(failure.index), reason, effects)
  }
}
