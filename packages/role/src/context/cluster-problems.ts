/** `context.problems`: the problems of the whole cluster, as `hivemind problems` lists them. */
import type { Problem } from '../definition/problems.ts'

export interface ClusterProblem extends Problem {
  /** The role that reports it; empty for a problem that an agent has found. */
  readonly role: string
  readonly since: number
  /** Names of the nodes that report it, at most 16; none for a problem that follows from the log. */
  readonly nodes: readonly string[]
  readonly nodeCount: number
  /** While an admin has acknowledged it, its severity is `info`, and this has the real one. `until` is in RFC 3339. */
  readonly acknowledged?: { readonly severity: 'critical' | 'warning', readonly until: string, readonly reason: string }
}

export interface ClusterProblems {
  /** Worst first, and then oldest first. */
  readonly problems: readonly ClusterProblem[]
  /** False when no voter answered. Then the problems that other nodes report are missing. */
  readonly complete: boolean
}

/** Name of the request to the agent. */
export const PROBLEMS_REQUEST = 'problems'
