/** A finding: something that is wrong at this moment. One that lasts is a problem (`debounce.ts`). Pure. */
import { problemKey as keyOf } from '@hivemind/api/health'
import type { ClusterProblem } from '@hivemind/role/protocol'

export interface Finding extends Omit<NodeProblem, 'since'> {
  readonly since?: number | undefined
  /** How long it must last, if not the usual time. */
  readonly afterMs?: number
}

/** A problem as one node reports it. */
export type NodeProblem = Omit<ClusterProblem, 'nodes' | 'nodeCount' | 'causedBy' | 'muted'>

export { keyOf }

export const RANKS = { critical: 0, warning: 1, info: 2 } as const

/** Worst first, and then oldest first. */
export const byUrgency = (one: NodeProblem, other: NodeProblem): number =>
  RANKS[one.severity] - RANKS[other.severity] || one.since - other.since || (keyOf(one) < keyOf(other) ? -1 : 1)
