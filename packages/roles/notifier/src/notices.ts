/**
 * Decides which notices are due, because a problem has lasted, has become worse or has ended, and makes one message of
 * them. Pure.
 */

import { createHash } from 'node:crypto'
import type { Cluster, ClusterProblem, Severity } from '@hivemind/role'
import type { Config } from './config.ts'
import type { Sent } from './view.ts'

export type Notice =
  | { readonly state: 'began', readonly problem: ClusterProblem }
  | { readonly state: 'ended', readonly problem: Sent }

export interface ClusterHealth {
  /** Null while the list of problems is incomplete. */
  readonly problems: readonly ClusterProblem[] | null
  /** Names of the nodes that are unreachable. */
  readonly down: readonly string[]
  readonly degraded: boolean
}

type Identity = Pick<ClusterProblem, 'role' | 'type' | 'object'>
export const keyOf = ({ role, type, object }: Identity): string => `${role} ${type} ${object}`

/** A higher number is more urgent. */
const URGENCY: Readonly<Record<Severity, number>> = { info: 0, warning: 1, critical: 2 }
/** A role, node or cluster with one of these problems cannot report fully, so its other problems may only seem over. */
const SILENCING: ReadonlySet<string> = new Set([
  'no-holder',
  'role-failing',
  'role-not-ready',
  'problems-unknown',
  'more-problems',
  'unconfirmed'
])

/** The changes that have not been sent on a channel yet, however briefly they have lasted. */
export function unsent (
  { problems, down, degraded }: ClusterHealth,
  sent: ReadonlyMap<string, Sent>,
  { severity: least }: Pick<Config, 'severity'>
): readonly Notice[] {
  if (problems === null) return []
  const isNewOrWorse = (problem: ClusterProblem): boolean => {
    if (problem.muted !== undefined) return false
    const before = sent.get(keyOf(problem))
    return URGENCY[problem.severity] >= (before === undefined ? URGENCY[least] : URGENCY[before.severity] + 1)
  }
  // Without a quorum, only that is sent. This node may be the one that is cut off, while another holds the role.
  const began = problems.filter(problem => isNewOrWorse(problem) && (!degraded || problem.type === 'no-quorum'))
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

/** Holds changes back until they have lasted, so that a flapping problem sends no notices. */
export class Delay {
  #firstMs = new Map<string, number>()

  /**
   * Note the changes that are unsent at this moment.
   *
   * @returns those that have lasted for `afterMs` without a break
   */
  lasting (changes: readonly Notice[], nowMs: number, afterMs: number): readonly Notice[] {
    const idOf = ({ state, problem }: Notice): string => `${state} ${keyOf(problem)}`
    this.#firstMs = new Map(changes.map(one => [idOf(one), this.#firstMs.get(idOf(one)) ?? nowMs]))
    return changes.filter(one => nowMs - (this.#firstMs.get(idOf(one)) ?? nowMs) >= afterMs)
  }
}

export interface Message {
  /** The same whenever these notices are sent, so that the receiver can drop a second copy. */
  readonly id: string
  readonly cluster: string
  readonly subject: string
  readonly text: string
  readonly notices: readonly object[]
}

/** Chat services refuse long texts. */
const TEXTS_MAX = 20

export const digestOf = (text: string): string => createHash('sha256').update(text).digest('hex').slice(0, 24)

export function messageOf (cluster: Cluster, notices: readonly Notice[]): Message {
  const rows = notices.map(({ state, problem }) => {
    const { role, type, object, severity, cause, nodes, since } = problem
    return {
      id: digestOf(`${cluster.id} ${keyOf(problem)} ${since} ${severity} ${state}`),
      state,
      role,
      type,
      object,
      severity,
      cause,
      remedy: 'remedy' in problem ? problem.remedy : '',
      nodes,
      since: new Date(since).toISOString()
    }
  })
  const texts = rows.slice(0, TEXTS_MAX).map(({ state, severity, object, cause, remedy, nodes }) => {
    const place = nodes.length === 0 ? '' : ` (on ${nodes.join(', ')})`
    return state === 'ended' ? `resolved: ${object}: ${cause}` : `${severity}: ${object}: ${cause}${place}\n  ${remedy}`
  })
  const [headline = ''] = (texts[0] ?? '').split('\n')
  const subject = `${cluster.name}: ${rows.length > 1 ? `${rows.length} notices, first ` : ''}${headline}`
  const more = rows.length > TEXTS_MAX ? [`and ${rows.length - TEXTS_MAX} more: hivemind problems`] : []
  return {
    id: digestOf(rows.map(({ id }) => id).join()), cluster: cluster.name, subject, notices: rows,
    text: [`Cluster ${cluster.name}`, ...texts, ...more].join('\n')
  }
}
