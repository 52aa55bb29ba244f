/**
 * Finds the volumes that are promoted together, and their standbys on each node. Pure.
 *
 * A standby is a copy of a volume on another node, which fetches the changes at an interval. A container needs all its
 * volumes on one node, so the standbys of a group are placed and promoted together.
 */
import {
  hasDisks,
  linkOf,
  matchesInstallation,
  permits,
  STANDBY_SECONDS_MAX,
  wasCompleted,
  wasGivenToNode
} from '@hivemind/contracts'
import { isGuest, isStandby, isVolume, type Standby, type Vm, type Volume } from '../../shared/vm.ts'
import { groupOf } from '../cluster/groups.ts'
import { currentFact, isReachable, lastFact } from '../cluster/nodes.ts'
import { mountedBy, type RowSet, setsIn } from '../cluster/replacement-sets.ts'
import type { Host, PlacementView } from '../view.ts'

/** The standbys that one node has of a group. */
export interface Site {
  readonly host: Host
  readonly standbys: readonly Standby[]
  /** The time up to which they have the data, as last reported; null until each volume has a complete copy. */
  readonly receivedAt: number | null
}

/** Volumes that run together, of which at least one has a standby or asks for one. */
export interface StandbyGroup {
  /** Sorted by id. */
  readonly volumes: readonly [Volume, ...Volume[]]
  /** The volumes that are configured to have a standby. */
  readonly followed: readonly Volume[]
  readonly guests: ReadonlyArray<Exclude<Vm, Volume>>
  /** Id of the node of the volumes; empty if it has left the cluster. */
  readonly node: string
  readonly everySeconds: number
  /** The site with the newest data comes first. There are several sites only while one replaces another. */
  readonly sites: readonly Site[]
}

const canFailOver = (vm: Vm): vm is Volume =>
  isVolume(vm) && permits(vm, 'failover') && wasGivenToNode(vm) && vm.copy === undefined

/** The volume that a standby copies; undefined if that volume was removed, replaced or wiped. */
export function volumeOf(standby: Standby, { vms }: PlacementView): Volume | undefined {
  const link = linkOf(standby)
  const volume = vms.get(link.id)
  return volume !== undefined && canFailOver(volume) && matchesInstallation(volume, link) ? volume : undefined
}

export const standbyAt = (site: Pick<Site, 'standbys'> | undefined, { id }: Volume): Standby | undefined =>
  site?.standbys.find(one => linkOf(one).id === id)

/** The time up to which a standby has the data; undefined unless its node has reported a complete copy. */
export function receivedAtOf(standby: Standby, view: PlacementView): number | undefined {
  const fact = lastFact(standby, view)
  return matchesInstallation(standby, fact) && fact?.kept === undefined ? fact?.received?.at : undefined
}

const cache = new WeakMap<PlacementView, readonly StandbyGroup[]>()

export function standbyGroups(view: PlacementView): readonly StandbyGroup[] {
  const groups = cache.get(view) ?? findGroups(view)
  cache.set(view, groups)
  return groups
}

/** The group of a volume or a container. */
export const standbyGroupOf = ({ id }: Pick<Vm, 'id'>, view: PlacementView): StandbyGroup | undefined =>
  standbyGroups(view).find(({ volumes, guests }) => [...volumes, ...guests].some(vm => vm.id === id))

function findGroups(view: PlacementView): readonly StandbyGroup[] {
  const all = [...view.vms.values()]
  const standbys = all.filter(isStandby).filter(one => hasDisks(one) && volumeOf(one, view) !== undefined)
  const byVolume = Map.groupBy(standbys, one => linkOf(one).id)
  const groups = new Map<Vm, ReadonlySet<Vm>>()
  for (const volume of all.filter(canFailOver)) {
    if (volume.standbySeconds === undefined && !byVolume.has(volume.id)) continue
    const partners = partnersOf(volume, byVolume.get(volume.id) ?? [], view)
    const members = new Set(partners.flatMap(vm => [...(groups.get(vm) ?? [vm])]))
    for (const vm of members) groups.set(vm, members)
  }
  return [...new Set(groups.values())].map(members => {
    const volumes = [...members].filter(canFailOver).sort((one, other) => (one.id < other.id ? -1 : 1)) as [Volume]
    const followed = volumes.filter(({ standbySeconds }) => standbySeconds !== undefined)
    return {
      volumes,
      followed,
      guests: [...members].filter(isGuest),
      node: volumes[0].parent,
      everySeconds: Math.min(...volumes.map(({ standbySeconds = STANDBY_SECONDS_MAX }) => standbySeconds)),
      sites: sitesOf(
        volumes.flatMap(({ id }) => byVolume.get(id) ?? []),
        followed,
        view
      )
    }
  })
}

/**
 * The volumes and containers that run together with a volume. Normally the mounts tell that. While there is no
 * container, or the node is lost, the group that the standbys have recorded counts too.
 */
function partnersOf(volume: Volume, standbys: readonly Standby[], view: PlacementView): readonly Vm[] {
  const present = groupOf(volume, view)
  if (present.length > 0 && isReachable(volume.parent, view)) return present
  const earlier = standbys
    .flatMap(one => linkOf(one).group)
    .flatMap(id => view.vms.get(id) ?? [])
    .filter(({ parent, standbySeconds }) => parent === volume.parent && standbySeconds !== undefined)
  return [volume, ...present, ...earlier]
}

function sitesOf(all: readonly Standby[], followed: readonly Volume[], view: PlacementView): readonly Site[] {
  return [...Map.groupBy(all, ({ parent }) => parent)]
    .flatMap(([node, standbys]): Site[] => {
      const host = view.hosts.get(node)
      const times = standbys.filter(wasCompleted).flatMap(one => receivedAtOf(one, view) ?? [])
      const isComplete = times.length === standbys.length && followed.every(one => standbyAt({ standbys }, one))
      return host === undefined ? [] : [{ host, standbys, receivedAt: isComplete ? Math.min(...times) : null }]
    })
    .sort((one, other) => (other.receivedAt ?? -1) - (one.receivedAt ?? -1) || (one.host.id < other.host.id ? -1 : 1))
}

/** Whether one reachable node has all volumes intact and none is moving, so that new standbys could be made. */
export const canBeCopied = ({ volumes, node }: StandbyGroup, view: PlacementView): boolean =>
  volumes.every(vm => vm.parent === node && permits(vm, 'replicate') && matchesInstallation(vm, currentFact(vm, view)))

/** The restores and promotions that concern these volumes, or those of these containers. */
export const setsOf = (vms: readonly Vm[], view: PlacementView): readonly RowSet[] =>
  setsIn(view).filter(({ names }) => vms.some(vm => [vm.name, ...mountedBy(vm)].some(name => names.has(name))))

/** Why the transfers to a node fail; empty if it does not say so. */
export const transferFailure = ({ host, standbys }: Site, view: PlacementView): string =>
  host.reachable
    ? (standbys.map(one => currentFact(one, view)?.problem).find(Boolean) ?? '')
    : `${host.name} is unreachable`
