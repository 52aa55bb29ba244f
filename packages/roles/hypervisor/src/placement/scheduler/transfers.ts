/** Keeps disks and standbys from nodes to which NAT lets no data through. Pure. */
import { isPlaced, separatedByNat } from '@hivemind/contracts'
import { WIREGUARD_FEATURE } from '../../shared/exposure.ts'
import { hasFeature } from '../../shared/facts.ts'
import { isQemuMachine, type Vm } from '../../shared/vm.ts'
import { isReplaceable } from '../cluster/replicas.ts'
import type { Host, PlacementView } from '../view.ts'
import { obstacleBetween } from './connectivity.ts'

type View = Pick<PlacementView, 'hosts'>

function dialObstacle(dialler: Host, listener: Host, view: View): string | null {
  if (!dialler.reachable || !listener.reachable || !separatedByNat(dialler, listener)) return null
  const lacking = [listener, dialler].find(({ offer }) => offer !== null && !hasFeature(offer, WIREGUARD_FEATURE))
  return lacking === undefined
    ? obstacleBetween(dialler.id, listener.id, view)
    : `${listener.name} is behind NAT, and ${lacking.name} lacks the package wireguard-tools`
}

/** Why a node cannot fetch data from the node `from`. As in `feasibility.ts`, "it" is the former. */
export function fetchRefusal(host: Host, from: string, view: View): string | undefined {
  const source = view.hosts.get(from)
  const obstacle = source && dialObstacle(host, source, view)
  return obstacle ? `it cannot fetch data from ${source.name}: ${obstacle}` : undefined
}

/** The next node fetches the disks of a guest, whereas a running machine is sent by its present node. */
export function moveRefusals(vm: Vm, host: Host, view: View): readonly string[] {
  const source = view.hosts.get(vm.parent)
  if (source === undefined || !isPlaced(vm) || isReplaceable(vm)) return []
  const refusal = source.offer?.storages[vm.storage]?.shared ? undefined : fetchRefusal(host, source.id, view)
  if (refusal !== undefined) return [refusal]
  const obstacle = isQemuMachine(vm) && vm.wanted === 'running' ? dialObstacle(source, host, view) : null
  return obstacle === null ? [] : [`${source.name} cannot send it a running machine: ${obstacle}`]
}
