/** What a feed reacts to, and the messages between nodes (proto/feed.proto). Pure. */
import type { ClusterId, NodeId, WallMs } from '@hivemind/base'
import type { Contents, Version } from './state.ts'

export interface OriginVersion extends Version {
  readonly origin: NodeId
}

/** Contents of one origin without the facts up to number `after`; 0 when they are complete. */
export interface ContentsDelta extends Contents {
  readonly after: number
  readonly signature: Uint8Array
}

export type FeedMessage =
  /** Between replicas: for each bucket of origins the sum over the versions that the sender stores. */
  | { readonly type: 'digest'; readonly sums: readonly number[] }
  /** Versions that the sender stores. In `buckets` it stores no other origins. */
  | { readonly type: 'heads'; readonly versions: readonly OriginVersion[]; readonly buckets: readonly number[] }
  /** Ask for facts; each version is what the sender has, all zero for nothing. */
  | { readonly type: 'pull'; readonly wants: readonly OriginVersion[] }
  /** The answer to a pull. */
  | { readonly type: 'give'; readonly feeds: readonly ContentsDelta[] }

/** A fact to publish; null deletes it. */
export interface Publication {
  readonly key: string
  readonly value: Uint8Array | null
}

export type Input =
  | { readonly type: 'tick' }
  | { readonly type: 'message'; readonly from: NodeId; readonly message: FeedMessage }
  | { readonly type: 'opened'; readonly peer: NodeId }
  | { readonly type: 'closed'; readonly peer: NodeId }
  /** The members of the cluster changed, or the replicas among them. */
  | {
      readonly type: 'members'
      readonly cluster: ClusterId
      readonly members: ReadonlySet<NodeId>
      readonly replicas: ReadonlySet<NodeId>
      /** Size of the facts that one node may publish; absent for the default. */
      readonly bytesMax?: number
    }
  /** Publish facts of this node: all of them, or none when one is refused. */
  | { readonly type: 'publish'; readonly facts: readonly Publication[]; readonly at: WallMs }
  /** This node has raised the number of its start while it runs. */
  | { readonly type: 'renumbered'; readonly boot: number }
  /** Subscribe to the facts of an origin for a while. On a replica it has no effect. */
  | { readonly type: 'look'; readonly origin: NodeId }
