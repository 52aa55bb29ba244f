/** The types of problems that the role reports. Pure. */
import { HOST_KEY_SECRET } from '@hivemind/contracts'
import { defineProblem, hivemind, problemFactory, step } from '@hivemind/role'

interface Failure {
  readonly node: string
  readonly why: string
}

export interface HiddenProxy {
  readonly address: string
  readonly port: number
  /** Whether DNS offers it, for want of another proxy. */
  readonly isOffered: boolean
  /** Whether the setting `address` names that address, so that an admin knows which clients it serves. */
  readonly isChosen: boolean
}

export const problemTypes = {
  'users-not-applied': defineProblem({
    about: ['node'],
    severity: 'critical',
    meaning: 'A proxy does not have the current user list.',
    advice: 'Read `role logs`.',
    cause: ({ node, why }: Failure) =>
      `the proxy on ${node} does not have the current users: ${why || 'it is waiting for a quorum to confirm them'}`,
    remedy: ({ node }) => [step('See ', hivemind`role logs ssh-proxy --on ${node}`)]
  }),

  'not-answering': defineProblem({
    about: ['role'],
    severity: 'critical',
    meaning: "A proxy's listener does not answer, or its sshd cannot start.",
    advice: 'Kill the listener, or repair sshd and run `role restart`.',
    cause: ({ node, why }: Failure) => `the proxy on ${node} cannot accept logins: ${why}`,
    remedy: ({ node }) => [
      step('Stop a hung listener with kill -KILL; existing sessions stay open.'),
      step(
        'If sshd cannot start, repair its package, and regenerate its files: ',
        hivemind`role restart ssh-proxy --on ${node}`
      )
    ]
  }),

  'host-key-unusable': defineProblem({
    about: ['node'],
    severity: 'warning',
    meaning: 'The secret with the host key cannot be used.',
    advice: 'Set a private key without a passphrase.',
    cause: ({ node, why }: Failure) =>
      `the proxy on ${node} keeps its host key, and does not use the secret ${HOST_KEY_SECRET}: ${why}`,
    remedy: () => [
      step(
        'Set a private key without a passphrase: ',
        hivemind`secret set ${HOST_KEY_SECRET} --file FILE --roles ssh-proxy`
      )
    ]
  }),

  'targets-unchecked': defineProblem({
    about: ['node'],
    severity: 'critical',
    adminOnly: true,
    meaning: 'The proxy cannot check wildcard or range targets, so it blocks them.',
    advice: 'List individual targets, or use Linux 5.6 or later.',
    cause: ({ node, why }: Failure) =>
      `the proxy on ${node} blocks targets whose host is * or a range, and blocks all targets if ` +
      `deny or forwardLogDays is set: ${why}`,
    remedy: () => [
      step('List individual hosts and ports.'),
      step('Or use Linux 5.6 or later on x64 or arm64, and in a container add CAP_SYS_PTRACE.')
    ]
  }),

  'proxy-behind-nat': defineProblem({
    about: ['node'],
    severity: {
      rule: "warning if no other proxy works and `address` is not set to this proxy's address; otherwise info",
      of: ({ isOffered, isChosen }) => (isOffered && !isChosen ? 'warning' : 'info')
    },
    meaning: 'A proxy is behind NAT, so only clients in its network reach it.',
    advice: 'Run a proxy on a public node, or forward its ports and advertise the address of its router.',
    cause: ({ node, address, isOffered }: HiddenProxy & { node: string }) =>
      isOffered
        ? `clients outside the network of ${node} cannot reach any proxy: the node is behind NAT at ${address}, and ` +
          'no public proxy is working'
        : `DNS sends no clients to the proxy on ${node}, because it is behind NAT at ${address}`,
    remedy: ({ node, address, port, isOffered, isChosen }) => [
      ...(isOffered ? [step('Run a proxy on a public node (', hivemind`node add NODE --role ssh-proxy`, ').')] : []),
      step(
        `To make ${node} public, forward port ${port} and its agent's port on its router, and start that agent ` +
          "with the router's address as --advertise."
      ),
      ...(isOffered && !isChosen
        ? [
            step(
              'If all clients are in its network, set its address explicitly: ',
              hivemind`role update ssh-proxy --set ${`address.${node}=${address}`}`
            )
          ]
        : [])
    ]
  }),

  'no-targets': defineProblem({
    about: ['role'],
    severity: 'critical',
    followsSettings: true,
    meaning: 'There are users, but no targets.',
    advice: 'Set `targets`.',
    cause: () => 'the proxies have users but no targets, so nobody can connect to anything',
    remedy: () => [
      step('Name some (', hivemind`role update ssh-proxy --set targets=HOST:PORT`, '),'),
      step('or if role enable has reset them: ', hivemind`role update ssh-proxy --rollback`)
    ]
  }),

  'targets-partly-closed': defineProblem({
    about: ['role'],
    severity: 'info',
    meaning: 'A range of targets includes closed addresses.',
    advice: 'If users need one, add it as a separate target.',
    cause: (targets: readonly string[]) =>
      'users cannot reach loopback, link-local or metadata addresses, or admin-only applications, through ' +
      targets.slice(0, 5).join(', '),
    remedy: () => [step('If they need such an address, add it as a separate target, such as 127.0.0.1:5432.')]
  }),

  'no-room': defineProblem({
    about: ['role'],
    severity: 'warning',
    meaning: 'Every proxy that DNS can return is full or drained.',
    advice: 'Add a proxy, let the pool grow, end the drain, or raise `capacity` or `bandwidth`.',
    cause: (_: { node: string; isDraining: boolean; pool: string | undefined }) =>
      'no proxy has room for new clients: each is full or drained',
    remedy: ({ node, isDraining, pool }) => [
      ...(pool === undefined
        ? [step('Add a proxy (', hivemind`node add NODE --role ssh-proxy`, '),')]
        : [
            step(`See whether the pool ${pool} grows (`, hivemind`pool list`, ').'),
            step('If it is at its maximum, raise the maximum (', hivemind`pool change ${pool} --maximum NUMBER`, '),')
          ]),
      isDraining
        ? step('or end the drain: ', hivemind`node drain ${node} --undo`)
        : step('or raise the "capacity" or "bandwidth" setting.')
    ]
  })
}

export const problem = problemFactory(problemTypes)
