/** The types of problems of the guests' networks. Pure. */
import { defineProblem, hivemind, type Step, step } from '@hivemind/role'

export interface OfNetwork {
  readonly network: string
  readonly node: string
}
export interface ForeignRoutes {
  readonly routes: ReadonlyArray<{ readonly text: string }>
  readonly isInUse: boolean
}

export interface BrokenTunnel {
  readonly ends: readonly string[]
  /** The ends whose NAT is in the way. */
  readonly behindNat: readonly string[]
  readonly isEncrypted: boolean
  readonly port: number
  /** The MTU that works between its ends; null if no packet passes. */
  readonly mtu: number | null
}

function tunnelCause({ ends, behindNat, isEncrypted, port, mtu }: BrokenTunnel): string {
  const tunnel = `the tunnel between ${ends.join(' and ')}`
  if (mtu !== null) return `${tunnel} loses large packets, so large responses hang; an MTU of ${mtu} works between them`
  const silence = `no packet passes ${tunnel} on UDP port ${port}`
  if (behindNat.length === 0) return `${silence}, although both nodes are up`
  const nat = `${silence}: ${behindNat.length > 1 ? 'both are' : `${behindNat[0]} is`} behind NAT`
  if (!isEncrypted) return `${nat}, which only encrypted networks can cross`
  return `${nat}, and ${behindNat.length > 1 ? 'their routers allow no direct path' : 'gets no answer'}`
}

function natRemedy({ ends, behindNat, isEncrypted, port }: BrokenTunnel): readonly Step[] {
  if (!isEncrypted)
    return [step('Move the guests to an encrypted network: ', hivemind`network add NAME SUBNET --encrypted`)]
  const open = ends.find(end => !behindNat.includes(end))
  return [
    step(
      open === undefined
        ? `Forward UDP port ${port} to one of the two nodes on its router.`
        : `Open UDP port ${port} of ${open} to the router of ${behindNat[0]}, and allow that traffic on the router.`
    ),
    step('Until then, new guests are placed only where they do not need this tunnel.')
  ]
}

function tunnelRemedy(tunnel: BrokenTunnel): readonly Step[] {
  const { ends, behindNat, port, mtu } = tunnel
  if (behindNat.length > 0) return natRemedy(tunnel)
  const both = ends.join(' and ')
  return mtu === null
    ? [
        step(
          `Open UDP port ${port} between ${both} in both directions, in the firewalls of the nodes and of their ` +
            'provider.'
        ),
        step("Each node's firewall must also accept incoming traffic on the hn* devices."),
        step('If the port is open, look for lost packets with ping.')
      ]
    : [
        step('Repair the network between them.'),
        step(
          `Or set that MTU on the network interfaces of ${both} (`,
          ['ip', 'link', 'set', 'DEVICE', 'mtu', String(mtu)],
          '), save it in their network configuration, and restart the guests that are then reported.'
        )
      ]
}

const DROPPED = {
  inside: 'the packets that the node forwards for guests',
  outside: 'the packets that the node forwards from guests to the outside',
  resolver: 'the DNS queries of guests'
} as const

