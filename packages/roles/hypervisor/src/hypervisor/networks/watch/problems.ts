/** The problems that watching the networks finds. Pure. */
import type { Problem } from '@hivemind/role'
import { VXLAN_PORT } from '../../../shared/exposure.ts'
import { problem } from '../../problem-types/index.ts'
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
  const object = `tunnel/${ends.join('/')}` as const
  const headerBytes = isEncrypted ? WIREGUARD_HEADER + TUNNELED_VXLAN_HEADER : VXLAN_HEADER
  const tunnel = {
    ends, port: isEncrypted ? WIREGUARD_PORT : VXLAN_PORT, mtu: passingBytes === 0 ? null : passingBytes + headerBytes
  }
  return [
    problem('tunnel-fails', object, { ...tunnel, isInUse: networks.length > 0 }),
    ...networks.map(network =>
      problem('network-split', `network/${network}`, { ...tunnel, network }, { dependsOn: [object] }))
  ]
}

/** @param isInUse - whether a node or guest has an address that the routes cover */
export const foreignRouteProblem = (
  network: string, node: string, routes: readonly Route[], isInUse: boolean
): Problem => problem('network-fails', `network/${network}`, { network, node, routes, isInUse })

export const firewallProblem = (network: string, node: string, flow: Flow): Problem =>
  problem('firewall-drops', `network/${network}`, { network, node, flow })

export const repairProblem = (node: string, restored: readonly string[], since: number): Problem =>
  problem('network-repaired', `node/${node}`, { node, restored }, { since })
