/**
 * Every output of a Raft node.
 *
 * Pure. There are two lanes (docs/internals/architecture.md). Effects in the `log` lane are performed in order, each
 * after every earlier `persist` is durable. Effects in the `early` lane may be performed at once.
 */
import type { ErrorCode, Index, NodeId, Term } from '@hivemind/base'
import type { Message } from './input.ts'
import type { Configuration, Entry, HardState, RaftRole } from './state.ts'

export type Effect =
  /**
   * One atomic write: drop entries at and after `truncateFrom`, append `entries`, set term and vote. `hard` is null
   * when unchanged.
   */
  | {
      readonly type: 'persist'
      readonly lane: 'log'
      readonly hard: HardState | null
      readonly truncateFrom: Index | null
      readonly entries: readonly Entry[]
    }
  | { readonly type: 'send'; readonly lane: 'log' | 'early'; readonly to: NodeId; readonly message: Message }
  /** The commit index rose to `index`. Read the entries with `entriesBetween`. */
  | { readonly type: 'commit'; readonly lane: 'log'; readonly index: Index }
  | {
      readonly type: 'accepted'
      readonly lane: 'early'
      readonly id: number
      readonly firstIndex: Index
      readonly lastIndex: Index
      readonly term: Term
    }
  | {
      readonly type: 'refused'
      readonly lane: 'early'
      readonly id: number
      readonly code: ErrorCode
      readonly message: string
    }
  /** The joint configuration is committed: propose this one to leave it. Repeated until it is in the log. */
  | { readonly type: 'leave-joint'; readonly lane: 'early'; readonly configuration: Configuration }
  /** A linearizable read may be served once entries through `index` are applied. */
  | { readonly type: 'read-ready'; readonly lane: 'early'; readonly id: number; readonly index: Index }
  /** The role, the term or the known leader changed. */
  | {
      readonly type: 'role-changed'
      readonly lane: 'early'
      readonly role: RaftRole
      readonly term: Term
      readonly leader: NodeId | null
    }
  /** Fetch history and state through `index` from the leader `from`, then give the input `snapshot-installed`. */
  | {
      readonly type: 'fetch-snapshot'
      readonly lane: 'early'
      readonly from: NodeId
      readonly index: Index
      readonly term: Term
    }
  /**
   * The leader `from` has another history than this node, at or before `index`. One of them lost what it had on disk,
   * so this node must not vote or acknowledge anything any more.
   */
  | { readonly type: 'diverged'; readonly lane: 'early'; readonly from: NodeId; readonly index: Index }
  /** The damaged log is complete again, so this node votes and campaigns like any other. */
  | { readonly type: 'repaired'; readonly lane: 'early'; readonly index: Index }
