/**
 * Every effect of a node, for the runtime to perform.
 *
 * Pure. Effects in the `log` lane are performed in order, each after every earlier `persist` is durable; `mayOvertake`
 * has the only exception. Effects in the `early` lane may be performed at once.
 */
import type { ErrorDetails, Index, NodeId, Term } from '@hivemind/base'
import type { ControlSnapshot, Envelope, Outcome } from '@hivemind/control'
import type { Entry, HardState, Effect as RaftEffect, TraceRow } from '@hivemind/raft'
import type { Answer, Framed, JoinMessage, JoinReply, KnownPeer } from './message.ts'

export interface AppliedRow {
  readonly entry: Entry
  readonly envelope: Envelope | null
  readonly outcome: Outcome
}

/** A peer that this node may connect to. */
export interface Peer extends KnownPeer {
  /** Whether this node keeps a connection to it. */
  readonly keep: boolean
  /** Whether the peer keeps a connection to this node, as far as the log shows. */
  readonly kept?: boolean
  /** Whether this node must notice at once when the peer ends, because it observes the peer or votes with it. */
  readonly watched?: boolean
}

export type Effect =
  /** One atomic, durable write. If it has entries, `persisted` follows with the index and term of the last one. */
  | {
      readonly type: 'persist'
      readonly lane: 'log'
      readonly hard: HardState | null
      readonly truncateFrom: Index | null
      readonly entries: readonly Entry[]
      readonly commit: Index
      /** Nothing waits for this write, so it may be delayed and share its sync with later ones. */
      readonly delayable?: boolean
    }
  | { readonly type: 'send'; readonly lane: 'log' | 'early'; readonly to: NodeId; readonly framed: Framed }
  | { readonly type: 'answer'; readonly lane: 'early'; readonly id: number; readonly answer: Answer }
  /**
   * Entries were applied: pass them to subscribers and the event index. A node that pulls its entries does so before
   * its own write: they are committed, so a quorum of other disks has them.
   */
  | { readonly type: 'applied'; readonly lane: 'log' | 'early'; readonly rows: readonly AppliedRow[] }
  /** Save a snapshot of the state at `index`. `snapshot-taken` follows when it is durable. */
  | {
      readonly type: 'take-snapshot'
      readonly lane: 'log'
      readonly index: Index
      readonly term: Term
      readonly snapshot: ControlSnapshot
    }
  /** The complete set of admitted peers. Connections to all others are closed at once. */
  | { readonly type: 'peers'; readonly lane: 'early'; readonly peers: readonly Peer[] }
  | {
      readonly type: 'join-request'
      readonly lane: 'early'
      readonly id: number
      readonly address: string
      readonly message: JoinMessage
    }
  | { readonly type: 'join-reply'; readonly lane: 'early'; readonly id: number; readonly reply: JoinReply }
  /**
   * Pull committed entries after `after` from a peer until `stop-pull`. With `wantState` it may send a snapshot instead
   * of a long log. At most one pull runs.
   */
  | {
      readonly type: 'pull'
      readonly lane: 'log'
      readonly pull: number
      readonly from: NodeId
      readonly after: Index
      readonly wantState: boolean
      readonly through: Index
      /** Few entries are expected: the shared connection is good enough. */
      readonly little: boolean
      /** `from` is only a relay, and one of these nodes must sign all that it sends; null if it is believed itself. */
      readonly signers: readonly NodeId[] | null
    }
  /** End a pull. In the early lane it may overtake the `pull` effect that it refers to; ids of pulls always rise. */
  | { readonly type: 'stop-pull'; readonly lane: 'early'; readonly pull: number }
  /** The damaged log is complete again. */
  | { readonly type: 'repaired'; readonly lane: 'log'; readonly index: Index }
  /** This agent must stop, with exit code 79 and this error. */
  | {
      readonly type: 'fence'
      readonly lane: 'early'
      readonly error: ErrorDetails
      /** Boot number of the process that continues with this identity. The next start here must use a higher one. */
      readonly laterBoot?: number
      /**
       * This voter must not vote again: start it in quarantine, now or, if another process uses its identity, when
       * somebody starts it.
       */
      readonly quarantine?: 'now' | 'later'
      /** Archive the state, which must not be used any more, and join again through these addresses. */
      readonly rejoin?: readonly string[]
      /** Do not copy from these members after that: their data was found to be wrong. */
      readonly avoid?: readonly NodeId[]
    }
  | { readonly type: 'handed-over'; readonly lane: 'early' }
  /** What Raft did in this step; only with `tracing`. */
  | { readonly type: 'trace'; readonly lane: 'early'; readonly rows: readonly TraceRow[] }
  /** A message for the agent's own log. */
  | {
      readonly type: 'note'
      readonly lane: 'early'
      readonly level: 'debug' | 'info' | 'warn' | 'error'
      readonly message: string
      readonly fields: Readonly<Record<string, unknown>>
    }

/**
 * Whether an effect in the log lane need not wait for an earlier one. Applied entries wait for their own write, but not
 * for those of later entries. On a busy disk that would hold them back from readers and members for two more flushes.
 */
export function mayOvertake(effect: Effect, earlier: Effect): boolean {
  if (effect.type !== 'applied') return false
  if (earlier.type !== 'persist') return earlier.type === 'send'
  const { hard, truncateFrom, entries } = earlier
  return hard === null && truncateFrom === null && (entries[0]?.index ?? 0) > (effect.rows.at(-1)?.entry.index ?? 0)
}

/** What Raft decided and the node has yet to carry out (replication/raft-decisions.ts). It never leaves the package. */
export interface RaftDecision {
  readonly type: 'raft-decision'
  readonly decision: Exclude<RaftEffect, { readonly type: 'persist' | 'send' | 'accepted' }>
}

/** What the files of this package hand back to step.ts, in order. */
export type Effects = Array<Effect | RaftDecision>

/** A message for the agent's log. */
export const note = (
  level: 'debug' | 'info' | 'warn' | 'error',
  message: string,
  fields: Readonly<Record<string, unknown>> = {}
): Effect => ({ type: 'note', lane: 'early', level, message, fields })
