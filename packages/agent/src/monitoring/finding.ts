/** A finding: something that is wrong at this moment. One that lasts is a problem (`debounce.ts`). Pure. */
import type { ClusterProblem } from '@hivemind/role/protocol'

export interface Finding extends Omit<ClusterProblem, 'since' | 'nodes' | 'nodeCount' | 'acknowledged'> {
  readonly since?: number | undefined
  /** How long it must last, if not the usual time. */
  readonly afterMs?: number
}

/** A problem as one node reports it. */
export type NodeProblem = Omit<ClusterProblem, 'nodes' | 'nodeCount' | 'acknowledged'>

export const keyOf = ({ role, type, object }: Pick<Finding, 'role' | 'type' | 'object'>): string =>
  `${role} ${type} ${object}`

const RANKS = { critical: 0, warning: 1, info: 2 } as const

/** Worst first, and then oldest first. */
export const byUrgency = (one: NodeProblem, other: NodeProblem): number =>
  RANKS[one.severity] - RANKS[other.severity] || one.since - other.since || (keyOf(one) < keyOf(other) ? -1 : 1)
