/** What a write to a guest, a volume or a network takes away. Pure. */
import { APPLICATION_TAG, hasDisks, isMoving, newNetworkLosses } from '@hivemind/contracts'
import type { Impact, ResourceRow } from '@hivemind/role'
import { isVxlan, NETWORK_KIND, type Network, readNetwork } from '../../shared/network.ts'
import { isVolume, readVm, type Vm } from '../../shared/vm.ts'
import { groupOf } from '../cluster/groups.ts'
import type { PlacementView } from '../view.ts'
import { droppedSnapshots, moveLosses } from './moves.ts'

interface Write {
  readonly before: ResourceRow | null
  readonly after: ResourceRow | null
}

export function resourceLosses({ before, after }: Write, view: PlacementView): readonly Impact[] {
  if (after?.kind === NETWORK_KIND)
    return before?.definition['subnet'] === after.definition['subnet'] ? [] : subnetLosses(after, view)
  const vm = view.vms.get(before?.id ?? '')
  if (vm === undefined) return []
  if (after === null) return [...applicationLosses(vm, view), ...droppedSnapshots([vm], view)]
  const next = readVm(after)
  const beginsToMove = typeof next !== 'string' && isMoving(next) && !isMoving(vm)
  return beginsToMove ? moveLosses([vm, ...groupOf(vm, view)], view) : []
}

/** The volume of a service that is scaled to 0 looks unused. An application has its networks until it is removed. */
function applicationLosses(vm: Vm, { networks, rows }: PlacementView): readonly string[] {
  const app = vm.tags[APPLICATION_TAG]
  if (app === undefined || !isVolume(vm) || !hasDisks(vm)) return []
  return networks.some(({ id }) => rows.get(id)?.tags[APPLICATION_TAG] === app)
    ? [
        `takes the volume ${vm.volumeName} from the deployed application ${app}, whose jobs or stopped services may need it`
      ]
    : []
}

function subnetLosses(row: ResourceRow, { hosts, networks }: PlacementView): readonly string[] {
  const network = readNetwork(row)
  if (typeof network === 'string' || !isVxlan(network)) return []
  const nodes = [...hosts.values()].flatMap(({ name, offer, routes, observedAddress }) =>
    offer === null ? [] : { name, routes, observedAddress, features: offer.features }
  )
  const [neighbour, ...others] = isOpen(network) ? networks.filter(one => one.id !== row.id && isOpen(one)) : []
  return [
    ...newNetworkLosses(row.name, row.definition, nodes),
    ...(neighbour === undefined
      ? []
      : [
          `opens the network ${neighbour.name}${others.length > 0 ? ' and others' : ''} ` +
            `to the guests of ${row.name}; only a network that is encrypted or has no gateway is isolated`
        ])
  ]
}

/** Nodes route between all such networks. */
const isOpen = (network: Network): boolean =>
  isVxlan(network) && network.gateway !== '' && network.encrypted !== true && network.isolated !== true
