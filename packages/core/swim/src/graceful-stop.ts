/**
 * Graceful stop: a node that stops announces it, and its observers give it ten seconds to come back.
 *
 * So a restart or an upgrade is no failure. A killed process announces nothing, and has failed after half a second.
 *
 * Pure. Divergence: SWIM and Lifeguard have members that leave and members that fail, but none that restart.
 */
import { type NodeId, ticks } from '@hivemind/base'
import type { Effect } from './effect.ts'
import type { Peer, Swim } from './state.ts'

/** 10 s: longer than a restart, shorter than a reboot. After that a stopped member has failed. */
export const STOP_GRACE_TICKS = ticks(500)
const STOP_MEMORY_TICKS = 6 * STOP_GRACE_TICKS

/** Tell all connected members that this node leaves or stops. */
export function announceDeparture(swim: Swim, status: 'left' | 'stopped', effects: Effect[]): void {
  const { self, incarnation } = swim
  for (const to of swim.open) {
    const updates = [{ subject: self, status, incarnation, witness: self } as const]
    effects.push({ type: 'send', to, message: { type: 'ping', sequence: 0, incarnation, updates } })
  }
}

/** Whether a peer announced its stop and still has time to come back. */
export const isStopped = ({ now }: Pick<Swim, 'now'>, { condition, reported, since }: Peer): boolean =>
  condition === 'unreachable' && reported.status === 'stopped' && now - since < STOP_GRACE_TICKS

/** A voter remembers a stop for the observers that have no connection to the member, until they have decided. */
export function recordStop(swim: Swim, id: NodeId): void {
  const { self, voters, stops, now } = swim
  for (const other of stops.keys()) if (!remembersStop(swim, other)) stops.delete(other)
  if (voters.includes(self) && !voters.includes(id) && !stops.has(id)) stops.set(id, now)
}

export const remembersStop = ({ stops, now }: Swim, id: NodeId): boolean =>
  now - (stops.get(id) ?? -Infinity) < STOP_MEMORY_TICKS

/** As `isStopped`, by what a voter remembers of any member. */
export const isRestarting = ({ stops, now }: Swim, id: NodeId): boolean =>
  now - (stops.get(id) ?? -Infinity) < STOP_GRACE_TICKS

/** Whether a peer counts as failed: unreachable, and not within the grace period of a stop. */
export const hasFailed = (swim: Pick<Swim, 'now'>, peer: Peer): boolean =>
  peer.condition === 'unreachable' && peer.missed > 0 && !isStopped(swim, peer)
