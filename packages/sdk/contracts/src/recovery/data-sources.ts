/**
 * Finds what exists of a volume's data: its disk, kept disks, a standby and a backup. `advice.ts` chooses
 * among them. Pure.
 */
import * as z from 'zod'
import { type GuestRow, replacedIn, replacementSets } from '../guests/replacement.ts'
import { APPLICATION_TAG, GUEST_KINDS } from '../guests/replica.ts'
import { type Backup, backupsOf } from '../guests/restore.ts'
import { volumeResourceName } from '../life-cycle/names.ts'
import { lifeOf } from '../life-cycle/record.ts'
import { matchesInstallation } from '../life-cycle/reports.ts'
import { hasDisks, linkOf, wasCompleted, wasEverPlaced, wasGivenToNode } from '../life-cycle/state.ts'
import { isMisdated } from '../storage/backup.ts'
import { receivedFact } from '../storage/standby.ts'

/** Stands in for a standby's time that lies in the future, which would say that nothing is lost. */
export const MISDATED_TRANSFER = 'the last transfer (a wrong clock hides its time)'

export interface ReportingNode {
  readonly id: string
  readonly name: string
  readonly reachable: boolean
  readonly isDraining?: boolean | undefined
  readonly failedAt?: number | undefined
  /** What it has last reported about its guests. */
  readonly facts: Readonly<Record<string, unknown>> | undefined
}

export interface ClusterData {
  readonly resources: readonly GuestRow[]
  readonly nodes: readonly ReportingNode[]
  readonly now: number
  /** A pure package has no calendar. */
  readonly formatMoment: (at: number) => string
}

export interface VolumeIdentifier {
  /** As in `volume list`. */
  readonly name: string
  /** The application whose `app restore` restores it. */
  readonly app: string | undefined
}

export type OwnDisk =
  /** Its node has it, does not answer, or answers and has no disk that the log describes. */
  | { readonly state: 'intact' | 'unreachable' | 'missing'; readonly node: string }
  /** It has no data yet or was wiped, its node has left the cluster, or the log does not have the volume. */
  | { readonly state: 'blank' | 'lost' | 'removed'; readonly node?: undefined }

export interface KeptDisk {
  readonly id: string
  readonly node: ReportingNode
  readonly wasStandby: boolean
  /** The command that makes it the volume's disk; undefined if it can only get another name. */
  readonly returnsBy: 'adopt' | 'undo' | undefined
}

export interface StandbyCopy {
  readonly node: ReportingNode
  /** The time up to which it has the data; undefined if its node has not told, or a wrong clock hides it. */
  readonly at: number | undefined
  readonly atText: string
  /** The same for all standbys that are promoted together. */
  readonly group: string
}

export interface BackupCopy extends Pick<Backup, 'name' | 'at'> {
  readonly atText: string
}

export interface DataSources extends VolumeIdentifier {
  readonly disk: OwnDisk
  /** They have no dates. The one that was most likely in use last comes first. */
  readonly kept: readonly KeptDisk[]
  readonly standby: StandbyCopy | undefined
  readonly backup: BackupCopy | undefined
  /** A restore or promotion that has been ordered. A restore is `stuck` once the node of its new disks is away. */
  readonly replacement: 'underway' | 'stuck' | undefined
}

/** A disk that was adopted under another name still has the tag, but no Compose file can mean it. */
export function applicationOfVolume({ name, tags }: Pick<GuestRow, 'name' | 'tags'>): string | undefined {
  const app = tags[APPLICATION_TAG]
  return app !== undefined && name.startsWith(volumeResourceName(`${app}_`)) ? app : undefined
}

/** The ID becomes part of a command that somebody types, so a node must not be able to put other words there. */
const keptReport = z.object({ id: z.string().regex(/^\w{1,128}$/), name: z.string(), deleteAt: z.number() })
const diskReport = z.object({
  state: z.string(),
  install: z.int().default(0),
  problem: z.string().default(''),
  received: receivedFact.optional(),
  kept: z.unknown().optional()
})

const reportOf = ({ id }: GuestRow, node: ReportingNode) => diskReport.safeParse(node.facts?.[id.toLowerCase()]).data
const nodeOf = (row: GuestRow | undefined, { nodes }: ClusterData) => nodes.find(({ id }) => id === row?.parent)
const isStandbyName = (name: string, resource: string): boolean => name.startsWith(`${resource}.standby-`)

const keptIn = (facts: ReportingNode['facts'] = {}) =>
  Object.values(facts)
    .flatMap(fact => (fact as { readonly kept?: unknown } | null)?.kept ?? [])
    .flatMap(kept => keptReport.safeParse(kept).data ?? [])

