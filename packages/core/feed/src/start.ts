/** The initial state of a feed. Pure. */
import { LIMITS, type NodeId, type Prng, ticks } from '@hivemind/base'
import { emptyContents } from './contents.ts'
import { FEED_LIMITS } from './limits.ts'
import type { Feed, SignatureTools } from './state.ts'

export interface FeedOptions {
  readonly self: NodeId
  /** What the facts are about. Each topic has its own replicas. */
  readonly topic: string
  /** How often this node has started; must be higher than at every earlier start. */
  readonly boot: number
  readonly seed: Prng
  readonly tools: SignatureTools
}

export const start = ({ self, topic, boot, seed, tools }: FeedOptions): Feed => ({
  self,
  topic,
  tools,
  prng: seed,
  now: ticks(0),
  cluster: null,
  bytesMax: LIMITS.feedBytesMax,
  own: emptyContents(self, boot),
  members: new Set(),
  replicas: new Set(),
  open: new Set(),
  stored: new Map(),
  storedBytes: 0,
  sums: Array.from({ length: FEED_LIMITS.buckets }, () => 0),
  changed: new Set(),
  pendingPulls: new Map(),
  subscriptions: new Map(),
  backoffs: new Map(),
  incomplete: new Set(),
  bytesSent: new Map(),
  nextRoundAt: ticks(0),
  roundTicks: FEED_LIMITS.roundTicksMin,
  supersedeAfter: ticks(0)
})
