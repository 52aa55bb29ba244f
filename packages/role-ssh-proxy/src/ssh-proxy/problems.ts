/** Why users cannot log in at this node. Pure. */
import type { Problem } from '@hivemind/role'

export interface Situation {
  readonly node: string
  /** Whether it admits nobody until a quorum has confirmed the users. */
  readonly isWaiting: boolean
  /** Why it has not applied the latest users; empty if it has. */
  readonly failure: string
  /** Whether no proxy of the cluster has room for a new client. */
  readonly areAllFull: boolean
}

export function proxyProblems ({ node, isWaiting, failure, areAllFull }: Situation): readonly Problem[] {
  const problems: Problem[] = []
  if (isWaiting || failure !== '') {
    problems.push({
      type: 'users-not-applied', object: `node/${node}`, severity: 'critical',
      cause: `the proxy on ${node} does not have the present users: ${failure || 'it waits for a quorum to confirm them'}`,
      remedy: `See hivemind role logs ssh-proxy --on ${node}`
    })
  }
  if (areAllFull) {
    problems.push({
      type: 'no-room', object: 'role/ssh-proxy', severity: 'warning',
      cause: 'no proxy has room for new clients: each is full or drained',
      remedy: 'Add a node, or raise the setting "capacity" or "bandwidth" of the role.'
    })
  }
  return problems
}
