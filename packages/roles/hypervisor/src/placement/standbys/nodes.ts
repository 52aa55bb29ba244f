/** Which node gets the standbys of a group: one that could run its containers, in another zone if possible. Pure. */
import { fitsArchitecture, wasEverPlaced } from '@hivemind/contracts'
import { declared, isJob, isReplica, type Vm, withChange } from '../../shared/vm.ts'
import { withRealSize } from '../cluster/nodes.ts'
import { isService } from '../cluster/replicas.ts'
import { matchesTags } from '../scheduler/feasibility.ts'
import type { RankedNode } from '../scheduler/rank.ts'
import { capacityOf } from '../scheduler/scorers.ts'
import { fetchRefusal } from '../scheduler/transfers.ts'
import type { Host, PlacementView } from '../view.ts'
import type { StandbyGroup } from './groups.ts'

/** Rank the nodes for an anonymous copy of a guest. Under its own id, it would be bound to the node of its volumes. */
const rankAlone = (vm: Vm, view: PlacementView): readonly RankedNode[] =>
  capacityOf(view).rank({ ...vm, id: '', parent: '', hint: '', tags: {} })

const refusalsIn = (ranks: readonly RankedNode[]): ReadonlyMap<string, string> =>
  new Map(ranks.filter(({ score }) => score === null).map(({ id, reasons }) => [id, reasons.join(', ')]))

/** The containers that are to run on the volumes. A replica that waits for a node has not been ordered to run yet. */
export function servicesOf({ guests }: StandbyGroup): StandbyGroup['guests'] {
  const running = guests.filter(isService)
  return running.length > 0 ? running : guests.filter(vm => isReplica(vm) && !isJob(vm) && !wasEverPlaced(vm))
}

/** By the id of a node, why it could not run the containers of a group now. */
export function serviceRefusals(group: StandbyGroup, view: PlacementView): ReadonlyMap<string, string> {
  const running = servicesOf(group)
  const memoryMiB = running.reduce((sum, vm) => sum + vm.memoryMiB, 0)
  return refusalsIn(running.flatMap(vm => rankAlone({ ...vm, memoryMiB }, view)))
}

/** The processor that a container of the group needs, if the node has another. */
export const lackedArchitecture = (host: Host, { guests }: StandbyGroup, view: PlacementView): string | undefined =>
  guests
    .filter(vm => !isJob(vm))
    .map(vm => view.images.find(({ name }) => name === declared(vm).image)?.architecture)
    .find(needed => !fitsArchitecture(needed, host.offer?.architecture))

/** Whether its tags or its processor keep a container of the group from a node. Unlike a lack of room, that lasts. */
export const isForbidden = (host: Host, group: StandbyGroup, view: PlacementView): boolean =>
  lackedArchitecture(host, group, view) !== undefined ||
  group.guests.some(vm => !isJob(vm) && !matchesTags(declared(vm), host))

/**
 * Rates nodes: 0 could run the containers, 1 could not now, and 2 is forbidden, where a standby only saves the data.
 */
export function unfitnessFor(group: StandbyGroup, view: PlacementView): (host: Host) => number {
  const refusals = serviceRefusals(group, view)
  return host => (isForbidden(host, group, view) ? 2 : Number(refusals.has(host.id)))
}

export interface Candidates {
  /** The best one comes first. */
  readonly hosts: readonly Host[]
  /** Why the other nodes are not candidates. */
  readonly refusal: string
}

/** The nodes that could take new standbys of a group. */
export function candidatesFor(group: StandbyGroup, view: PlacementView): Candidates {
  const volumes = group.followed.map(vm => withRealSize(vm, view.hosts))
  const ranks = volumes.flatMap(vm => {
    const disks = volumes.filter(({ storage }) => storage === vm.storage).flatMap(one => one.disks)
    return rankAlone(withChange(vm, { disks, cpus: 0, memoryMiB: 0 }), view)
  })
  const refusals = refusalsIn(ranks)
  const unfitness = unfitnessFor(group, view)
  const refusalOf = (host: Host): string | undefined =>
    volumes.some(({ storage }) => host.offer?.storages[storage]?.shared)
      ? 'its storage is shared'
      : (refusals.get(host.id) ?? fetchRefusal(host, group.node, view))
  const zone = view.hosts.get(group.node)?.tags['zone']
  const drawbacks = (host: Host): number => 2 * unfitness(host) + Number(host.tags['zone'] === zone)
  const others = [...new Set(ranks.flatMap(({ id }) => (id === group.node ? [] : (view.hosts.get(id) ?? []))))]
  const { hosts = [], refused = [] } = Object.groupBy(others, host => (refusalOf(host) ? 'refused' : 'hosts'))
  return {
    hosts: hosts.sort((one, other) => drawbacks(one) - drawbacks(other)),
    refusal:
      refused
        .slice(0, 4)
        .map(host => `${host.name}: ${refusalOf(host)}`)
        .join('; ') || 'there is no other node'
  }
}
