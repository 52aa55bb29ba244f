/**
 * Checks that a node does nothing before its next deadline. Half of the nodes skip these ticks, as the agent's clock
 * does (agent/runtime/clock.ts), so that all checkers cover that as well.
 *
 * Pure.
 */
import { type Effect, idleTicks, type Kernel } from '@hivemind/kernel'
import { fail, tally } from '../simulation.ts'
import { deliver, type KernelNode, timeOf } from './node.ts'
import type { KernelSimulation } from './simulation.ts'

/** One tick of the node's own clock. */
export function tickNode (sim: KernelSimulation, node: KernelNode): void {
  if (node.kernel === null) return
  if (skipsIdleTicks(sim, node) && node.skippedTicks < idleTicks(node.kernel)) { node.skippedTicks++; return }
  deliver(sim, node, { type: 'tick', now: timeOf(sim, node) })
}

/** Every second node of every second seed. */
const skipsIdleTicks = ({ seed }: KernelSimulation, { id }: KernelNode): boolean =>
  (seed + (id.codePointAt(0) ?? 0)) % 2 === 0

/** A tick before the deadline must have no effect and must not bring the deadline forward. */
export function checkIdleTick (
  sim: KernelSimulation, { id }: KernelNode, kernel: Kernel, promised: number, effects: readonly Effect[]
): void {
  if (promised === 0) return
  tally(sim, 'ticks before the next deadline')
  const [first] = effects
  const left = idleTicks(kernel)
  if (first === undefined && left >= promised - 1) return
  const broke = first === undefined ? `has ${left} idle ticks left` : `has an effect, ${first.type}`
  fail(sim, 'idle-until-deadline', `a node is idle until its next deadline; ${id} had ${promised} idle ticks at tick ${kernel.tick - 1}, and ${broke}`)
}
