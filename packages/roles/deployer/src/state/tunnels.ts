/** What NAT and IPv6 mean for the replicas and balancers of applications. Pure. */
import { hasOnlyIpv6, mayLackTunnels, type TunnelEnd, tunnelObstacle } from '@hivemind/contracts'

export class Tunnels {
  /** The hypervisors that are reachable; none if nothing can be in the way between them. */
  readonly #ends: ReadonlyMap<string, TunnelEnd>
  readonly #hasIpv4: boolean

  constructor(hypervisors: readonly TunnelEnd[]) {
    this.#ends = new Map(hypervisors.some(mayLackTunnels) ? hypervisors.map(end => [end.id, end]) : [])
    this.#hasIpv4 = !hypervisors.every(hasOnlyIpv6)
  }

  get ends(): readonly TunnelEnd[] {
    return [...this.#ends.values()]
  }

  /** Whether `placement` gives a node no guest with a network, because it alone lacks IPv4. */
  isLeftOut(node: TunnelEnd): boolean {
    return this.#hasIpv4 && hasOnlyIpv6(node)
  }

  /** Why two nodes have no tunnel. One that is still being tried counts as working. */
  lastingObstacle(one: string, other: string, isEncrypted: boolean): string | null {
    const first = this.#ends.get(one)
    const second = this.#ends.get(other)
    if (first === undefined || second === undefined) return null
    const tunnels = { working: [other], failing: first.tunnels?.failing ?? [] }
    return tunnelObstacle({ ...first, tunnels }, second, isEncrypted)
  }

  /** Whether its own place in the network keeps a balancer from the replicas on a node. A public one has no excuse. */
  isExcused(balancer: string, node: string, isEncrypted: boolean): boolean {
    const from = this.#ends.get(balancer)
    const to = this.#ends.get(node)
    if (from === undefined || to === undefined) return false
    return mayLackTunnels(from) && tunnelObstacle(from, to, isEncrypted) !== null
  }
}
