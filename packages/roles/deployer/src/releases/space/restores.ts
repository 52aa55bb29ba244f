/**
 * Refuses a restore that does not fit. It keeps the volumes that it replaces, so it frees nothing, but it may use the
 * floor. `placement` warns of the same shortage in advance. Pure.
 */
import { GUEST_KINDS, protectedFileMiB, type ReplacedReplica, type SpaceNeed, spaceShortage } from '@hivemind/contracts'
import type { MemberRow, ResourceRow } from '@hivemind/role'
import { someOf } from '../../lists.ts'
import { colocatedGroups } from '../../state/colocation.ts'
import type { ScaledService } from '../../state/history.ts'
import { volumeResource } from '../../state/names.ts'
import { listOf, type Snapshot } from '../../state/snapshot.ts'
import { demandsOf, diskMiBOf, needsOf, nodesOf, STORAGE, sum } from './demands.ts'
import { sizeText } from './fit.ts'

export interface RestoredVolume {
  /** Its name in the Compose file. */
  readonly name: string
  readonly draft: Pick<ResourceRow, 'name' | 'definition'>
}

export interface Restore {
  readonly app: string
  readonly volumes: readonly RestoredVolume[]
  /** With the numbers of replicas that run. */
  readonly services: readonly ScaledService[]
  /** Whether it makes a new application, all of whose services need disks. */
  readonly isCopy: boolean
}

export function restoreRefusals(restore: Restore, snapshot: Snapshot): readonly string[] {
  const volumes = restore.volumes.filter(({ draft }) => draft.definition['storage'] === STORAGE)
  const usable = snapshot.view.members.filter(node => snapshot.takesGuests(node) && !snapshot.isLeaving(node))
  const freeMiB = new Map(usable.map(({ id, name }) => [name, snapshot.storageOf(id, STORAGE)?.freeMiB]))
  const freeMiBOf = (node: string): number => freeMiB.get(node) ?? Infinity
  const needs = restoreNeeds({ ...restore, volumes }, usable, snapshot)
  const shortage = spaceShortage(
    needs.map(need => ({ ...need, nodes: need.nodes.filter(node => freeMiB.has(node)) })),
    freeMiBOf
  )
  if (shortage === undefined) return []
  const purpose = someOf(volumes.map(({ name }) => `the volume ${name}`)) || 'its replicas'
  const spaces = someOf(shortage.nodes.map(node => `${node} has ${sizeText(freeMiBOf(node))} free`))
  return [
    `it needs ${sizeText(shortage.neededMiB)} of disk for ${purpose}, but ${spaces}. Free or add ${shortage.addition}`
  ]
}

const mountedBy = (app: string, services: readonly ScaledService[]): readonly string[] =>
  services.flatMap(({ spec }) => spec.volumes.map(mount => volumeResource(app, mount)))

function restoreNeeds(restore: Restore, usable: readonly MemberRow[], snapshot: Snapshot): readonly SpaceNeed[] {
  const { app, volumes, services, isCopy } = restore
  const volumesOf = (group: readonly ScaledService[]): readonly RestoredVolume[] =>
    volumes.filter(({ draft }) => mountedBy(app, group).includes(draft.name))
  const { restored = [], others = [] } = Object.groupBy(colocatedGroups(services), group =>
    volumesOf(group).length > 0 ? 'restored' : 'others'
  )
  const mounted = new Set(volumesOf(services))
  const parts = [
    ...restored.map(group => ({ app, isCopy, services: group, volumes: volumesOf(group) })),
    ...volumes.filter(one => !mounted.has(one)).map(one => ({ app, isCopy, services: [], volumes: [one] }))
  ]
  const starting = isCopy ? others.flat().filter(({ spec }) => !spec.job) : []
  const added = starting.map(one => ({ ...one, added: one.replicas }))
  return [
    ...parts.map(part => groupNeed(part, usable, snapshot)),
    ...needsOf(demandsOf(app, added, undefined, snapshot))
  ]
}

/** A volume of the group that is not replaced keeps the others on its node. */
function groupNeed({ app, services, volumes }: Restore, usable: readonly MemberRow[], snapshot: Snapshot): SpaceNeed {
  const nodeOf = (volume: string): string | undefined => {
    const { parent } = snapshot.find(GUEST_KINDS.guest, volume) ?? {}
    return usable.find(({ id }) => id === parent)?.name
  }
  const replaced = volumes.map(({ draft }) => draft.name)
  const staying = mountedBy(app, services).filter(name => !replaced.includes(name))
  const anchor = staying.map(nodeOf).find(Boolean)
  const allowed = services.map(service => new Set(nodesOf([service], snapshot)))
  const nodes = usable.filter(node => allowed.every(set => set.has(node))).map(({ name }) => name)
  return {
    nodes: anchor === undefined ? nodes : [anchor],
    home: replaced.map(nodeOf).find(Boolean),
    sizeMiB: sum(volumes.map(({ draft }) => newFileMiB(draft.definition))),
    replicas: services.flatMap(service => replicasOf(app, service, snapshot))
  }
}

const firstSizeMiB = (definition: ResourceRow['definition']): number =>
  sum(listOf<{ readonly sizeMiB: number }>(definition['disks']).map(disk => disk.sizeMiB))

function newFileMiB(definition: ResourceRow['definition']): number {
  const hasHeadroom = ['restored', 'backup', 'standbySeconds'].some(field => definition[field] !== undefined)
  return hasHeadroom ? protectedFileMiB(firstSizeMiB(definition)) : firstSizeMiB(definition)
}

/** The present replicas of a service, or else those that it is going to get. */
function replicasOf(app: string, { name, spec, replicas }: ScaledService, snapshot: Snapshot): ReplacedReplica[] {
  const present = snapshot.replicasOf(app).filter(({ service }) => service === name)
  if (present.length === 0 && !spec.job)
    return Array(replicas).fill({ sizeMiB: diskMiBOf(spec, snapshot), node: undefined, isJob: false })
  return present.map(({ row, isJob }) => ({
    sizeMiB: firstSizeMiB(row.definition),
    node: snapshot.view.members.find(({ id }) => id === row.parent)?.name,
    isJob
  }))
}
