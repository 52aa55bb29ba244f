/** What a SWIM node reacts to, and its messages (proto/swim.proto). Pure. */
import type { NodeId } from '@hivemind/base'
import type { Update } from './state.ts'

/** Part of every message: the sender's own incarnation, and gossip about others. */
interface Piggyback {
  readonly incarnation: number
  readonly updates: readonly Update[]
}

export type SwimMessage = Piggyback &
  (
    | { readonly type: 'ping'; readonly sequence: number }
    | { readonly type: 'ack'; readonly sequence: number }
    /**
     * Ask for an indirect probe. It is always answered, so that silence is no sign about the target. SWIM 3.1,
     * Lifeguard IV-A.
     */
    | { readonly type: 'ping-request'; readonly sequence: number; readonly target: NodeId }
    | { readonly type: 'ping-answer'; readonly sequence: number; readonly target: NodeId; readonly heard: boolean }
  )

export type Input =
  | { readonly type: 'tick' }
  | { readonly type: 'message'; readonly from: NodeId; readonly message: SwimMessage }
  /** Any bytes arrived from the peer: as good as an ack. */
  | { readonly type: 'heard'; readonly peer: NodeId }
  /** The connection closed: a reason to suspect the peer and to probe it, never a verdict. */
  | { readonly type: 'closed'; readonly peer: NodeId }
  | { readonly type: 'opened'; readonly peer: NodeId }
  /** After `closed`: the peer's address refuses connections. As good as a missed probe. */
  | { readonly type: 'gone'; readonly peer: NodeId }
  /**
   * The complete probe set, members to ask for indirect probes, how many others observe each peer, and which peers were
   * admitted just now.
   */
  | {
      readonly type: 'watch'
      readonly peers: readonly NodeId[]
      readonly indirectProbers: readonly NodeId[]
      readonly voters?: readonly NodeId[]
      readonly confirmers: number
      readonly arriving: readonly NodeId[]
    }
  /** A new member has loaded the cluster's state: from now on its silence counts. */
  | { readonly type: 'ready'; readonly peer: NodeId }
  /** The event loop was late by so many ticks: acks may be waiting to be read. */
  | { readonly type: 'stalled'; readonly ticks: number }
  /** Other observers suspect peers of ours. */
  | { readonly type: 'suspected'; readonly updates: readonly Update[] }
  /** The log has this node as failed at this incarnation: use a higher one. */
  | { readonly type: 'failed'; readonly incarnation: number }
  /** This node leaves for good, or stops and will be back: tell the others. */
  | { readonly type: 'leave' | 'stop' }
