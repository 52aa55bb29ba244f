/**
 * The state of one feed on one node: its own facts, the facts of others that it stores, and what it is pulling.
 *
 * Pure. Mutated by `step.ts` and the files it calls; data only, except `tools`, which are pure functions.
 * Sources: anti-entropy and version vectors as in Bayou (Petersen et al. 1997), epidemic algorithms (Demers et al.
 * 1987). Divergence: facts are compacted by key and signed as a whole, so there is no log of writes to replay.
 */
import type { ClusterId, NodeId, Prng, Ticks, WallMs } from '@hivemind/base'

/** The newest value that an origin published under a key. */
export interface Fact {
  readonly key: string
  /** Number of the publication; rises with each change within a boot. */
  readonly seq: number
  /** Null: deleted. The tombstone stays for a while, so that replicas learn of it. */
  readonly value: Uint8Array | null
}

/** All facts of an origin at one moment, compacted by key. This is what the origin signs, as a whole. */
export interface Contents {
  readonly origin: NodeId
  /** Count of the origin's starts. A higher boot supersedes a lower one, whatever its `seq`. */
  readonly boot: number
  /** Number of the newest publication of this boot; 0 before the first. */
  readonly seq: number
  /** Tombstones up to this number are gone: a node that has less than it needs the complete contents. */
  readonly floor: number
  /** Time of the newest publication by the origin's clock; shown, never compared. */
  readonly at: WallMs
  /** Each key once, ordered by `seq`. */
  readonly facts: readonly Fact[]
}

/**
 * Identifies the contents of an origin. Versions are totally ordered by boot, seq and tag, and the largest one wins on
 * every node, so the order in which they arrive does not matter.
 */
export interface Version {
  readonly boot: number
  readonly seq: number
  /** First bytes of the signature: tells contents apart that have the same boot and seq (a cloned disk). */
  readonly tag: number
}

export interface Signed {
  readonly contents: Contents
  readonly signature: Uint8Array
}

/**
 * Invariants, checked by test/simulation.ts after every input:
 * 1. Everything stored was signed by its origin, for this cluster and this topic.
 * 2. Only facts of members are stored; a member that is no replica stores its own and those it has subscribed to.
 * 3. The stored version of an origin never goes back as long as it is stored.
 * 4. `sums` match what is stored.
 */
export interface StoredContents extends Signed {
  readonly version: Version
  readonly bucket: number
  readonly bytes: number
}

/** Part of what is signed: a signature is worthless in another cluster or topic. */
export interface Scope {
  readonly cluster: ClusterId
  readonly topic: string
}

/** Pure functions from the packages that know bytes and keys: same arguments, same result. */
export interface SignatureTools {
  /** Ed25519 with this node's key over the canonical bytes of scope and contents. */
  readonly sign: (scope: Scope, contents: Contents) => Uint8Array
  /** Whether the signature is by the origin of the contents. */
  readonly verify: (scope: Scope, signed: Signed) => boolean
}

export interface PendingPull {
  readonly peer: NodeId
  /** The tick at which it times out. */
  readonly until: Ticks
  /** Whether the peer announced a newer version. */
  readonly announced: boolean
}

export interface Feed {
  readonly self: NodeId
  readonly topic: string
  readonly tools: SignatureTools
  prng: Prng
  now: Ticks
  /** Null until this node is a member. */
  cluster: ClusterId | null
  /** Size of the facts that one node may publish. */
  bytesMax: number
  /** The facts of this node. */
  own: Contents
  /** Origins whose facts are accepted. */
  members: ReadonlySet<NodeId>
  /** Members that store the facts of all. */
  replicas: ReadonlySet<NodeId>
  /** Members with an open connection. */
  readonly open: Set<NodeId>
  readonly stored: Map<NodeId, StoredContents>
  /** Size of all stored facts. */
  storedBytes: number
  /** For each bucket of origins the sum of the fingerprints of their versions, modulo 2^32. */
  readonly sums: number[]
  /** Origins whose version changed since the last rumour. */
  readonly changed: Set<NodeId>
  /** By origin. */
  readonly pendingPulls: Map<NodeId, PendingPull>
  /** Origins that this node wants without being a replica, with the tick at which the subscription ends. */
  readonly subscriptions: Map<NodeId, Ticks>
  /** Peers whose announcements are ignored until the tick, since they did not send what they announced. */
  readonly backoffs: Map<NodeId, Ticks>
  /** Replicas that have more than was pulled at once: they are compared with again when the pulls are done. */
  readonly incomplete: Set<NodeId>
  /** Bytes sent to each peer since the last round. */
  readonly bytesSent: Map<NodeId, number>
  nextRoundAt: Ticks
  /** Time between the next round and the one after it: short after a change, then longer. */
  roundTicks: Ticks
  /** The tick from which another process with this identity may be superseded again. */
  supersedeAfter: Ticks
}
