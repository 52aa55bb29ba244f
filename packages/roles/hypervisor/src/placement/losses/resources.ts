/** What a write to a guest, a volume or a network takes away. Pure. */
import { APPLICATION_TAG, type DeclaredImpact, hasDisks, isMoving, newNetworkLosses } from '@hivemind/contracts'
import type { Loss, ResourceRow } from '@hivemind/role'
import { isVxlan, NETWORK_KIND, type Network, readNetwork } from '../../shared/network.ts'
import { isVolume, readVm, VM_KIND, type Vm } from '../../shared/vm.ts'
import { warningOf } from '../../warning-types.ts'
import { groupOf } from '../cluster/groups.ts'
import { tunnelsOverInternet } from '../security-warnings.ts'
import type { PlacementView } from '../view.ts'
import { droppedSnapshots, moveLosses } from './moves.ts'
import { secretLosses } from './secrets.ts'

interface Write {
  readonly before: ResourceRow | null
  readonly after: ResourceRow | null
}

export function resourceLosses(write: Write, view: PlacementView): readonly DeclaredImpact[] {
  const { before, after } = write
  const revealed = after?.kind === VM_KIND ? secretLosses(after.name, after.definition, before?.definition) : []
  return [...revealed, ...otherLosses(write, view)]
}

function otherLosses({ before, after }: Write, view: PlacementView): readonly DeclaredImpact[] {
  if (after?.kind === NETWORK_KIND)
    return before?.definition['subnet'] === after.definition['subnet'] ? [] : subnetLosses(after, view)
  const vm = view.vms.get(before?.id ?? '')
  if (vm === undefined) return []
  if (after === null) return [...warningOf('guest-stops', applicationLosses(vm, view)), ...droppedSnapshots([vm], view)]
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

function subnetLosses(row: ResourceRow, view: PlacementView): readonly DeclaredImpact[] {
  const network = readNetwork(row)
  if (typeof network === 'string' || !isVxlan(network)) return []
  const nodes = [...view.hosts.values()].flatMap(({ name, offer, routes, observedAddress }) =>
    offer === null ? [] : { name, routes, observedAddress, features: offer.features }
  )
  return [
    ...warningOf('network-clash', newNetworkLosses(row.name, row.definition, nodes)),
    ...openedNetworks(network, view),
    ...clearTraffic(network, view)
  ]
}

function openedNetworks(network: Network, { networks }: PlacementView): Loss[] {
  const [neighbour, ...others] = isOpen(network) ? networks.filter(one => one.id !== network.id && isOpen(one)) : []
  if (neighbour === undefined) return []
  const text = `opens the network ${neighbour.name}${others.length > 0 ? ' and others' : ''} to the guests of ${network.name}`
  const remedy = 'Only a network that is encrypted or has no gateway is isolated.'
  return [{ kind: 'opens', name: `network/${network.name}`, text, remedy }]
}

/** Encryption cannot be added once guests use a network. That of an application is the deployer's choice. */
function clearTraffic({ name, encrypted, isolated }: Network, { hosts, members }: PlacementView): Loss[] {
  const hypervisors = [...hosts.values()].flatMap(({ id, offer }) => (offer === null ? [] : (members.get(id) ?? [])))
  const exposed = hypervisors.find(tunnelsOverInternet)
  if (encrypted === true || isolated === true || hypervisors.length < 2 || exposed === undefined) return []
  const text = `sends the traffic of ${name} unencrypted over the public address of ${exposed.name}`
  return [
    { kind: 'reveals', name: `network/${name}`, text, remedy: 'Add --encrypted, or "encrypted: true" in a file.' }
  ]
}

/** Nodes route between all such networks. */
const isOpen = (network: Network): boolean =>
  isVxlan(network) && network.gateway !== '' && network.encrypted !== true && network.isolated !== true
