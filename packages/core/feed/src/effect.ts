/** What a feed asks its runtime to do. All of it may leave before anything is on disk. Pure. */
import type { ErrorDetails, NodeId } from '@hivemind/base'
import type { FeedMessage } from './input.ts'

export type Effect =
  | { readonly type: 'send'; readonly to: NodeId; readonly message: FeedMessage }
  /** Facts of an origin were added, changed or removed. */
  | { readonly type: 'changed'; readonly origin: NodeId }
  /** A publication was refused; what was published before stays. */
  | { readonly type: 'refused'; readonly error: ErrorDetails }
  /** A message, or a part of it, was ignored. */
  | { readonly type: 'unheard'; readonly from: NodeId; readonly reason: IgnoredReason }
  /** Another process has published under this identity: from an older disk, or as a copy that runs as well. */
  | { readonly type: 'outbid'; readonly boot: number }

/** Reasons are labels of a metric, so they keep their names. */
export type IgnoredReason =
  /** A digest from or to a member that is no replica. */
  | 'no-holder'
  /** Facts that were not asked for. */
  | 'unasked'
  /** The origin did not sign it, or no correct origin would sign such contents. */
  | 'forged'
  /** A peer pulled more than it gets in a round. */
  | 'over-budget'
