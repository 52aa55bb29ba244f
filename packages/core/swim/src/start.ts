/** The initial state of a SWIM node: its probe set is empty. Pure. */
import { type NodeId, type Prng, ticks } from '@hivemind/base'
import { firstIncarnation } from './incarnation.ts'
import type { Swim } from './state.ts'

/**
 * @param seed - for the random order of probes; should differ between nodes, so that they do not probe in step
 * @param boot - how often this node has started; must be higher than at every earlier start
 */
export const start = ({
  self,
  seed,
  boot
}: {
  readonly self: NodeId
  readonly seed: Prng
  readonly boot: number
}): Swim => ({
  self,
  now: ticks(0),
  prng: seed,
  incarnation: firstIncarnation(boot),
  health: 0,
  nextProbeAt: ticks(0),
  sequence: 0,
  open: new Set(),
  order: [],
  orderIndex: 0,
  peers: new Map(),
  indirectProbers: [],
  voters: [],
  stops: new Map(),
  confirmers: 0,
  waiting: new Set(),
  indirectProbes: [],
  gossip: new Map()
})
