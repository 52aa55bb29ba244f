/** Which published ports lead to the guests of this node. Pure. */
import { collides, type NodePorts, type PublishedPort, portProblem, portText } from '../../../shared/exposure.ts'
import { type Network, NO_ROUTED_CARD, routedCard } from '../../../shared/network.ts'
import type { Vm } from '../../../shared/vm.ts'

/** A port of the node, and the address of the guest that gets it. */
export interface Forward extends PublishedPort { readonly to: string }

export interface Forwards {
  readonly forwards: readonly Forward[]
  /** Why a port is left out, by the name of its guest. */
  readonly refused: ReadonlyMap<string, string>
}

/** `placement` avoids all of these conflicts, but a program may have begun to listen since. The node always wins. */
export function planForwards (vms: readonly Vm[], networks: readonly Network[], node: NodePorts): Forwards {
  const forwards: Forward[] = []
  const refused = new Map<string, string>()
  for (const vm of vms.toSorted((one, other) => one.id < other.id ? -1 : 1)) {
    const to = routedAddress(vm, networks)
    for (const port of vm.ports ?? []) {
      const problem = to === null ? NO_ROUTED_CARD : portProblem(port, node) ??
        (forwards.some(one => collides(one, port)) ? `another guest has the port ${portText(port)}` : null)
      if (problem !== null) refused.set(vm.name, problem)
      else if (to !== null) forwards.push({ ...port, to })
    }
  }
  return { forwards, refused }
}

function routedAddress (vm: Vm, networks: readonly Network[]): string | null {
  const address = routedCard(vm, networks)?.address ?? ''
  return address === '' ? null : address
}

export const forwardRule = ({ address, port, target, protocol, to }: Forward): string =>
  `ip daddr ${address ?? '!= 127.0.0.0/8'} fib daddr type local ${protocol} dport ${port} dnat to ${to}:${target}`
