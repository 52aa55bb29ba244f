/** How the snapshots before releases become backups, and how long these are kept. Pure. */
import { type BackupRecord, isMisdated, newestBackupFirst } from '@hivemind/contracts'
import type { Order } from './steps.ts'
import { type Backup, type BackupView, isRegular, type Job, type LoggedSnapshot, type Subject } from './view.ts'

const KEPT = { count: 5, ms: 7 * 86_400_000 } as const

/** The snapshots that only their nodes have so far, the oldest first. */
export const awaitingUpload = ({ releaseSnapshots, backups }: Subject): LoggedSnapshot[] =>
  releaseSnapshots
    .filter(
      ({ state, release }) => state === 'taken' && !backups.some(({ beforeRelease }) => beforeRelease === release)
    )
    .sort((one, other) => one.release - other.release)

export const uploadedBy = ({ from }: Job, { releaseSnapshots }: Subject): LoggedSnapshot | undefined =>
  releaseSnapshots.find(({ id }) => id === from?.snapshot)

export const uploadOrders = ({ id: snapshot, volumes }: LoggedSnapshot): Order[] =>
  [...Map.groupBy(volumes, ({ node }) => node)].map(([node, there]) => ({
    node,
    guests: there.map(({ id }) => id),
    from: { snapshot, takenAt: there[0]?.takenAt ?? 0 }
  }))

/** What a record says about the moment of its data. */
export type Moment = Pick<BackupRecord, 'at' | 'beforeRelease' | 'olderThanIndex'> & { readonly isAdminOnly?: true }

/** An upload can be late, so its record takes its place behind the backups that were made since the snapshot. */
export function momentOf(snapshot: LoggedSnapshot, { subjects }: BackupView, now: number): Moment {
  const { app, volumes, at, release, orderIndex, isAdminOnly } = snapshot
  // A volume that no release mounts is a subject of its own, and a restore chooses among the backups of both.
  const backups = [`app/${app}`, ...volumes.map(({ name }) => `volume/${name}`)]
    .flatMap(name => subjects[name]?.backups ?? [])
    .sort(newestBackupFirst)
  const next = backups.findLast(
    one => isRegular(one) && one.changedIndex > orderIndex && (one.at >= at || isMisdated(at, now))
  )
  return {
    at,
    beforeRelease: release,
    ...(next && { olderThanIndex: next.changedIndex }),
    ...(isAdminOnly && { isAdminOnly })
  }
}

/** Their age is counted up to the newest backup, so that they too stay while no new backups arrive. */
export function keptBeforeReleases({ backups, releaseSnapshots }: Subject): Backup[] {
  const newestAt = backups.find(isRegular)?.at ?? 0
  // Until the deployer has seen the record, its removal would lead to another upload.
  const needed = releaseSnapshots.filter(({ isPinned, state }) => isPinned || state === 'taken')
  return backups
    .filter(({ beforeRelease }) => beforeRelease !== undefined)
    .filter(
      ({ at, beforeRelease }, index) =>
        (index < KEPT.count && newestAt - at < KEPT.ms) || needed.some(({ release }) => release === beforeRelease)
    )
}
