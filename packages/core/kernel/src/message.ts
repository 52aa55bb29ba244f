/**
 * Messages between agents besides those of Raft, SWIM and the feeds: requests to the leader, joining, log replication.
 *
 * Pure. `packages/core/wire` encodes them. Every frame carries a `Stamp`.
 */
import type { ClusterId, Epoch, ErrorCode, ErrorDetails, Index, NodeId, Term, Ticks, WallMs } from '@hivemind/base'
import type { Claim, Draft, TokenProof } from '@hivemind/control'
import type { FeedMessage } from '@hivemind/feed'
import type { Message as RaftMessage } from '@hivemind/raft'
import type { Accusation, SwimMessage } from '@hivemind/swim'

/**
 * Fences a frame: Raft checks cluster and lineage (the recovery generation), other protocols cluster and epoch
 * (docs/internals/architecture.md).
 */
export interface Stamp {
  readonly cluster: ClusterId
  readonly lineage: number
  readonly epoch: Epoch
}

/** A request that an agent sends to the leader, for itself or for a client. */
export type Request =
  | { readonly type: 'propose'; readonly drafts: readonly Draft[] }
  /** `lastReadOf`: also tell how long ago this member can have sent its last read. */
  | { readonly type: 'read-index'; readonly lastReadOf?: NodeId }
  | { readonly type: 'transfer'; readonly to: NodeId | null }
  /** A join request, forwarded by the member that received it. */
  | { readonly type: 'admit'; readonly from: NodeId; readonly message: JoinRequestMessage }

/** Result of one draft of a `propose`. */
export type ProposeResult =
  | {
      readonly type: 'applied'
      readonly index: Index
      readonly term: Term
      readonly epoch: Epoch
      readonly txid: string
      /** The entry was made for an earlier command with the same session and sequence number. */
      readonly repeated?: true
    }
  | { readonly type: 'refused'; readonly error: ErrorDetails }

export type Answer =
  | { readonly type: 'proposed'; readonly results: readonly ProposeResult[] }
  /** `lastReadTicks`: the answer to `lastReadOf`. */
  | { readonly type: 'read-index'; readonly index: Index; readonly lastReadTicks?: number }
  | { readonly type: 'transferred'; readonly leader: NodeId }
  | { readonly type: 'admitted'; readonly reply: JoinReply }
  | { readonly type: 'refused'; readonly error: ErrorDetails }

export type AskMessage =
  /** `id` is the sender's number for it; `deadlineTicks` is how long the sender will wait. */
  | { readonly type: 'ask'; readonly id: number; readonly deadlineTicks: number; readonly request: Request }
  | { readonly type: 'answer'; readonly id: number; readonly answer: Answer }
  /** A node without a leader asks who leads, and whether the Raft configuration still includes it. */
  | { readonly type: 'where' }
  | {
      readonly type: 'here'
      readonly leader: NodeId | null
      readonly term: Term
      readonly appliedIndex: Index
      readonly voters: readonly NodeId[]
      readonly learners: readonly NodeId[]
    }

export interface HelloMessage {
  readonly type: 'hello'
  /** Empty when the sender belongs to no cluster yet. */
  readonly cluster: ClusterId
  readonly lineage: number
  readonly epoch: Epoch
  /** True in the first hello after the agent's start: an old epoch is refused then (HIVE_EPOCH_STALE). */
  readonly booting: boolean
  readonly version: string
}

/** `signature`: `secretHash` is the public key of the token, which signed the request. */
export interface SignedTokenProof extends TokenProof {
  readonly signature?: Uint8Array
}

export interface JoinRequestMessage {
  readonly type: 'join'
  /** The cluster that the token or the operator names; empty for any. */
  readonly cluster: ClusterId
  readonly claim: Claim
  readonly voter: boolean
  readonly token: SignedTokenProof | null
  /** Take over the name of an unreachable member. */
  readonly replaces?: true
  /** The voters that the token names: only they can vouch for the cluster. Early releases do not send them. */
  readonly trusts?: readonly NodeId[]
}