/** The names of the resources of which a node keeps a disk or a former standby. */
export const keptNamesIn = (facts: ReportingNode['facts']): readonly string[] =>
  keptIn(facts).map(({ name }) => name.replace(/\.standby-\w+$/, ''))

export function dataSourcesOf({ name, app }: VolumeIdentifier, cluster: ClusterData): DataSources {
  const { resources, now } = cluster
  const resource = volumeResourceName(name)
  const row = resources.find(one => one.kind === GUEST_KINDS.guest && one.name === resource)
  const disk = ownDiskOf(row, nodeOf(row, cluster))
  const subject = app === undefined ? `volume/${name}` : `app/${app}`
  const [backup] = backupsOf({ subject, names: [name], now, withUnmounted: true }, resources)
  return {
    name,
    app,
    disk,
    kept: keptDisksOf(resource, row, disk, cluster),
    standby: standbyOf(resource, row, cluster),
    backup: backup && { name: backup.name, at: backup.at, atText: cluster.formatMoment(backup.at) },
    replacement: replacementOf(resource, cluster)
  }
}

function ownDiskOf(row: GuestRow | undefined, node: ReportingNode | undefined): OwnDisk {
  if (row === undefined) return { state: 'removed' }
  const record = lifeOf(row)
  if (!hasDisks(record) || !wasGivenToNode(record)) return { state: 'blank' }
  if (node === undefined) return { state: 'lost' }
  if (!node.reachable) return { state: 'unreachable', node: node.name }
  const { kept, state, install, problem } = reportOf(row, node) ?? {}
  const isMissing = kept !== undefined || (wasCompleted(record) && state === 'stopped' && install === 0)
  // Without a complaint, the report may be from before the node has seen an adoption or a move.
  return { state: isMissing && problem !== '' ? 'missing' : 'intact', node: node.name }
}

function keptDisksOf(resource: string, row: GuestRow | undefined, disk: OwnDisk, cluster: ClusterData): KeptDisk[] {
  const returnOf = (id: string): KeptDisk['returnsBy'] => {
    if (row === undefined || (id === row.id && disk.state !== 'unreachable')) return 'adopt'
    return id === replacedIn(row)?.last?.id ? 'undo' : undefined
  }
  return (
    cluster.nodes
      .flatMap(node => keptIn(node.facts).map(kept => ({ ...kept, node })))
      .filter(({ name }) => name === resource || isStandbyName(name, resource))
      // A node can report any ID, and an adoption would overwrite the resource that has it.
      .filter(({ id, name }) => id === row?.id || !cluster.resources.some(one => one.id === id && one.name !== name))
      // A disk expires a fixed time after `volume remove`, while those that a restore has replaced before never do.
      .sort((one, other) => other.deleteAt - one.deleteAt || one.name.length - other.name.length)
      .map(({ id, name, node }) => ({ id, node, wasStandby: name !== resource, returnsBy: returnOf(id) }))
  )
}

/** Of the complete standbys, the newest one that can be reached, or else the newest. */
function standbyOf(resource: string, row: GuestRow | undefined, cluster: ClusterData): StandbyCopy | undefined {
  const latestAt = Math.min(cluster.now, nodeOf(row, cluster)?.failedAt ?? cluster.now)
  const named = cluster.resources.filter(
    ({ kind, name }) => kind === GUEST_KINDS.guest && isStandbyName(name, resource)
  )
  const copies = named.flatMap((standby): StandbyCopy[] => {
    const record = lifeOf(standby)
    const node = nodeOf(standby, cluster)
    const link = linkOf(record)
    if (link === undefined || node === undefined || !hasDisks(record) || !wasCompleted(record)) return []
    const follows = row === undefined || (link.id === row.id && matchesInstallation(lifeOf(row), link))
    const { at } = reportOf(standby, node)?.received ?? {}
    if (!follows || node.id === row?.parent || (node.reachable && at === undefined)) return []
    const group = link.group.join()
    if (at === undefined || isMisdated(at, latestAt)) return [{ node, group, at: undefined, atText: MISDATED_TRANSFER }]
    return [{ node, group, at, atText: cluster.formatMoment(at) }]
  })
  return copies.sort(
    (one, other) => Number(other.node.reachable) - Number(one.node.reachable) || (other.at ?? 0) - (one.at ?? 0)
  )[0]
}

function replacementOf(resource: string, cluster: ClusterData): DataSources['replacement'] {
  const set = replacementSets(cluster.resources).findLast(one => one.phase !== 'cancelled' && one.names.has(resource))
  if (set === undefined) return undefined
  const isAway = set.members.some(({ row }) => wasEverPlaced(lifeOf(row)) && nodeOf(row, cluster)?.reachable !== true)
  return isAway && set.phase === 'filling' && set.promotion === undefined ? 'stuck' : 'underway'
}
