/** Why a guest cannot have its aliases, services or published ports, and on which nodes it cannot. Pure. */
import { isDeepStrictEqual } from 'node:util'
import {
  collides, NETWORKS_FEATURE, type PublishedPort, portProblem, portText, reservedProblem, WIREGUARD_FEATURE
} from '../../shared/exposure.ts'
import { type Network, NO_ROUTED_CARD, routedCard } from '../../shared/network.ts'
import type { Vm } from '../../shared/vm.ts'
import type { Host, PlacementView } from '../view.ts'

type ExposureView = Pick<PlacementView, 'vms' | 'hosts' | 'networks'>

export const hasFeature = ({ offer }: Host, feature: string): boolean => offer?.features?.includes(feature) === true

/** No hypervisor offers the feature before the upgrade is finished. @returns null once one does */
export const upgradeProblem = (what: string, { hosts }: Pick<PlacementView, 'hosts'>): string | null =>
  [...hosts.values()].some(host => hasFeature(host, NETWORKS_FEATURE))
    ? null
    : `${what}: no hypervisor has reported that it can do this; after an upgrade, run: hivemind upgrade finish`

const exposureOf = ({ aliases = [], services = [], ports = [] }: Vm) => ({ aliases, services, ports })
const networkNames = ({ networks }: Vm): readonly string[] => networks.map(({ network }) => network)

/** What the guest has already is not checked again. */
export function exposureProblem (vm: Vm, view: ExposureView): string | null {
  const [field] = Object.entries(exposureOf(vm)).find(([, list]) => list.length > 0) ?? []
  if (field === undefined) return null
  const before = view.vms.get(vm.id)
  const summary = (one: Vm): unknown => [exposureOf(one), networkNames(one)]
  if (before !== undefined && isDeepStrictEqual(summary(before), summary(vm))) return null
  if (vm.networks.length === 0) return `${field}: it needs a network; add --network NAME`
  const names = exposureOf(vm).services.map(({ name }) => name)
  const twice = names.find((name, at) => names.indexOf(name) < at)
  if (twice !== undefined) return `services: ${twice} is given twice`
  const pending = upgradeProblem(field, view)
  const problem = pending === null ? portsProblem(vm, view) : null
  return problem === null ? pending : `ports: ${problem}`
}

function portsProblem (vm: Vm, { vms, hosts, networks }: ExposureView): string | null {
  const { ports = [] } = vm
  if (ports.length === 0) return null
  if (routedCard(vm, networks) === undefined) return NO_ROUTED_CARD
  const twice = ports.find((port, at) => ports.slice(0, at).some(other => collides(port, other)))
  if (twice !== undefined) return `${portText(twice)} is given twice`
  const permitted = [...hosts.values()].flatMap(({ offer }) => offer?.ports?.permitted ?? [])
  const [reserved] = ports.flatMap(port => reservedProblem(port, permitted) ?? [])
  if (reserved !== undefined) return reserved
  const [refusal] = [vm.parent, vm.moveTo].flatMap(node => hosts.get(node) ?? []).flatMap(host => {
    const neighbours = [...vms.values()].filter(({ parent, moveTo }) => [parent, moveTo].includes(host.id))
    return portRefusals(vm, host, neighbours).map(why => `on its node ${host.name}, ${why}`)
  })
  return refusal ?? null
}

/** @param neighbours - the guests of the node. Stopped ones keep their ports, so that they can always start */
function portRefusals ({ id, ports = [] }: Vm, { offer }: Host, neighbours: readonly Vm[]): readonly string[] {
  const node = offer?.ports
  const refusalOf = (port: PublishedPort): string | null => {
    const holder = neighbours.find(other => other.id !== id && other.ports?.some(one => collides(one, port)) === true)
    if (holder !== undefined) return `${holder.name} has the port ${portText(port)}`
    if (node === undefined) return null
    const isElsewhere = port.address !== undefined && !node.addresses.includes(port.address)
    return isElsewhere ? `it does not have the address ${port.address}` : portProblem(port, node)
  }
  return ports.flatMap(port => refusalOf(port) ?? [])
}

/** Why the networks and ports of a guest keep it from a node; nothing if they do not. */
export function networkRefusals (
  vm: Vm, host: Host, neighbours: readonly Vm[], networks: readonly Network[]
): readonly string[] {
  const encrypted = networks.find(({ name, encrypted }) => encrypted === true && networkNames(vm).includes(name))
  const isNew = encrypted !== undefined || Object.values(exposureOf(vm)).some(list => list.length > 0)
  if (!isNew || host.offer === null) return []
  if (!hasFeature(host, NETWORKS_FEATURE)) return ['its release has no aliases, services, ports or encrypted networks']
  const lacksWireGuard = encrypted !== undefined && !hasFeature(host, WIREGUARD_FEATURE)
  return [
    ...lacksWireGuard ? [`network ${encrypted.name} is encrypted, and it lacks the package wireguard-tools`] : [],
    ...portRefusals(vm, host, neighbours)
  ]
}
