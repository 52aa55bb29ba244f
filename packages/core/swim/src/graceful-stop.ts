/**
 * Graceful stop: a node that stops announces it, and its observers give it ten seconds to come back.
 *
 * So a restart or an upgrade is no failure. A killed process announces nothing, and has failed after half a second.
 *
 * Pure. Divergence: SWIM and Lifeguard have members that leave and members that fail, but none that restart.
 */
import { ticks } from '@hivemind/base'
import type { Effect } from './effect.ts'
import type { Peer, Swim } from './state.ts'

/** 10 s: longer than a restart, shorter than a reboot. After that a stopped member has failed. */
export const STOP_GRACE_TICKS = ticks(500)

/** Tell all connected members that this node leaves or stops. */
export function announceDeparture (swim: Swim, status: 'left' | 'stopped', effects: Effect[]): void {
  const { self, incarnation } = swim
  for (const to of swim.open) {
    const updates = [{ subject: self, status, incarnation, witness: self } as const]
    effects.push({ type: 'send', to, message: { type: 'ping', sequence: 0, incarnation, updates } })
  }
}

/** Whether a peer announced its stop and still has time to come back. */
export const isStopped = ({ now }: Pick<Swim, 'now'>, { condition, reported, since }: Peer): boolean =>
  condition === 'unreachable' && reported.status === 'stopped' && now - since < STOP_GRACE_TICKS

/** Whether a peer counts as failed: unreachable, and not within the grace period of a stop. */
export const hasFailed = (swim: Pick<Swim, 'now'>, peer: Peer): boolean =>
  peer.condition === 'unreachable' && peer.missed > 0 && !isStopped(swim, peer)
