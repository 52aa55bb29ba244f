/** Every input of a node. Pure. */
import type { ClusterId, ErrorDetails, Index, NodeId, Term, Ticks, WallMs } from '@hivemind/base'
import type { ControlSnapshot, TokenProof } from '@hivemind/control'
import type { Publication } from '@hivemind/feed'
import type { Entry } from '@hivemind/raft'
import type { Framed, JoinMessage, JoinReply, Request, Stamp } from './message.ts'

export type Input =
  /** `missed`: how many earlier ticks were skipped because this process was busy or stopped; 0 by default. */
  | { readonly type: 'tick'; readonly now: WallMs; readonly missed?: number }
  /** So many idle ticks passed, at most as many as `idleTicks` allowed (next-deadline.ts), without any other input. */
  | { readonly type: 'idle'; readonly ticks: number; readonly now: WallMs }
  /** More time passed than was ticked, so no leader lease is valid. Needed only where leases are on. */
  | { readonly type: 'clock-jumped' }
  | {
      readonly type: 'frame'
      readonly from: NodeId
      readonly stamp: Stamp
      readonly framed: Framed
      /** Of an append: the hash of this node's log, for comparison (replication/history-hash.ts). */
      readonly ownHash?: number
    }
  | { readonly type: 'opened'; readonly peer: NodeId }
  | { readonly type: 'closed'; readonly peer: NodeId }
  /** After `closed`: the peer's address refuses connections, so its process has ended. */
  | { readonly type: 'gone'; readonly peer: NodeId }
  /** An operator vouches for the member at an address, see membership/raft-peers.ts. */
  | { readonly type: 'vouched'; readonly peer: NodeId }
  /** The same for a node that this one does not know, because it may have joined later. */
  | { readonly type: 'vouched-stranger'; readonly address: string }
  /** The members that the agent knows to be behind NAT. Only a leader needs them. */
  | { readonly type: 'behind-nat'; readonly members: readonly NodeId[] }
  /** A local client's request. An `answer` effect with the same id always follows, within `deadlineTicks`. */
  | { readonly type: 'request'; readonly id: number; readonly deadlineTicks: number; readonly request: Request }
  /** No frame can carry the `ask` message with this id, so it has not left this node. */
  | { readonly type: 'ask-unsendable'; readonly id: number; readonly error: ErrorDetails }
  /**
   * A joining node or a returning member sent a message of the join protocol. `join-reply` with the same id follows.
   */
  | { readonly type: 'join-asked'; readonly id: number; readonly from: NodeId; readonly message: JoinMessage }
  /** The outcome of our own `join-request` effect. */
  | { readonly type: 'join-answered'; readonly id: number; readonly from: NodeId; readonly reply: JoinReply }
  | { readonly type: 'join-failed'; readonly id: number; readonly error: ErrorDetails }
  /** The log is durable through `index`, whose entry has `term`. */
  | { readonly type: 'persisted'; readonly index: Index; readonly term: Term }
  /** A slow flush of the log has ended. Some writes need several, such as the first one in a segment. */
  | { readonly type: 'flushed' }
  /** Entries of a pull: without a gap, with a valid hash chain, and signed if the `pull` effect said so. */
  | { readonly type: 'pulled'; readonly pull: number; readonly entries: readonly Entry[] }
  /** A status message from the upstream member. */
  | {
      readonly type: 'upstream-status'
      readonly pull: number
      readonly commit: Index
      readonly leader: NodeId | null
      readonly ageTicks: Ticks
      readonly degraded: boolean
      readonly lagTicks?: Ticks | undefined
      readonly stalled?: readonly NodeId[] | undefined
    }
  /** A pull brought a snapshot. It and the log through its index are durable. */
  | {
      readonly type: 'state-installed'
      readonly pull: number
      readonly snapshot: ControlSnapshot
      readonly index: Index
      readonly term: Term
    }
  /** A pull brought part of a snapshot, or of the log before it: nothing to use yet, but the upstream is alive. */
  | { readonly type: 'pull-heard'; readonly pull: number; readonly received: Received }
  | { readonly type: 'pull-ended'; readonly pull: number; readonly error: ErrorDetails | null }
  /** The snapshot of the `take-snapshot` effect is durable. */
  | { readonly type: 'snapshot-taken'; readonly index: Index }
  /** Publish this node's facts on a topic; by default its host facts. */
  | { readonly type: 'publish'; readonly topic?: string; readonly facts: readonly Publication[] }
  /** A local client reads a member's host facts: fetch them now, and keep them up to date for a while. */
  | { readonly type: 'fetch-facts'; readonly member: NodeId }
  /**
   * Peers reach this node at other addresses from now on. `boot` is larger than all earlier ones, as after a restart.
   */
  | { readonly type: 'addresses-changed'; readonly boot: number; readonly addresses: readonly string[] }
  /** Switch the Raft trace on or off. It begins with the present state. */
  | { readonly type: 'tracing'; readonly on: boolean }
  /** Prepare to stop: hand over leadership. `handed-over` follows, also when no other voter can take it. */
  | { readonly type: 'stopping' }

/** How a node joins a cluster. */
export interface JoinPlan {
  readonly addresses: readonly string[]
  readonly name: string
  readonly listen: readonly string[]
  readonly version: string
  readonly voter: boolean
  /** Take over the name of an unreachable member. */
  readonly replaces?: true
  /** Members whose log or state was found to be wrong: do not copy from them. */
  readonly avoid?: readonly NodeId[]
  /** The cluster to join without a token, where an operator named it. */
  readonly cluster?: ClusterId
  readonly token: (TokenProof & { readonly cluster: string; readonly voters: readonly NodeId[] }) | null
}

/** The progress of a transfer with a snapshot. The snapshot comes first, and is applied after the log before it. */
export interface Received {
  readonly statePercent: number
  /** The last entry that has arrived. */
  readonly index: Index
}
