/**
 * What `secret rotate` means for the repositories of volumes and machines. An old recovery key opens an old backup of
 * the cluster, and with it every password of that time. So each subject moves to a new folder, whose password is
 * derived from the new key. The cluster keeps the old passwords for as long as it lists a backup that needs them. Pure.
 */
import { keyIdOf } from '@hivemind/system/restic'
import { awaitingUpload } from '../release-snapshots.ts'
import { seedOf, type Target } from '../target.ts'
import { type BackupView, CLUSTER, type Subject } from '../view.ts'
import { backupsIn, type FormerPlace, formerPlaces, presentPlace } from './generations.ts'

/** This many of the newest seeds stay even if the log does not use them, because a worker may be about to. */
const RECENT_SEEDS = 10

/** @returns the same object if the target has the seed of that key, or if folders cannot change yet */
export function withSeedOf(recoveryKey: string, target: Target, { subjects, changesFolders }: BackupView): Target {
  const { seed, laterSeeds = [] } = target
  const keyId = keyIdOf(recoveryKey)
  if (!changesFolders || seed === seedOf(recoveryKey) || laterSeeds.some(([id]) => id === keyId)) return target
  const places = Object.values(subjects).flatMap(subject => [presentPlace(subject), ...formerPlaces(subject)])
  const used = new Set(places.map(place => place.keyId))
  const kept = laterSeeds.filter(([id], index) => used.has(id) || index >= laterSeeds.length - RECENT_SEEDS)
  return { ...target, laterSeeds: [...kept, [keyId, seedOf(recoveryKey)]] }
}

/**
 * The ID of the key to which a subject must move before it saves anything; undefined if it stays. A subject with
 * nothing to save stays, so that its backups are still read back and pruned.
 */
export function dueKeyId(subject: Subject, { laterSeeds }: Target): string | undefined {
  const [keyId] = laterSeeds?.at(-1) ?? []
  const savesMore = subject.sources.length + subject.images.serving.length + awaitingUpload(subject).length > 0
  return subject.name !== CLUSTER && savesMore && keyId !== subject.repository?.keyId ? keyId : undefined
}

/** The field `earlier` of a subject's repository after it has moved to a new key. */
export const placesLeftBy = (subject: Subject, isDamaged: boolean): FormerPlace[] =>
  subject.repository === undefined ? [] : [{ ...presentPlace(subject), isDamaged }, ...formerPlaces(subject)]

/** The folders of earlier keys whose last backup has expired. */
export const emptiedFolders = (subject: Subject): string[] =>
  (subject.repository?.earlier ?? []).filter(place => backupsIn(subject, place).length === 0).map(one => one.folder)
