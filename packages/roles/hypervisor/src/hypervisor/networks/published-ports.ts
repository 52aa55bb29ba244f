/** Which published ports lead to the guests of this node. Pure. */
import { collides, type NodePorts, type PublishedPort, portProblem, portText } from '../../shared/exposure.ts'
import { type Network, NO_ROUTED_CARD, routedCard } from '../../shared/network.ts'
import type { Declared } from '../../shared/vm.ts'

/** A port of the node, and the address of the guest that gets it. */
export interface Forward extends PublishedPort {
  readonly to: string
  /** Set while the guest does not run. */
  readonly isClosed?: boolean
}

export interface Forwards {
  readonly forwards: readonly Forward[]
  /** Why a port is left out, by the name of its guest. */
  readonly refused: ReadonlyMap<string, string>
}

/** `placement` avoids all of these conflicts, but a program may have begun to listen since. The node always wins. */
export function planForwards(vms: readonly Declared[], networks: readonly Network[], node: NodePorts): Forwards {
  const forwards: Forward[] = []
  const refused = new Map<string, string>()
  for (const vm of vms.toSorted((one, other) => (one.id < other.id ? -1 : 1))) {
    const to = routedAddress(vm, networks)
    for (const port of vm.ports ?? []) {
      const problem =
        to === null
          ? NO_ROUTED_CARD
          : (portProblem(port, node) ??
            (forwards.some(one => collides(one, port)) ? `another guest is using the port ${portText(port)}` : null))
      if (problem !== null) refused.set(vm.name, problem)
      else if (to !== null) forwards.push({ ...port, to })
    }
  }
  return { forwards, refused }
}

function routedAddress(vm: Declared, networks: readonly Network[]): string | null {
  const address = routedCard(vm, networks)?.address ?? ''
  return address === '' ? null : address
}

/**
 * The UDP ports of stopped guests, which must reject packets. Otherwise conntrack would remember that a sender's
 * packets are for the node itself, even after the guest has started, for as long as they keep coming.
 */
export function closedPorts(
  idle: readonly Declared[],
  networks: readonly Network[],
  node: NodePorts,
  open: readonly Forward[]
): readonly Forward[] {
  return planForwards(idle, networks, node)
    .forwards.filter(port => port.protocol === 'udp' && !open.some(one => collides(one, port)))
    .map(port => ({ ...port, isClosed: true }))
}

const packetsFor = ({ address, port, protocol }: Forward): string =>
  `ip daddr ${address ?? '!= 127.0.0.0/8'} fib daddr type local ${protocol} dport ${port}`

export const closedRule = (forward: Forward): string => `${packetsFor(forward)} ct state new reject`

export const forwardRule = (forward: Forward): string =>
  `${packetsFor(forward)} dnat to ${forward.to}:${forward.target}`
