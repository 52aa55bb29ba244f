/**
 * Subscribers that follow the applied entries of a member and resume on another one where they stopped.
 *
 * Pure. As the event stream of the agent (agent/http).
 */
import type { NodeId } from '@hivemind/base'
import { markOf } from '../../marks.ts'
import { percent, permille, pick } from '../../random.ts'
import { observe, tally } from '../../simulation.ts'
import { members } from '../node.ts'
import type { KernelSimulation } from '../simulation.ts'
import { readableEntries } from '../storage.ts'

export interface Subscriber {
  readonly name: string
  node: NodeId | null
  boot: number
  /** The last entry it received. */
  at: number
}

export const newSubscriber = (name: string): Subscriber => ({ name, node: null, boot: 0, at: 0 })

const BATCH = 20
const MOVES_PERMILLE = 5

export function runSubscriber(sim: KernelSimulation, one: Subscriber): void {
  const node = one.node === null ? undefined : sim.nodes.get(one.node)
  if (node?.kernel == null || node.boot !== one.boot || permille(sim, MOVES_PERMILLE)) return resubscribe(sim, one)
  if (sim.tick < node.disk.pausedUntil) return
  for (const entry of readableEntries(node.disk, one.at, Math.min(node.appliedThrough, one.at + BATCH))) {
    one.at = entry.index
    observe(sim, { type: 'notified', subscriber: one.name, mark: markOf(entry) })
  }
}

/** The connection is gone: resume after the last entry, on any member. */
function resubscribe(sim: KernelSimulation, one: Subscriber): void {
  const up = members(sim)
  if (up.length === 0 || !percent(sim, 20)) return
  const node = pick(sim, up)
  if (one.at > 0) tally(sim, 'subscriptions resumed')
  one.node = node.id
  one.boot = node.boot
}
