/** Why users cannot log in at this node. Pure. */
import type { Problem } from '@hivemind/role'
import { type HiddenProxy, problem } from './problem-types.ts'

export interface ProxyHealth {
  readonly node: string
  /** Whether it waits for a quorum to confirm the users. */
  readonly isWaiting: boolean
  /** Why it has not applied the latest users; empty if it has. */
  readonly failure: string
  /** Why it fails its own probe; empty if it passes. */
  readonly probe: string
  /** Why the secret with the host key is not used; empty if it is, or if there is none. */
  readonly hostKey: string
  /** Why targets with a pattern cannot be checked; empty if they can, or if there are none. */
  readonly guard: string
  /** Whether no proxy of the cluster has room for a new client. */
  readonly areAllFull: boolean
  /** The pool that should add a proxy then. */
  readonly pool?: string | undefined
  readonly isDraining?: boolean
  /** Set if only clients behind the same router reach it. */
  readonly hidden?: HiddenProxy | undefined
  /** Whether there are users, and the settings have no target for anybody. */
  readonly lacksTargets: boolean
  /** Targets whose range contains closed addresses. */
  readonly partlyClosed: readonly string[]
}

export function proxyProblems({
  node,
  isWaiting,
  failure,
  probe,
  hostKey,
  guard,
  areAllFull,
  pool,
  isDraining = false,
  hidden,
  lacksTargets,
  partlyClosed
}: ProxyHealth): readonly Problem[] {
  const problems: Problem[] = []
  if (isWaiting || failure !== '') problems.push(problem('users-not-applied', `node/${node}`, { node, why: failure }))
  if (probe !== '') problems.push(problem('not-answering', 'role/ssh-proxy', { node, why: probe }))
  if (hostKey !== '') problems.push(problem('host-key-unusable', `node/${node}`, { node, why: hostKey }))
  if (guard !== '') problems.push(problem('targets-unchecked', `node/${node}`, { node, why: guard }))
  if (hidden !== undefined && !isDraining)
    problems.push(problem('proxy-behind-nat', `node/${node}`, { node, ...hidden }))
  if (lacksTargets) problems.push(problem('no-targets', 'role/ssh-proxy', {}))
  if (partlyClosed.length > 0) problems.push(problem('targets-partly-closed', 'role/ssh-proxy', partlyClosed))
  if (areAllFull) {
    const dependsOn = pool === undefined ? undefined : [`pool/${pool}`, `budget/${pool}`, 'budget/*']
    problems.push(problem('no-room', 'role/ssh-proxy', { node, isDraining, pool }, { dependsOn }))
  }
  return problems
}
