/**
 * The state of a SWIM node: its probe set, and what it knows about each peer in it. Mutated by `step.ts`; data only.
 *
 * Pure. Sources: SWIM (Das, Gupta, Motivala 2002); Lifeguard (Dadgar, Phillips, Currey 2018).
 */
import type { NodeId, Prng, Ticks } from '@hivemind/base'
import type { ReportedStatus, Status } from './reported-status.ts'

/** What this node concludes from its own probes. Only the log decides for the cluster. */
export type Condition = 'alive' | 'suspect' | 'unreachable'

/** Gossip about one member (SWIM 4.1). Never `alive`: that is what a higher incarnation of its own says. */
export interface Update {
  readonly subject: NodeId
  readonly status: Exclude<Status, 'alive'>
  /** The subject's incarnation that the status is about. */
  readonly incarnation: number
  /** The member that found it out itself; the subject when it stops or leaves. */
  readonly witness: NodeId
}

/**
 * Invariants, checked by test/step.property.test.ts:
 * 1. `condition` goes from alive to suspect, from suspect to unreachable, and from either of these back to alive; and
 *    from any to unreachable when the peer announces its stop.
 * 2. An unreachable peer has missed at least one probe since it was last heard, where a refused connection counts as a
 *    missed probe, or has announced its stop.
 * 3. `Swim.waiting` holds exactly the peers that are suspect or wait for an ack.
 * 4. `reported` only rises (reported-status.ts), and its incarnation came from the peer itself.
 */
export interface Peer {
  readonly id: NodeId
  condition: Condition
  /** What it and others report about it. */
  reported: ReportedStatus
  /**
   * Others that suspect its current incarnation. Each shortens our own suspicion timeout; none replaces our own probes.
   */
  readonly accusers: Set<NodeId>
  /** Sequence number of the probe that waits for its ack, 0 for none. */
  awaiting: number
  /** Tick at which the last probe was sent. */
  probedAt: Ticks
  /** Whether any bytes arrived since then: they are as good as the ack. */
  heardSince: boolean
  /** Tick at which the waiting probe counts as missed. */
  missAt: Ticks
  /** Probes missed since the peer was last heard. */
  missed: number
  /**
   * The last request for indirect probes: its number, who has not answered yet, and how many did not hear it either.
   */
  requestSequence: number
  readonly unanswered: Set<NodeId>
  denied: number
  /** Its connection closed and its address refuses connections, so no ack can come. */
  refused: boolean
  /** Whether it has had a connection to us, and was not heard without one since. See probes/distant-peers.ts. */
  isDirect: boolean
  /** Tick at which the peer was last heard, for evidence. */
  heardAt: Ticks
  /** Tick at which `condition` last changed. */
  since: Ticks
  /** No verdict before this tick, because our event loop was late. */
  noVerdictBefore: Ticks
  /** Until this tick the peer may still load the state, and be silent for longer than others. */
  joinsUntil: Ticks
}

/** An indirect probe that another member waits for. */
export interface IndirectProbe {
  readonly from: NodeId
  readonly sequence: number
  readonly target: NodeId
  readonly until: Ticks
}

/** An update, and how often it was sent. */
export interface GossipItem {
  readonly update: Update
  sent: number
}

export interface Swim {
  readonly self: NodeId
  now: Ticks
  prng: Prng
  incarnation: number
  /** Local health, 0 for good. Lifeguard IV-A. */
  health: number
  nextProbeAt: Ticks
  /** Sequence number of the last probe or request. */
  sequence: number
  /** Members with an open connection, in the probe set or not. */
  readonly open: Set<NodeId>
  /** The shuffled order of probes, and the position in it. SWIM 4.3. */
  order: NodeId[]
  orderIndex: number
  readonly peers: Map<NodeId, Peer>
  /** Members that may be asked for indirect probes. */
  indirectProbers: readonly NodeId[]
  /** Every member has a connection to these, even from behind NAT. */
  voters: readonly NodeId[]
  /** When members announced their stop, in the probe set or not, until they connect again. */
  readonly stops: Map<NodeId, Ticks>
  /** How many other observers each peer has. */
  confirmers: number
  /** Peers with a running timeout: the only ones that a tick looks at. */
  readonly waiting: Set<NodeId>
  indirectProbes: IndirectProbe[]
  /** Updates to send, the latest of each subject. */
  readonly gossip: Map<NodeId, GossipItem>
}

/** @returns null for a member that is not in the probe set */
export const conditionOf = (swim: Swim, id: NodeId): Condition | null => swim.peers.get(id)?.condition ?? null
