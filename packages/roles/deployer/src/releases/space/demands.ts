/**
 * The disk space that services have yet to reserve, and the nodes on which it can be. Pure.
 *
 * This is a lower bound, because a release is refused by it. It leaves out images, and assumes that replicas share as
 * many disks as they may.
 */
import {
  GUEST_KINDS,
  NO_MEMORY,
  protectedFileMiB,
  type ReplicaFields,
  type ServiceSpec,
  SHARED_DISK_REPLICAS_MAX,
  type SpaceNeed
} from '@hivemind/contracts'
import type { MemberRow, ResourceRow } from '@hivemind/role'
import * as z from 'zod'
import { firstDiskMiB, firstVolumeMiB } from '../../rollout/model/first-sizes.ts'
import { diskReportOf } from '../../rollout/resources/restores.ts'
import { isProtected } from '../../state/applications.ts'
import { colocatedGroups } from '../../state/colocation.ts'
import { type DiskOwner, diskGroupOf } from '../../state/disk-groups.ts'
import { nodesFor } from '../../state/free-memory.ts'
import type { ScaledService } from '../../state/history.ts'
import { volumeResource } from '../../state/names.ts'
import { listOf, type Snapshot } from '../../state/snapshot.ts'
import { isLegacySpec, supportsSharedDisks } from '../../stored.ts'

/** The storage in which the deployer creates volumes and disks. */
export const STORAGE = 'local'

export interface GrowingService extends ScaledService {
  /** How many of its replicas have no disk yet. */
  readonly added: number
}

/** `count` pieces of `sizeMiB`, each of which has to be on one node. */
export interface Demand {
  readonly services: readonly string[]
  readonly sizeMiB: number
  readonly count: number
  /** Empty if the release does not depend on the present nodes for it, as with a standby or a pool. */
  readonly nodes: readonly MemberRow[]
}

export const sum = (amounts: readonly number[]): number => amounts.reduce((total, one) => total + one, 0)
export const totalMiB = (demands: readonly Demand[]): number => sum(demands.map(one => one.sizeMiB * one.count))

export const needsOf = (demands: readonly Demand[]): readonly SpaceNeed[] =>
  demands.flatMap(({ nodes, sizeMiB, count }) => Array(count).fill({ nodes: nodes.map(({ name }) => name), sizeMiB }))

export function demandsOf(
  app: string,
  services: readonly GrowingService[],
  owner: DiskOwner | undefined,
  snapshot: Snapshot
): readonly Demand[] {
  const groupOf = ({ spec }: GrowingService): string | undefined =>
    supportsSharedDisks(snapshot.view) ? diskGroupOf(app, spec, owner) : undefined
  const running = services.filter(({ replicas, spec }) => replicas > 0 && spec.schedule === undefined)
  const shared = [
    ...Map.groupBy(
      running.filter(({ added }) => added > 0),
      groupOf
    )
  ].flatMap(([group, members]) => (group === undefined ? [] : sharedDemand(group, members, snapshot)))
  const own = colocatedGroups(running.map(one => (groupOf(one) === undefined ? one : { ...one, added: 0 }))).flatMap(
    members => ownDemands(app, members, snapshot)
  )
  return [...own, ...shared].filter(({ sizeMiB, count }) => sizeMiB * count > 0)
}

const namesOf = (services: readonly GrowingService[]): readonly string[] => services.map(({ name }) => name)

export const diskMiBOf = (spec: ServiceSpec, snapshot: Snapshot): number =>
  spec.container.diskMiB ?? firstDiskMiB(spec, snapshot)

/** The nodes that any of these services may get, also those that are unreachable at the moment. */
export function nodesOf(services: readonly ScaledService[], snapshot: Snapshot): readonly MemberRow[] {
  if (services.some(({ spec }) => spec.pool !== undefined)) return []
  const nodes = services.flatMap(({ spec }) => [
    ...snapshot.eligibleNodes(spec),
    ...nodesFor(snapshot, [spec], NO_MEMORY)
  ])
  return [...new Set(nodes)].filter(node => !snapshot.isLeaving(node))
}