/** Preflight: what would happen to this join request. Nothing is written, and the token is not used up. */
export interface PreflightMessage extends Omit<JoinRequestMessage, 'type'> {
  readonly type: 'look'
  /** Dial the claimed addresses: the sender listens there. */
  readonly confirm?: boolean
}
export type JoinMessage = HelloMessage | JoinRequestMessage | PreflightMessage

/** What an approved node needs to start. The leader that approved it signs this. */
export interface Digest {
  readonly cluster: ClusterId
  readonly clusterName: string
  readonly lineage: number
  readonly epoch: Epoch
  /** Index of the approval: the node is a member once it has applied this entry. */
  readonly index: Index
  readonly member: NodeId
  readonly voters: readonly NodeId[]
  readonly peers: readonly PeerAddress[]
  /**
   * The signer's applied state. The joining node may use its own state only if that has the same hash at this index.
   */
  readonly state?: StatePoint
}
/** An index of the log, and the hash of the state after that entry. */
export interface StatePoint {
  readonly index: Index
  readonly hash: string
}
export interface PeerAddress {
  readonly id: NodeId
  readonly name: string
  readonly addresses: readonly string[]
}
/** The peers that a node knew, kept outside the log because a damaged log may name none of them. */
export interface KnownPeers {
  readonly cluster: ClusterId
  readonly peers: readonly KnownPeer[]
}
/** `votes`: it takes part in Raft, as voter or learner. Release 0.1.0 did not save that. */
export interface KnownPeer extends PeerAddress {
  readonly votes?: boolean
}
export interface SignedDigest {
  readonly digest: Digest
  readonly signer: NodeId
  readonly signature: Uint8Array
}

/** Whether a member reached the sender of a preflight at the addresses that it claims. */
export interface AddressConfirmation {
  readonly result: 'reached' | 'unreached' | 'unchecked'
  /** Empty if it was reached. */
  readonly reason: string
}

/** A member's answer to a preflight, from its applied state. */
export interface PreflightReply {
  readonly type: 'shown'
  readonly cluster: ClusterId
  readonly clusterName: string
  readonly epoch: Epoch
  readonly leader: NodeId | null
  /** Why the cluster cannot decide anything now; empty when it can. */
  readonly degraded: string
  readonly version: string
  /** The member's wall clock, in milliseconds since 1970, so that the sender can compare the clocks. */
  readonly at: WallMs
  /** The error that this join would get; null when it would be approved or wait for approval. */
  readonly error: ErrorDetails | null
  /** Absent if the request did not ask for it, or the member runs an early release. */
  readonly address?: AddressConfirmation
}

export type JoinReply =
  | {
      readonly type: 'welcome'
      readonly cluster: ClusterId
      readonly clusterName: string
      readonly epoch: Epoch
      readonly standing: 'member' | 'stranger'
      readonly leader: NodeId | null
      /** The latest addresses that the receiver has signed, so that a copy of its data directory finds out about it. */
      readonly known?: SignedAddresses
    }
  | PreflightReply
  | { readonly type: 'pending'; readonly request: string; readonly clusterName: string }
  | { readonly type: 'approved'; readonly request: string; readonly signed: SignedDigest }
  | {
      readonly type: 'refused'
      readonly request: string
      readonly error: ErrorDetails
      /** Members to ask instead. */
      readonly peers?: readonly PeerAddress[]
    }

/** A message of one of the four frame protocols. */
export type Framed =
  | { readonly protocol: 'raft'; readonly message: RaftMessage }
  | { readonly protocol: 'ask'; readonly message: AskMessage }
  | { readonly protocol: 'swim'; readonly message: SwimFrameMessage }
  | { readonly protocol: 'feed'; readonly topic: string; readonly message: FeedMessage }

