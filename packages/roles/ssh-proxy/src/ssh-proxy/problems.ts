/** Why users cannot log in at this node. Pure. */
import { HOST_KEY_SECRET } from '@hivemind/contracts'
import type { Problem } from '@hivemind/role'

export interface ProxyHealth {
  readonly node: string
  /** Whether it admits nobody until a quorum has confirmed the users. */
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
  readonly isDraining?: boolean
  /** Whether there are users, and the settings have no target for anybody. */
  readonly lacksTargets: boolean
  /** Targets whose range contains closed addresses. */
  readonly partlyClosed: readonly string[]
}

export function proxyProblems ({
  node,
  isWaiting,
  failure,
  probe,
  hostKey,
  guard,
  areAllFull,
  isDraining = false,
  lacksTargets,
  partlyClosed
}: ProxyHealth): readonly Problem[] {
  const problems: Problem[] = []
  if (isWaiting || failure !== '') {
    problems.push({
      type: 'users-not-applied', object: `node/${node}`, severity: 'critical',
      cause: `the proxy on ${node} does not have the present users: ${failure || 'it waits for a quorum to confirm them'}`,
      remedy: `See hivemind role logs ssh-proxy --on ${node}`
    })
  }
  if (probe !== '') {
    problems.push({
      type: 'not-answering', object: 'role/ssh-proxy', severity: 'critical',
      cause: `the proxy on ${node} cannot take logins: ${probe}`,
      remedy: 'End a listener that hangs with kill -KILL, which keeps its sessions. If sshd cannot start, repair its ' +
        `package, and have its files written again: hivemind role restart ssh-proxy --on ${node}`
    })
  }
  if (hostKey !== '') {
    problems.push({
      type: 'host-key-unusable', object: `node/${node}`, severity: 'warning',
      cause: `the proxy on ${node} keeps its host key, and does not use the secret ${HOST_KEY_SECRET}: ${hostKey}`,
      remedy: `Set a private key without a passphrase: hivemind secret set ${HOST_KEY_SECRET} --file FILE --roles ssh-proxy`
    })
  }
  if (guard !== '') {
    problems.push({
      type: 'targets-unchecked', object: `node/${node}`, severity: 'critical', adminOnly: true,
      cause: `the proxy on ${node} keeps targets closed that have * as their host or a range, and all targets if ` +
        `deny or forwardLogDays is set: ${guard}`,
      remedy: 'Name single hosts and ports. Or use Linux 5.6 or later on x64 or arm64, and in a container add CAP_SYS_PTRACE.'
    })
  }
  if (lacksTargets) {
    problems.push({
      type: 'no-targets', object: 'role/ssh-proxy', severity: 'critical', followsSettings: true,
      cause: 'the proxies have users and no targets, so nobody can connect to anything',
      remedy: 'Name some (hivemind role update ssh-proxy --set targets=HOST:PORT), or if role enable has reset them: ' +
        'hivemind role update ssh-proxy --rollback'
    })
  }
  if (partlyClosed.length > 0) {
    problems.push({
      type: 'targets-partly-closed', object: 'role/ssh-proxy', severity: 'info',
      cause: 'users reach no loopback, link-local or metadata address, and no admin-only application, through ' +
        partlyClosed.slice(0, 5).join(', '),
      remedy: 'If they need such an address, name it in a target of its own, such as 127.0.0.1:5432.'
    })
  }
  if (areAllFull) {
    problems.push({
      type: 'no-room', object: 'role/ssh-proxy', severity: 'warning',
      cause: 'no proxy has room for new clients: each is full or drained',
      remedy: isDraining
        ? `Add a proxy (hivemind node add NODE --role ssh-proxy), or end the drain: hivemind node drain ${node} --undo`
        : 'Add a proxy (hivemind node add NODE --role ssh-proxy), or raise the setting "capacity" or "bandwidth".'
    })
  }
  return problems
}
