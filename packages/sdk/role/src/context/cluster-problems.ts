/** `context.problems`: the problems of the whole cluster, as `hivemind problems` lists them. */
import type { Problem, Severity } from '../definition/problems.ts'

export interface ClusterProblem extends Problem {
  /** The role that reports it; empty for a problem that an agent has found. */
  readonly role: string
  readonly since: number
  /** Names of the nodes that report it, at most 16; none for a problem that follows from the log. */
  readonly nodes: readonly string[]
  readonly nodeCount: number
  /** The listed problem from which this one follows. */
  readonly causedBy?: { readonly role: string, readonly type: string, readonly object: string }
  /** A muted problem sends no notices. Its severity is `info`, unless it is critical and follows from a drain. */
  readonly muted?: {
    /** The severity that it would have. */
    readonly severity: Severity
    /** In RFC 3339. */
    readonly until: string
    readonly reason: string
    /** Whether somebody has muted this problem, has muted its cause, or has drained the node that it misses. */
    readonly by: 'order' | 'cause' | 'drain'
  }
}

export interface ClusterProblems {
  /** Worst first, and then oldest first. */
  readonly problems: readonly ClusterProblem[]
  /** False when no voter answered. Then the problems that other nodes report are missing. */
  readonly complete: boolean
}

/** Name of the request to the agent. */
export const PROBLEMS_REQUEST = 'problems'