/** To the leader: every member that the sender suspects now, and the sender's own incarnation. */
export interface FailureReport {
  readonly type: 'report'
  readonly incarnation: number
  readonly accusations: readonly Accusation[]
}

/** The addresses at which a member is reached since its latest start. */
export interface AdvertisedAddresses {
  readonly cluster: ClusterId
  readonly member: NodeId
  /** Number of the process start: higher than that of every earlier one. */
  readonly boot: number
  readonly addresses: readonly string[]
  readonly version: string
}
export interface SignedAddresses {
  readonly advertised: AdvertisedAddresses
  readonly signature: Uint8Array
}

/** The sender's own addresses, or the receiver's latest ones that the sender knows. */
export interface AddressesMessage {
  readonly type: 'whereabouts'
  readonly incarnation: number
  readonly signed: SignedAddresses
  /** What the sender knows the receiver to have had on disk (membership/restored-disk.ts). */
  readonly acknowledged?: Acknowledged
}

/** The last term and entry that a voter acknowledged, and the number of the process start in which it did. */
export interface Acknowledged {
  readonly boot: number
  readonly term: Term
  readonly index: Index
}

export type SwimFrameMessage = SwimMessage | FailureReport | AddressesMessage

/** First frame of a pull: asks for committed entries after `after`, whose chain hash is `chain`. */
export interface PullMessage {
  readonly stamp: Stamp
  readonly after: Index
  readonly chain: Uint8Array
  /** Send a snapshot when it is shorter than the missing entries. */
  readonly wantState: boolean
  /** The stream ends after this entry; 0 for a stream without end. */
  readonly through: Index
  /** Set if the receiver is only a relay (upstream/log-relay.ts). */
  readonly relayed?: RelayedPull
}

/** The request is passed on until it reaches one of `signers`. `hops` counts the relays so far. */
export interface RelayedPull {
  readonly nonce: Uint8Array
  readonly signers: readonly NodeId[]
  readonly hops: number
}

/** Frames of the answer to a pull, in order: at most one `start`, the snapshot, then entries and status messages. */
export type PullFrame =
  /** The log begins after `base`. If `state` is not null, a snapshot of that size follows. */
  | {
      readonly type: 'start'
      readonly baseIndex: Index
      readonly baseTerm: Term
      readonly baseChain: Uint8Array
      readonly state: PulledState | null
    }
  | { readonly type: 'state-chunk'; readonly bytes: Uint8Array }
  | { readonly type: 'entries'; readonly entries: readonly PulledEntry[]; readonly chain: Uint8Array }
  | {
      readonly type: 'beat'
      readonly commit: Index
      readonly leader: NodeId | null
      /** Ticks since the sender last had proof of a working leader, directly or through its own upstream. */
      readonly ageTicks: Ticks
      readonly epoch: Epoch
      readonly degraded: boolean
      /** The age of the entries through `commit` (replication/lag.ts). Releases before 0.1.8 do not send it. */
      readonly lagTicks?: Ticks
      /** The members that store no entries, as the leader says. Absent if there are none. */
      readonly stalled?: readonly NodeId[]
    }
  | { readonly type: 'refused'; readonly code: ErrorCode; readonly message: string }
  /** Any other frame, encoded, in the answer to a relayed request. `elapsedMs`: since the signer got the request. */
  | {
      readonly type: 'signed'
      readonly frame: Uint8Array
      readonly elapsedMs: number
      readonly signer: NodeId
      readonly signature: Uint8Array
    }
export interface PulledState {
  readonly index: Index
  readonly term: Term
  readonly bytes: number
  readonly sha256: Uint8Array
}
export interface PulledEntry {
  readonly index: Index
  readonly term: Term
  readonly kind: 'noop' | 'command' | 'configuration'
  readonly payload: Uint8Array
}

export type Here = AskMessage & { readonly type: 'here' }