export const networkProblemTypes = {
  'network-fails': defineProblem({
    about: ['network'],
    meaning: 'The node cannot set up a guest network, or another route overlaps part of it.',
    advice: 'Fix the cause. The node retries every 30 seconds.',
    cause: (found: OfNetwork & (ForeignRoutes | { why: string })) => {
      const why =
        'routes' in found
          ? 'a more specific route sends some of its addresses elsewhere: ' +
            found.routes
              .slice(0, 3)
              .map(({ text }) => text)
              .join(', ')
          : found.why
      return `network ${found.network} on ${found.node}: ${why}`
    },
    remedy: found =>
      'routes' in found
        ? [
            step(`Find what adds it on ${found.node}, such as a VPN.`),
            step(
              'Remove it there (',
              ['ip', 'route', 'delete', ...(found.routes[0]?.text.split(' ') ?? [])],
              '), or give the guests another subnet.'
            )
          ]
        : [step('Fix the cause on the node. The node retries every 30 seconds.')],
    severity: {
      rule: 'warning, or critical if a route covers an address in use',
      of: found => ('routes' in found && found.isInUse ? 'critical' : 'warning')
    }
  }),

  'tunnel-fails': defineProblem({
    about: ['tunnel'],
    meaning: 'Two hypervisors cannot exchange packets, or can exchange only small ones.',
    advice:
      'Open the reported port in the firewalls between them, forward it on the NAT router, or [set the reported MTU ' +
      'on their interfaces](../how-to/nodes.md#use-a-vpn-or-a-private-network).',
    cause: (tunnel: BrokenTunnel & { isInUse: boolean }) => tunnelCause(tunnel),
    remedy: tunnelRemedy,
    severity: {
      rule: 'critical if a guest may need it, otherwise warning',
      of: ({ isInUse }) => (isInUse ? 'critical' : 'warning')
    }
  }),

  'network-split': defineProblem({
    about: ['network'],
    severity: 'critical',
    meaning: 'A network with guests depends on a broken tunnel between hypervisors.',
    advice: 'Follow the remedy of `tunnel-fails`.',
    cause: ({ network, ends }: BrokenTunnel & { network: string }) =>
      `the network ${network} does not work between ${ends.join(' and ')}`,
    remedy: tunnelRemedy
  }),

  // An admin may want to keep guests from the outside, so that is only a warning.
  'firewall-drops': defineProblem({
    about: ['network'],
    meaning: 'Another firewall on the node drops guest connections.',
    advice: '[Let it accept traffic on the `hn*` devices](../how-to/guest-networks.md#what-a-node-needs).',
    cause: ({ network, node, flow }: OfNetwork & { flow: keyof typeof DROPPED }) =>
      `another firewall on ${node} drops ${DROPPED[flow]}, which affects the network ${network}`,
    remedy: ({ node, flow }) => [
      step(`Find its ${flow === 'resolver' ? 'input' : 'forward'} chain on ${node} (`, ['nft', 'list', 'ruleset'], ','),
      step('or ', ['iptables', '-S'], '), and let it accept traffic to and from the hn* devices.')
    ],
    severity: {
      rule: 'critical, or warning for traffic to the outside',
      of: ({ flow }) => (flow === 'outside' ? 'warning' : 'critical')
    }
  }),

  'name-servers-silent': defineProblem({
    about: ['node'],
    severity: 'warning',
    meaning:
      "Guests have looked up external names in the last five minutes, but none of the node's name servers responds.",
    advice: 'Fix the name servers, or list others in `/etc/resolv.conf`.',
    cause: ({ node, silent }: { node: string; silent: readonly string[] }) =>
      `no name server in /etc/resolv.conf of ${node} answers (${silent.join(', ')}), so its guests cannot resolve ` +
      'outside names',
    remedy: ({ node }) => [
      step(
        `Fix those servers or access to their port 53, or configure others on ${node} (`,
        ['cat', '/etc/resolv.conf'],
        ' usually says which program writes that file). Guests need no restart.'
      )
    ]
  }),

  // It is a warning because the history of problems keeps none of the severity `info`.
  'network-repaired': defineProblem({
    about: ['node'],
    severity: 'warning',
    meaning: 'The node has just restored rules, devices or programs of its networks.',
    advice: 'If this recurs, find the program that removes them.',
    cause: ({ node, restored }: { node: string; restored: readonly string[] }) =>
      `${node} has restored what something else had removed, changed or stopped: ${restored.join('; ')}`,
    remedy: () => [
      step(
        'This clears automatically. If it recurs, find the program responsible, such as a firewall that runs ' +
          '"flush ruleset", or a network manager that takes over the hn* and hg* devices.'
      )
    ]
  }),

  'forwarding-unfiltered': defineProblem({
    about: ['node'],
    severity: 'info',
    adminOnly: true,
    meaning: 'The node forwards packets between other hosts.',
    advice: 'Unless it is a router, turn [forwarding](../how-to/guest-networks.md#forwarding) off once.',
    cause: (node: string) =>
      `${node} forwards packets between other hosts, and an earlier release may have turned that on`,
    remedy: () => [
      step('This clears at its next reboot.'),
      step('If the node is not a router, run this on it: ', ['sysctl', '-w', 'net.ipv4.ip_forward=0'], '.'),
      step(
        'Forwarding is turned back on within three seconds, for guests only; until then they have no outbound access.'
      )
    ]
  })
}
