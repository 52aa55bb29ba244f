/** The problems that watching the networks finds. Pure. */
import type { Problem } from '@hivemind/role'
import { VXLAN_PORT } from '../../../shared/exposure.ts'
import { TUNNELED_VXLAN_HEADER, VXLAN_HEADER } from '../plan.ts'
import { WIREGUARD_HEADER, WIREGUARD_PORT } from '../tunnel.ts'
import type { Flow } from './drops.ts'
import type { BrokenPath } from './paths.ts'
import type { Route } from './routes.ts'

/**
 * Both nodes of a path report the same object, so it is listed once. Guests depend on their networks, and the problems
 * of these lead `why` to the tunnel.
 *
 * @param networks - the names of those that use the path, and have a guest at one of its ends
 */
export function tunnelProblems (
  node: string, { peer, isEncrypted, passingBytes }: BrokenPath, networks: readonly string[]
): readonly Problem[] {
  const ends = [node, peer.name].sort()
  const [object, both] = [`tunnel/${ends.join('/')}`, ends.join(' and ')]
  const port = `UDP port ${isEncrypted ? WIREGUARD_PORT : VXLAN_PORT}`
  const mtu = passingBytes + (isEncrypted ? WIREGUARD_HEADER + TUNNELED_VXLAN_HEADER : VXLAN_HEADER)
  const cause = passingBytes === 0
    ? `no packet passes the tunnel between ${both} on ${port}, although both nodes are up`
    : `the tunnel between ${both} loses large packets, so large answers hang; an MTU of ${mtu} works between them`
  const remedy = passingBytes === 0
    ? `Open ${port} between ${both} in both directions, in the firewalls of the nodes and of their provider. ` +
      'The firewall of a node must also accept what arrives on the devices hn*. ' +
      'If the port is open, look for lost packets with ping.'
    : `Repair the network between them. Or give the network cards of ${both} that MTU (ip link set DEVICE mtu ${mtu}), ` +
      'also in their network configuration, and restart the guests that are then reported.'
  return [
    { type: 'tunnel-fails', object, severity: networks.length > 0 ? 'critical' : 'warning', cause, remedy },
    ...networks.map((name): Problem => ({
      type: 'network-split', object: `network/${name}`, severity: 'critical', dependsOn: [object], remedy,
      cause: `the network ${name} does not work between ${both}`
    }))
  ]
}

/** @param isInUse - whether a node or guest has an address that the routes cover */
export const foreignRouteProblem = (
  network: string, node: string, routes: readonly Route[], isInUse: boolean
): Problem => ({
  type: 'network-fails', object: `network/${network}`, severity: isInUse ? 'critical' : 'warning',
  cause: `network ${network} on ${node}: a more specific route leads a part of its addresses elsewhere: ` +
    routes.slice(0, 3).map(({ text }) => text).join(', '),
  remedy: `Find what adds it on ${node}, such as a VPN. Remove it there (ip route delete ${routes[0]?.text}), ` +
    'or give the guests another subnet.'
})

const DROPPED: Readonly<Record<Flow, string>> = {
  inside: 'the packets that the node forwards for guests',
  outside: 'the packets that the node forwards from guests to the outside',
  resolver: 'the DNS queries of guests'
}

/** An admin may want to keep guests from the outside, so that is only a warning. */
export const firewallProblem = (network: string, node: string, flow: Flow): Problem => ({
  type: 'firewall-drops', object: `network/${network}`, severity: flow === 'outside' ? 'warning' : 'critical',
  cause: `another firewall on ${node} drops ${DROPPED[flow]}, which affects the network ${network}`,
  remedy: `Find its ${flow === 'resolver' ? 'input' : 'forward'} chain on ${node} (nft list ruleset, or iptables -S), ` +
    'and let it accept the packets from and to the devices hn*.'
})

/** It is a warning because the history of problems keeps none of the severity `info`. */
export const repairProblem = (node: string, restored: readonly string[], since: number): Problem => ({
  type: 'network-repaired', object: `node/${node}`, severity: 'warning', since,
  cause: `${node} has restored what something else had removed, changed or stopped: ${restored.join('; ')}`,
  remedy: 'This ends by itself. If it returns, find the program that does it, such as a firewall that runs ' +
    '"flush ruleset", or a network manager that takes over the devices hn* and hg*.'
})
