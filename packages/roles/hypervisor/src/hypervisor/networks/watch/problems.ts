/** The problems that watching the networks finds. Pure. */
import { ONLY_IPV6 } from '@hivemind/contracts'
import type { Problem } from '@hivemind/role'
import { VXLAN_PORT } from '../../../shared/exposure.ts'
import { problem } from '../../problem-types/index.ts'
import { TUNNELED_VXLAN_HEADER, VXLAN_HEADER } from '../plan.ts'
import type { Route } from '../routes.ts'
import { WIREGUARD_HEADER } from '../tunnel/device.ts'
import { WIREGUARD_PORT } from '../tunnel/peers.ts'
import type { Flow } from './drops.ts'
import type { BrokenPath } from './paths.ts'

export interface PathEnd {
  readonly name: string
  readonly observedAddress?: string | undefined
  /** The names of the networks that use the path, and have a guest on this node. */
  readonly networks: readonly string[]
}

/**
 * Both nodes of a path report the same object, so it is listed once. Guests depend on their networks, and the problems
 * of these lead `why` to the tunnel.
 */
export function tunnelProblems(
  own: PathEnd,
  peer: PathEnd,
  { isEncrypted, passingBytes }: Omit<BrokenPath, 'peer'>
): readonly Problem[] {
  const ends = [own.name, peer.name].sort()
  const behindNat =
    passingBytes > 0 || own.observedAddress === peer.observedAddress
      ? []
      : [own, peer]
          .filter(end => end.observedAddress !== undefined)
          .map(({ name }) => name)
          .sort()
  // Any node may be a balancer, but visitors do not come to one behind NAT. Only its guests need the other end.
  const neededBy = (from: PathEnd, to: PathEnd): readonly string[] =>
    to.networks.filter(network => !behindNat.includes(from.name) || from.networks.includes(network))
  const networks = [...new Set([...neededBy(peer, own), ...neededBy(own, peer)])]
  // A plain network is not meant to cross NAT.
  if (!isEncrypted && behindNat.length > 0 && networks.length === 0) return []
  const object = `tunnel/${ends.join('/')}` as const
  const headerBytes = isEncrypted ? WIREGUARD_HEADER + TUNNELED_VXLAN_HEADER : VXLAN_HEADER
  const tunnel = {
    ends,
    behindNat,
    isEncrypted,
    port: isEncrypted ? WIREGUARD_PORT : VXLAN_PORT,
    mtu: passingBytes === 0 ? null : passingBytes + headerBytes
  }
  return [
    problem('tunnel-fails', object, { ...tunnel, isInUse: networks.length > 0 }),
    ...networks.map(network =>
      problem('network-split', `network/${network}`, { ...tunnel, network }, { dependsOn: [object] })
    )
  ]
}

/** @param isInUse - whether a node or guest has an address that the routes cover */
export const foreignRouteProblem = (
  network: string,
  node: string,
  routes: readonly Route[],
  isInUse: boolean
): Problem => problem('network-fails', `network/${network}`, { network, node, routes, isInUse })

export const ipv6Problem = (network: string, node: string): Problem =>
  problem('network-fails', `network/${network}`, { network, node, why: `the node ${ONLY_IPV6}` })

export const firewallProblem = (network: string, node: string, flow: Flow): Problem =>
  problem('firewall-drops', `network/${network}`, { network, node, flow })

export const nameServerProblems = (node: string, silent: readonly string[]): readonly Problem[] =>
  silent.length === 0 ? [] : [problem('name-servers-silent', `node/${node}`, { node, silent })]

export const repairProblem = (node: string, restored: readonly string[], since: number): Problem =>
  problem('network-repaired', `node/${node}`, { node, restored }, { since })
