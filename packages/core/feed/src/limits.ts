/**
 * Every duration and count of a feed, with its reason. What one origin may publish is in `LIMITS` of base.
 *
 * Pure.
 */
import { ticks } from '@hivemind/base'

export const FEED_LIMITS = {
  /** Sums in a digest. With 500 origins, one that differs costs the versions of 8, about 500 bytes. */
  buckets: 64,
  /** Versions in one message. */
  versionsMax: 512,
  /** Origins in one pull: checking 32 signatures takes 12 ms. */
  pullMax: 32,
  /** Facts in one message, unless those of a single origin are more. */
  giveBytes: 256 * 1024,
  giveFactsMax: 4_096,
  /** Sent to one peer between two rounds: a new replica of 500 nodes has everything after a round. */
  bytesPerRoundMax: 16 * 1024 * 1024,
  /** Facts that a replica stores of all nodes on one topic. Beyond that it keeps those that it has. */
  storedBytesMax: 256 * 1024 * 1024,
  /** Replicas that each replica passes a change on to. With three, all of a large group get it (Demers et al. 1.4). */
  fanout: 3,
  /** Anti-entropy runs 1 s after a change, then less often. At most 5 s bounds how long a lost message matters. */
  roundTicksMin: ticks(50),
  roundTicksMax: ticks(250),
  /** After 2 s without an answer, facts are pulled from another peer. */
  pullTimeoutTicks: ticks(100),
  /** A peer that announced facts and sent none, or forged ones, is ignored for 10 s. */
  backoffTicks: ticks(500),
  /** A subscription lasts 30 s after the last request. */
  subscriptionTicks: ticks(1_500),
  subscriptionsMax: 256,
  /** Deleted facts that are remembered; with one more, all of them are forgotten. Large topics remember an eighth. */
  tombstonesMax: 64,
  /** Another process with our identity is superseded once in 5 s: two that run at once must not race each other. */
  supersedeTicks: ticks(250)
} as const
