/**
 * For how long members have been unreachable, in ticks in which this node ran and knew it.
 *
 * Pure. A wall clock cannot tell: that of the leader may be wrong now, or may have been wrong when the failure was
 * written. So every node counts itself, and its runtime saves the count, which goes on after a restart. It is never too
 * long, because the time in which the node did not run is missing.
 *
 * A member that is shut out has no count, so it is never removed for its absence, which would free its name for a join
 * token. Its count begins with the approval, which leaves it the whole time to return.
 *
 * A crash of the leader's agent loses what was not saved, and postpones a removal by up to ten minutes.
 */
import { type Index, type NodeId, ticks } from '@hivemind/base'
import { type Failure, isShutOut, isUnreachable } from '@hivemind/control'
import type { Kernel, KnownFailure } from '../state.ts'

/** A count to save: for how many ticks the member has been unreachable. */
export interface FailureAge {
  readonly member: NodeId
  readonly failed: Index
  readonly ticks: number
}

/** The members changed: start to count for new failures, and forget those that are over. */
export function updateFailureAges({ control, observing: { knownFailures }, tick }: Kernel): void {
  for (const id of knownFailures.keys()) {
    if (!isUnreachable(control, id) || isShutOut(control, id)) knownFailures.delete(id)
  }
  for (const { id, index: failed, returned } of control.failures.values()) {
    if (returned !== null || isShutOut(control, id)) continue
    if (knownFailures.get(id)?.failed !== failed) knownFailures.set(id, { failed, since: tick })
  }
}

export const unreachableTicks = ({ observing: { knownFailures }, tick }: Kernel, { id }: Failure): number =>
  tick - (knownFailures.get(id)?.since ?? tick)

export const failureAges = ({ observing: { knownFailures }, tick }: Kernel): readonly FailureAge[] =>
  [...knownFailures].map(([member, { failed, since }]) => ({ member, failed, ticks: tick - since }))

/** Continue the saved counts of an earlier process. */
export const restoreFailureAges = (saved: readonly FailureAge[]): Map<NodeId, KnownFailure> =>
  new Map(saved.map(({ member, failed, ticks: age }) => [member, { failed, since: ticks(-age) }]))
