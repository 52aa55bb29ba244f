/**
 * When a SWIM node has something to do next, so that an idle node can sleep.
 *
 * Pure.
 */
import { ticks } from '@hivemind/base'
import type { Swim } from './state.ts'

/** @returns how many ticks from now have no effect; it may be too low, never too high */
export function idleTicks(swim: Swim): number {
  let until: number = swim.nextProbeAt
  for (const relay of swim.indirectProbes) until = Math.min(until, relay.until)
  for (const id of swim.waiting) {
    const peer = swim.peers.get(id)
    if (peer === undefined || peer.awaiting === 0 || peer.condition === 'suspect') return 0
    until = Math.min(until, peer.missAt)
  }
  return Math.max(0, until - swim.now - 1)
}

/** Let ticks without effect pass at once. */
export function advance(swim: Swim, count: number): void {
  swim.now = ticks(swim.now + count)
}