function sharedDemand(group: string, services: readonly GrowingService[], snapshot: Snapshot): Demand {
  const { length: present } = snapshot.view.resources.filter(
    row => (row.definition['replica'] as ReplicaFields)?.diskGroup === group && hasFile(row, snapshot)
  )
  const disksFor = (replicas: number): number => Math.ceil(replicas / SHARED_DISK_REPLICAS_MAX)
  return {
    services: namesOf(services),
    nodes: nodesOf(services, snapshot),
    sizeMiB: Math.min(...services.map(({ spec }) => diskMiBOf(spec, snapshot))),
    count: disksFor(present + sum(services.map(({ added }) => added))) - disksFor(present)
  }
}

/** @param members - services that have to be on one node, or a single service whose replicas may be on several */
function ownDemands(app: string, members: readonly GrowingService[], snapshot: Snapshot): readonly Demand[] {
  const services = namesOf(members)
  const nodes = nodesOf(members, snapshot)
  const disks = members.map(({ spec, added }) => ({
    services,
    nodes,
    sizeMiB: diskMiBOf(spec, snapshot),
    count: added
  }))
  const mounts = members.flatMap(({ spec }) => spec.volumes.map(volume => ({ ...volume, grows: !isLegacySpec(spec) })))
  if (mounts.length === 0) return disks
  const volumes = [...new Map(mounts.map(mount => [volumeResource(app, mount), mount]))].map(([name, mount]) => ({
    mount,
    row: snapshot.find(GUEST_KINDS.guest, name)
  }))
  const homes = snapshot.view.members.filter(({ id }) => volumes.some(({ row }) => row?.parent === id))
  const needs = volumes.map(({ mount, row }) => volumeNeed(mount, row, snapshot))
  const sizeMiB = totalMiB(disks) + sum(needs.map(({ ownMiB }) => ownMiB))
  return [
    { services, sizeMiB, count: 1, nodes: homes.length > 0 ? homes : nodes },
    { services, sizeMiB: sum(needs.map(({ standbyMiB }) => standbyMiB)), count: 1, nodes: [] }
  ]
}

type Mount = ServiceSpec['volumes'][number] & { readonly grows: boolean }

const diskFact = z
  .object({ sizeMiB: z.int().default(0), isProtected: z.boolean().default(false) })
  .catch({ sizeMiB: 0, isProtected: false })

/** The size of a volume or of a replica's disk. The log has only the first size of one that has grown. */
export const sizeMiBOf = (row: ResourceRow, snapshot: Snapshot): number =>
  Math.max(
    diskFact.parse(snapshot.factOf(row)).sizeMiB,
    ...listOf<{ readonly sizeMiB: number }>(row.definition['disks']).map(({ sizeMiB }) => sizeMiB)
  )

/** The space that a volume reserves on its node, with the headroom for its snapshots. */
export function fileMiBOf(row: ResourceRow, snapshot: Snapshot): number {
  const sizeMiB = sizeMiBOf(row, snapshot)
  return diskFact.parse(snapshot.factOf(row)).isProtected ? protectedFileMiB(sizeMiB) : sizeMiB
}

/** A node that does not report is assumed to have the file. */
export const hasFile = (row: ResourceRow | undefined, snapshot: Snapshot): boolean =>
  row !== undefined && row.parent !== '' && diskReportOf(row, snapshot)?.install !== 0

/** What an earlier release has ordered counts as reserved, so that a volume that cannot grow holds up no later one. */
function volumeNeed(mount: Mount, row: ResourceRow | undefined, snapshot: Snapshot) {
  const { storage = STORAGE, backup, standbySeconds } = row?.definition ?? {}
  if (mount.external || storage !== STORAGE) return { ownMiB: 0, standbyMiB: 0 }
  const fact = diskFact.parse(row && snapshot.factOf(row))
  const presentMiB = row === undefined ? 0 : sizeMiBOf(row, snapshot)
  const wantedMiB = Math.max(presentMiB, mount.sizeMiB ?? 0) || firstVolumeMiB(mount, snapshot)
  const wasProtected = fact.isProtected || (backup ?? standbySeconds) !== undefined
  const fileMiB = (sizeMiB: number): number =>
    wasProtected || isProtected(mount) ? protectedFileMiB(sizeMiB) : sizeMiB
  // A conversion makes a new file beside the old one.
  const keepsFile = hasFile(row, snapshot) && (wasProtected || !isProtected(mount))
  const ownMiB = fileMiB(wantedMiB) - (keepsFile ? fileMiB(presentMiB) : 0)
  if (mount.standbySeconds === undefined) return { ownMiB, standbyMiB: 0 }
  return { ownMiB, standbyMiB: standbySeconds === undefined ? fileMiB(wantedMiB) : ownMiB }
}
