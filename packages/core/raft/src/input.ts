/** Every input of a Raft node. Pure. */
import type { Index, NodeId, Term } from '@hivemind/base'
import type { Configuration, Entry, SnapshotPoint } from './state.ts'

/**
 * Messages between nodes. `term` is the sender's term, except in a pre-vote request and when a pre-vote is granted:
 * there it is the term in which the candidate would campaign.
 */
export type Message =
  | {
      readonly type: 'vote-request'
      readonly term: Term
      readonly lastIndex: Index
      readonly lastTerm: Term
      readonly pre: boolean
      readonly transfer: boolean
      /** The candidate's commit index: a voter with a longer log may send its entries from here on. */
      readonly commit: Index
    }
  /** Entries that a candidate lacks to be elected; see election/candidate-catch-up.ts. */
  | {
      readonly type: 'log-tail'
      readonly term: Term
      readonly prevIndex: Index
      readonly prevTerm: Term
      readonly entries: readonly Entry[]
    }
  | { readonly type: 'vote-reply'; readonly term: Term; readonly granted: boolean; readonly pre: boolean }
  | {
      readonly type: 'append-request'
      readonly term: Term
      readonly prevIndex: Index
      readonly prevTerm: Term
      /**
       * Hash of the sender's whole log through the previous entry. Absent when it is not known, and in messages of
       * releases that send none: then nothing is compared.
       */
      readonly prevHash?: number
      readonly commit: Index
      readonly entries: readonly Entry[]
    }
  /**
   * On success `index` is the last index known to match, and `rejected` and `hintTerm` are 0. On failure `rejected` is
   * the `prevIndex` of the request, and `index` with its term `hintTerm` is the last entry that both logs may have.
   */
  | {
      readonly type: 'append-reply'
      readonly term: Term
      readonly success: boolean
      readonly index: Index
      readonly rejected: Index
      readonly hintTerm: Term
    }
  | {
      readonly type: 'heartbeat'
      readonly term: Term
      readonly commit: Index
      /** Number of a read round; 0 for none. */
      readonly context: number
      /** Number of the last transfer of this term that has ended. */
      readonly transfersOver: number
      /** The leader's tick when it asks for a lease, else 0. */
      readonly lease: number
      /** Ticks until the next heartbeat. Absent: `heartbeatTicks`. */
      readonly next?: number
      /** Set by older leaders, which need no reply to this heartbeat. They accept one. */
      readonly unanswered?: true
      /**
       * A node that has applied this entry has all that is committed. Unlike `commit` it commits nothing, since the
       * receiver may have another entry there. Leaders before 0.1.8 do not send it.
       */
      readonly leaderCommit?: Index
      /** The members that store no entries (replication/stalled-members.ts). Absent if there are none. */
      readonly stalled?: readonly NodeId[]
    }
  /** `lease` is that of the heartbeat when the follower grants it, else 0. */
  | { readonly type: 'heartbeat-reply'; readonly term: Term; readonly context: number; readonly lease: number }
  /** The leader no longer has the next entries in memory: fetch committed history and state through `index`. */
  | { readonly type: 'snapshot-offer'; readonly term: Term; readonly index: Index; readonly lastTerm: Term }
  /** `number` is that of the transfer. */
  | { readonly type: 'timeout-now'; readonly term: Term; readonly number: number }

export interface Proposal {
  readonly kind: 'command' | 'configuration'
  readonly payload: Uint8Array
  /** Present exactly when `kind` is `configuration`. */
  readonly configuration?: Configuration
}

export type Input =
  /**
   * `missed`: so many ticks before this one were not delivered, since the process was busy or stopped. `awake`: the
   * node has other work in this tick.
   */
  | { readonly type: 'tick'; readonly missed?: number; readonly awake?: boolean }
  /**
   * More time passed than was ticked, for instance while the process was paused. Ends leases; needed only with them.
   */
  | { readonly type: 'clock-jumped' }
  /** `ownHash`: hash of this node's log through the previous entry of an append; absent when it is not known. */
  | { readonly type: 'message'; readonly from: NodeId; readonly message: Message; readonly ownHash?: number }
  /** Answered at once by `accepted` or `refused` with the same id. Appends all proposals or none. */
  | { readonly type: 'propose'; readonly id: number; readonly proposals: readonly Proposal[] }
  /** Answered by `read-ready` once a quorum has confirmed the leader, or by `refused`. Thesis 6.4. */
  | { readonly type: 'read'; readonly id: number }
  /**
   * Transfer leadership to `to`, or to the voter with the longest log. Thesis 3.10. Errors are reported if `id` is set.
   */
  | { readonly type: 'transfer'; readonly to: NodeId | null; readonly id?: number }
  /** This node's disk has the log through `index`. Ignored unless the entry there still has that `term`. */
  | { readonly type: 'persisted'; readonly index: Index; readonly term: Term }
  /** A slow flush has ended, so the disk does not hang. Some writes need several before they are `persisted`. */
  | { readonly type: 'flushed' }
  /** The last connection to `peer` closed. That alone starts no election: the network may have caused it. */
  | { readonly type: 'peer-closed'; readonly peer: NodeId }
  | { readonly type: 'peer-opened'; readonly peer: NodeId }
  /** After a close: nothing listens at the address of `peer`, so its process has ended. */
  | { readonly type: 'peer-gone'; readonly peer: NodeId }
  /** A learner joined again with an empty disk. */
  | { readonly type: 'peer-emptied'; readonly peer: NodeId }
  /** The applied state at `index` is durable: entries at or below `index - trailing` may leave memory. */
  | { readonly type: 'compact'; readonly index: Index; readonly trailing: number }
  /** Committed history and state through `point` were fetched from `from` and are durable. */
  | { readonly type: 'snapshot-installed'; readonly from: NodeId; readonly point: SnapshotPoint }
