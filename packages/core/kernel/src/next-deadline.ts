/**
 * The next deadline of a node: how many ticks can pass before it has anything to do, and letting them pass at once.
 *
 * Pure. Waking up 50 times a second would be most of an idle agent's CPU time. So the runtime sleeps for `idleTicks`
 * ticks, and before any other input it reports how many have passed (`idle`): every timeout still starts and ends at
 * its exact tick. `idleTicks` may be too low, never too high: a new timeout in a tick must be added here as well. It is
 * 0 while a join, a shutdown, a suspicion or a decision is in progress.
 */
import { ticks, type WallMs } from '@hivemind/base'
import { isUnreachable } from '@hivemind/control'
import { advance as advanceFeed, idleTicks as idleTicksOfFeed } from '@hivemind/feed'
import { advance as advanceRaft, idleTicks as idleTicksOfRaft, leaderOf } from '@hivemind/raft'
import { advance as advanceSwim, idleTicks as idleTicksOfSwim } from '@hivemind/swim'
import { reconcileInterval } from './assignments/reconcile-loop.ts'
import { idleTicksInQuarantine } from './membership/quarantine.ts'
import { ticksToHello } from './replication/leader-discovery.ts'
import { ticksToSnapshot } from './replication/snapshot-trigger.ts'
import { SWEEP_TICKS } from './requests/request-forwarding.ts'
import type { Kernel } from './state.ts'
import { ticksToUpstreamCheck } from './upstream/upstream-selection.ts'

/** At most one second by default. */
export const IDLE_TICKS_MAX = 50

/**
 * How many of the next ticks only count time, if there is no other input.
 *
 * @returns 0 to IDLE_TICKS_MAX; 0 when the next tick may do something
 */
export function idleTicks(kernel: Kernel): number {
  if (kernel.quarantine !== null) return Math.min(IDLE_TICKS_MAX, idleTicksInQuarantine(kernel, kernel.quarantine))
  if (kernel.phase === 'fenced') return IDLE_TICKS_MAX
  if (hasWorkEachTick(kernel)) return 0
  let idle = Math.min(IDLE_TICKS_MAX, replicationIdleTicks(kernel))
  if (idle > 0) idle = Math.min(idle, idleTicksOfSwim(kernel.swim), idleTicksOfFeed(kernel.feed))
  if (idle > 0) for (const one of kernel.topics.values()) idle = Math.min(idle, idleTicksOfFeed(one))
  if (idle > 0) idle = Math.min(idle, ticksToHello(kernel) - 1, ticksToSnapshot(kernel) - 1)
  if (kernel.pendingRequests.size > 0) idle = Math.min(idle, ticksToMultiple(kernel.tick, SWEEP_TICKS) - 1)
  return Math.max(0, idle)
}

/** Whether something is in progress that every tick has to look at. */
function hasWorkEachTick(kernel: Kernel): boolean {
  const { observing, heldJoins, leavingPeers, swim, control, self } = kernel
  if (kernel.phase !== 'member' || kernel.stopping !== null || kernel.suspended !== null) return true
  if (kernel.vouchedStrangers.size > 0) return true
  if (kernel.knownPeers !== null || kernel.joining?.step === 'requires') return true
  if (heldJoins.length > 0 || leavingPeers.size > 0 || isUnreachable(control, self)) return true
  const { changed, reports, unconfirmed, incarnations, proposedAt, decidableAt } = observing
  if (changed || reports.size > 0 || unconfirmed.size > 0 || incarnations.size > 0 || proposedAt.size > 0) return true
  if (decidableAt !== null) return true
  for (const { condition } of swim.peers.values()) if (condition !== 'alive') return true
  return false
}

/** Until an election timeout, a heartbeat, the leader's next reconcile run, or a check of the upstream member. */
function replicationIdleTicks(kernel: Kernel): number {
  if (kernel.mode === 'follow') return ticksToUpstreamCheck(kernel) - 1
  if (leaderOf(kernel.raft) === null) return 0
  const idle = idleTicksOfRaft(kernel.raft)
  if (kernel.leadsFrom === 0) return idle
  return kernel.reconcileSoon ? 0 : Math.min(idle, ticksToMultiple(kernel.tick, reconcileInterval(kernel)) - 1)
}

/** Ticks until the next multiple of `every`. */
const ticksToMultiple = (tick: number, every: number): number => every - (tick % every)

/** Let idle ticks pass at once, with the same result as one by one. */
export function advance(kernel: Kernel, count: number, now: WallMs): void {
  kernel.tick = ticks(kernel.tick + count)
  kernel.now = now
  if (kernel.phase === 'fenced') return
  if (kernel.mode === 'raft') {
    advanceRaft(kernel.raft, count)
    kernel.leaderSeenAt = kernel.tick
  }
  advanceSwim(kernel.swim, count)
  advanceFeed(kernel.feed, count)
  for (const one of kernel.topics.values()) advanceFeed(one, count)
  if (kernel.leadsFrom === 0) kernel.observing.followedAt = kernel.tick
}
