/** What a SWIM node asks its runtime to do. All of it may leave before anything is on disk. Pure. */
import type { NodeId } from '@hivemind/base'
import type { SwimMessage } from './input.ts'
import type { Condition } from './state.ts'

/** Why a condition changed, for reports to the leader and `member why`. */
export interface Evidence {
  /** Probes missed since the peer was last heard. */
  readonly missed: number
  /** Indirect probers that did not reach it either. */
  readonly denied: number
  /** How long it has been silent. */
  readonly silentTicks: number
  /** Whether a connection to it is open. */
  readonly connected: boolean
}

export type Effect =
  | { readonly type: 'send'; readonly to: NodeId; readonly message: SwimMessage }
  | { readonly type: 'condition'; readonly peer: NodeId; readonly condition: Condition; readonly evidence: Evidence }
  /** Another member suspected this node, which refuted it with a higher incarnation. */
  | { readonly type: 'refuted'; readonly by: NodeId; readonly incarnation: number }
