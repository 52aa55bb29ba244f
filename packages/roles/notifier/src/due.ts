/** Which notices are due: a problem has lasted, has become worse, or has ended. Pure. */
import type { ClusterProblem, Severity } from '@hivemind/role'
import type { Config } from './config.ts'
import type { Sent } from './view.ts'

export type Notice =
  | { readonly state: 'began', readonly problem: ClusterProblem }
  | { readonly state: 'ended', readonly problem: Sent }

export interface Situation {
  /** Null when they are unknown. */
  readonly problems: readonly ClusterProblem[] | null
  /** Names of the nodes that are unreachable. */
  readonly down: readonly string[]
  readonly degraded: boolean
}

type Identity = Pick<ClusterProblem, 'role' | 'type' | 'object'>
export const keyOf = ({ role, type, object }: Identity): string => `${role} ${type} ${object}`

const RANKS: Readonly<Record<Severity, number>> = { info: 0, warning: 1, critical: 2 }
/** While a role, a node or the cluster has one of these, problems of it may last without being listed. */
const SILENCING: ReadonlySet<string> = new Set([
  'no-holder',
  'role-failing',
  'role-not-ready',
  'problems-unknown',
  'more-problems'
])

/** The changes that have not been sent on a channel, however short they have lasted. */
export function unsent (
  { problems, down, degraded }: Situation,
  sent: ReadonlyMap<string, Sent>,
  { severity: least }: Pick<Config, 'severity'>
): readonly Notice[] {
  if (problems === null) return []
  const isNews = (problem: ClusterProblem): boolean => {
    if (problem.muted !== undefined) return false
    const before = sent.get(keyOf(problem))
    return RANKS[problem.severity] >= (before === undefined ? RANKS[least] : RANKS[before.severity] + 1)
  }
  // Without a quorum this node may be the one that is cut off, and another one the holder.
  const began = problems.filter(problem => isNews(problem) && (!degraded || problem.type === 'no-quorum'))
  const listed = new Set(problems.map(keyOf))
  const silent = new Set(problems.filter(({ type }) => SILENCING.has(type)).map(({ object }) => object))
  const isUnknown = ({ role, nodes }: Sent): boolean =>
    degraded ||
    silent.has('cluster') ||
    silent.has(`role/${role}`) ||
    nodes.some(node => silent.has(`node/${node}`)) ||
    (nodes.length > 0 && nodes.every(node => down.includes(node)))
  const ended = [...sent].filter(([key, one]) => !listed.has(key) && !isUnknown(one))
  return [
    ...began.map(problem => ({ state: 'began', problem } as const)),
    ...ended.map(([, problem]) => ({ state: 'ended', problem } as const))
  ]
}

/** Holds changes back until they have lasted. */
export class Delay {
  #firstMs = new Map<string, number>()

  /** @param changes - all that there are now. @returns those that have lasted without a break */
  lasting (changes: readonly Notice[], nowMs: number, afterMs: number): readonly Notice[] {
    const idOf = ({ state, problem }: Notice): string => `${state} ${keyOf(problem)}`
    this.#firstMs = new Map(changes.map(one => [idOf(one), this.#firstMs.get(idOf(one)) ?? nowMs]))
    return changes.filter(one => nowMs - (this.#firstMs.get(idOf(one)) ?? nowMs) >= afterMs)
  }
}
