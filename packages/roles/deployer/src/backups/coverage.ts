/** Which data of an application has no backup, and which of its volumes can still get the default schedule. Pure. */
import {
  backupKeyOf,
  GUEST_KINDS,
  isHostData,
  lifeOf,
  PROTECTION_FEATURE,
  protectedFileMiB,
  serviceMounts,
  wasEverPlaced,
  whyRefused
} from '@hivemind/contracts'
import type { MemberRow, ResourceRow } from '@hivemind/role'
import { formatSize } from '@hivemind/system'
import * as z from 'zod'
import type { UnsavedData } from '../problem-types.ts'
import type { Application } from '../state/applications.ts'
import { currentRelease, isUnderway } from '../state/history.ts'
import { volumeResource } from '../state/names.ts'
import { listOf, type Snapshot } from '../state/snapshot.ts'
import { awaitsFirstStart } from '../state/stops.ts'
import { writersOf } from '../written-files/writers.ts'
import {
  type BackupTerms,
  hasDefault,
  hasSchedule,
  isExempt,
  ownVolumeRow,
  takesDefault,
  termsOf,
  volumesWithData
} from './default-schedule.ts'

/** The report of a node on one backup has room for no more volumes. */
export const SCHEDULED_VOLUMES_MAX = 24

const diskFact = z.object({ sizeMiB: z.int().default(0), isProtected: z.boolean().default(false) })

/** Whether the node of a volume reports that it has the format which allows snapshots. */
export const isConverted = (row: ResourceRow, snapshot: Snapshot): boolean =>
  diskFact.safeParse(snapshot.factOf(row)).data?.isProtected === true

export const usersOf = (volume: string, { services }: BackupTerms) =>
  services.filter(({ spec }) => spec.volumes.some(({ name, external }) => name === volume && !external))

/** The nodes that a volume may get, now or in a drain. */
export const possibleNodes = (volume: string, terms: BackupTerms, snapshot: Snapshot): readonly MemberRow[] =>
  [...new Set(usersOf(volume, terms).flatMap(({ spec }) => snapshot.eligibleNodes(spec)))].filter(node =>
    snapshot.runsContainers(node)
  )

/** The space that the default may take. A node keeps its floor for updates and restores. */
export function spareMiB(node: string, storage: string, snapshot: Snapshot): number {
  const { freeMiB = 0, floorMiB = 0 } = snapshot.storageOf(node, storage) ?? {}
  return Math.max(0, freeMiB - floorMiB)
}

export interface PendingVolume {
  readonly row: ResourceRow
  readonly name: string
  /** The services that stop for its conversion. */
  readonly pauses: readonly string[]
}

export interface Coverage {
  readonly takesDefault: boolean
  readonly hasSchedules: boolean
  /** The volumes that get the default schedule when it is their turn. */
  readonly pending: readonly PendingVolume[]
  /** What stays without a backup, although the file does not say `backup: none`. */
  readonly unsaved: readonly UnsavedData[]
}

/** @param isOn - whether the default schedule is on */
export function coverageOf(application: Application, snapshot: Snapshot, isOn = hasDefault(snapshot)): Coverage {
  const { name: app } = application.row
  const terms = termsOf(application, currentRelease(application.app))
  const pending: PendingVolume[] = []
  const unsaved: UnsavedData[] = []
  if (isExempt(terms) || application.app.removing) return { takesDefault: false, hasSchedules: false, pending, unsaved }

  const volumes = volumesWithData(terms).map(volume => ({
    ...volume,
    row: volume.external
      ? snapshot.find(GUEST_KINDS.guest, volumeResource(app, volume))
      : ownVolumeRow(app, volume.name, snapshot)
  }))
  const scheduled = volumes.filter(({ row, external }) => !external && hasSchedule(row)).length
  for (const { name, external, row } of volumes) {
    const isNamed = !external && Object.hasOwn(terms.backups ?? {}, name)
    if (row === undefined || isNamed || hasSchedule(row) || !wasEverPlaced(lifeOf(row))) continue
    if (external) unsaved.push({ type: 'external', name })
    else if (!takesDefault(terms)) unsaved.push({ type: 'unscheduled', name })
    else if (!isOn) unsaved.push({ type: 'default-off', name })
    else {
      const why =
        scheduled + pending.length >= SCHEDULED_VOLUMES_MAX
          ? `the default covers at most ${SCHEDULED_VOLUMES_MAX} volumes of an application`
          : conversionObstacle(name, row, { application, terms, snapshot })
      const users = isConverted(row, snapshot) ? [] : usersOf(name, terms).filter(({ spec }) => !spec.job)
      if (why === null) pending.push({ row, name, pauses: users.map(user => user.name) })
      else unsaved.push({ type: 'unconverted', name, why })
    }
  }
  const paths = terms.services.flatMap(({ spec }) => serviceMounts(spec).filter(isHostData)).map(backupKeyOf)
  for (const name of new Set(paths)) if (!terms.unsaved?.includes(name)) unsaved.push({ type: 'host-path', name })
  unsaved.push(...dataOutsideVolumes(application, snapshot))
  return { takesDefault: isOn && takesDefault(terms), hasSchedules: scheduled > 0, pending, unsaved }
}

function dataOutsideVolumes(application: Application, snapshot: Snapshot): readonly UnsavedData[] {
  const found = writersOf(application, snapshot).flatMap(({ replica: { service }, written }) =>
    written.map(({ path, isFile }) => ({ type: 'written' as const, name: path, service, isFile }))
  )
  return [...new Map(found.map(one => [`${one.service}:${one.name}`, one])).values()]
}

interface Situation {
  readonly application: Application
  readonly terms: BackupTerms
  readonly snapshot: Snapshot
}

const sizeText = (mib: number): string => formatSize(mib * 1_048_576)

/** Why a volume cannot get the default schedule now; null if it can. */
function conversionObstacle(
  name: string,
  row: ResourceRow,
  { application, terms, snapshot }: Situation
): string | null {
  const node = snapshot.view.members.find(({ id }) => id === row.parent)
  const fact = diskFact.safeParse(snapshot.factOf(row)).data
  if (node?.reachable !== true || fact === undefined) return 'its node does not report'
  const refusal = whyRefused(lifeOf(row), 'backup')
  if (refusal !== null) return refusal
  const unable = [node, ...possibleNodes(name, terms, snapshot)].find(one => !snapshot.offers(one, PROTECTION_FEATURE))
  if (unable !== undefined) return `${unable.name} lacks btrfs or restic`
  if (fact.isProtected) return null
  if (isUnderway(application.app) && !awaitsFirstStart(application.app)) return 'a rollout is underway'
  const [disk] = listOf<{ readonly sizeMiB: number }>(row.definition['disks'])
  const neededMiB = protectedFileMiB(Math.max(fact.sizeMiB, disk?.sizeMiB ?? 0))
  const freeMiB = spareMiB(node.id, String(row.definition['storage']), snapshot)
  return neededMiB <= freeMiB
    ? null
    : `its conversion needs ${sizeText(neededMiB)}, and ${node.name} can spare ${sizeText(freeMiB)}`
}
