/**
 * Graceful shutdown: a leader transfers its leadership, and the observers of this node learn that it stops on purpose.
 * The node stays a member.
 *
 * Pure. Thesis 3.10 (leadership transfer).
 */
import { ticks } from '@hivemind/base'
import { stepRaft } from './consensus/consensus.ts'
import type { Effects } from './effect.ts'
import { stepFailureDetector } from './membership/failure-detector.ts'
import type { Kernel } from './state.ts'

/** Do not wait longer for a leadership transfer: an election would be finished by then. */
const TRANSFER_TICKS = 60

/** Keep connections open for 60 ms after the last messages, so that they arrive. */
const STOP_GOSSIP_TICKS = 3

export function startShutdown(kernel: Kernel, effects: Effects): void {
  if (kernel.stopping !== null) return
  kernel.stopping = { until: ticks(kernel.tick + TRANSFER_TICKS), closeAt: null, done: false }
  if (kernel.leadsFrom > 0 && kernel.control.voters.some(id => id !== kernel.self && kernel.open.has(id))) {
    stepRaft(kernel, { type: 'transfer', to: null }, effects)
  }
  shutdownTick(kernel, effects)
}

export function shutdownTick(kernel: Kernel, effects: Effects): void {
  const { stopping, tick } = kernel
  if (stopping === null || stopping.done) return
  const alone = !kernel.control.voters.some(id => id !== kernel.self && kernel.open.has(id))
  if (kernel.leadsFrom > 0 && !alone && tick < stopping.until) return
  if (stopping.closeAt === null) {
    stopping.closeAt = ticks(kernel.open.size === 0 ? tick : tick + STOP_GOSSIP_TICKS)
    stepFailureDetector(kernel, { type: 'stop' }, effects)
  }
  if (tick < stopping.closeAt) return
  stopping.done = true
  effects.push({ type: 'handed-over', lane: 'early' })
}
