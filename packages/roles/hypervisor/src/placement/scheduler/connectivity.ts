/** Keeps the guests of a network on nodes that reach each other, where NAT or IPv6 is in the way. Pure. */
import {
  APPLICATION_TAG,
  hasOnlyIpv6,
  mayLackTunnels,
  ONLY_IPV6,
  type TunnelEnd,
  tunnelObstacle
} from '@hivemind/contracts'
import { isVxlan, type Network } from '../../shared/network.ts'
import { type Declared, isReplica, isStandby, isVolume } from '../../shared/vm.ts'
import { resourceNameOf } from '../../shared/volume.ts'
import type { Host, PlacementView } from '../view.ts'

type View = Pick<PlacementView, 'hosts'> & Partial<Pick<PlacementView, 'networks' | 'rows'>>

const endOf = ({ id, name, addresses = [], observedAddress, tunnels }: Host): TunnelEnd => ({
  id,
  name,
  addresses,
  observedAddress,
  tunnels
})

/** Why two hypervisors have no tunnel; null if nothing is known against it. */
export function obstacleBetween(one: string, other: string, { hosts }: View, isEncrypted = true): string | null {
  const first = hosts.get(one)
  const second = hosts.get(other)
  return first && second ? tunnelObstacle(endOf(first), endOf(second), isEncrypted) : null
}

/** Whether a guest takes the place of another one on `host`, and so does not have to reach it. */
function succeeds({ name, replica }: Declared, other: Declared, host: Host): boolean {
  if (name === other.name) return true
  if (replica === undefined || other.replica === undefined) return false
  const { application, service, revision } = other.replica
  return (
    replica.application === application &&
    replica.service === service &&
    (replica.revision !== revision || host.isDraining)
  )
}

const mountsOneOf = ({ volumes = [] }: Declared, others: readonly Declared[]): boolean =>
  volumes.map(({ name }) => resourceNameOf(name)).some(volume => others.some(({ name }) => name === volume))

export class Connectivity {
  readonly #view: View
  /** Empty if all nodes have tunnels, so that such a cluster pays nothing. */
  readonly #networks: ReadonlyMap<string, Network>
  readonly #ofApplications: ReadonlyMap<string | undefined, readonly Network[]>
  /** The reachable nodes with IPv4. If there is none, an application can still run on a single node. */
  readonly #withIpv4: readonly Host[]
  /** By network and node. */
  readonly #guests = new Map<Network, Map<Host, Declared[]>>()

  constructor(view: View) {
    const hosts = [...view.hosts.values()]
    const networks = hosts.map(endOf).some(mayLackTunnels) ? (view.networks?.filter(isVxlan) ?? []) : []
    this.#view = view
    this.#networks = new Map(networks.map(network => [network.name, network]))
    this.#ofApplications = Map.groupBy(networks, ({ id }) => view.rows?.get(id)?.tags[APPLICATION_TAG])
    this.#withIpv4 = hosts.filter(host => host.reachable && !hasOnlyIpv6(endOf(host)))
  }

  /** Count a guest on a node. A replica that has stopped never starts again. */
  add(node: string, vm: Declared): void {
    const host = this.#view.hosts.get(node)
    if (host?.reachable !== true || (isReplica(vm) && vm.wanted === 'stopped' && vm.run > 0)) return
    for (const network of this.#networksOf(vm)) {
      const byHost = this.#guests.get(network) ?? new Map<Host, Declared[]>()
      const guests = byHost.get(host) ?? []
      guests.push(vm)
      this.#guests.set(network, byHost.set(host, guests))
    }
  }

  /** As in `feasibility.ts`, "it" is the node. */
  refusals(vm: Declared, host: Host): readonly string[] {
    const networks = this.#networksOf(vm)
    const [first] = networks
    if (first === undefined) return []
    if (this.#isLeftOut(host)) return [`it ${ONLY_IPV6}`]
    const refusal =
      networks.map(network => this.#neighbourRefusal(vm, host, network)).find(Boolean) ??
      this.#balancerRefusal(vm, host, first)
    return refusal === undefined ? [] : [refusal]
  }

  #isLeftOut(host: Host): boolean {
    return this.#withIpv4.length > 0 && hasOnlyIpv6(endOf(host))
  }

  /** The volume of an application gets its node before the replicas that have to follow it. */
  #networksOf(vm: Declared): readonly Network[] {
    if (this.#networks.size === 0) return []
    if (!isVolume(vm)) return vm.networks.flatMap(({ network }) => this.#networks.get(network) ?? [])
    return isStandby(vm) ? [] : (this.#ofApplications.get(vm.tags[APPLICATION_TAG] ?? '') ?? [])
  }

  #neighbourRefusal(vm: Declared, host: Host, network: Network): string | undefined {
    const byHost = this.#guests.get(network)
    // If a tunnel fails under a running application, its public side must still be able to take over.
    if (byHost === undefined || (byHost.has(host) && host.observedAddress === undefined)) return undefined
    // A replica can run only beside its volume, and an update stops its predecessor, so a refusal would be an outage.
    if (mountsOneOf(vm, byHost.get(host) ?? [])) return undefined
    for (const [other, guests] of byHost) {
      const obstacle = obstacleBetween(host.id, other.id, this.#view, network.encrypted === true)
      if (obstacle === null || this.#isLeftOut(other)) continue
      const neighbour = guests.find(one => !succeeds(vm, one, other))
      if (neighbour !== undefined) return `it would not reach ${neighbour.name} on ${other.name}: ${obstacle}`
    }
    return undefined
  }

  /** `apply` makes every hypervisor a balancer, and visitors come to those that are not behind NAT. */
  #balancerRefusal({ services = [] }: Declared, host: Host, { encrypted = false }: Network): string | undefined {
    if (services.length === 0 || host.observedAddress === undefined) return undefined
    for (const { id, name, observedAddress } of this.#withIpv4) {
      const obstacle = observedAddress === undefined ? obstacleBetween(host.id, id, this.#view, encrypted) : null
      if (obstacle !== null) return `a balancer on ${name} would not reach it: ${obstacle}`
    }
    return undefined
  }
}
