/**
 * Which repository of a subject takes its new backups. A repair changes nothing in a damaged repository, but begins the
 * next *generation* beside it, and a new recovery key begins again with the first generation (`rotation.ts`). Each
 * repository has a secret of its own, so a record still leads to the one that has its data.
 */
import type { RepositoryAccess, RepositoryHealth } from '@hivemind/contracts'
import { clusterAccess, clusterFolder, folderOf } from '@hivemind/system/restic'
import { accessTo, type Place, secretOf, type Target } from '../target.ts'
import { type Backup, CLUSTER, hasData, type Subject } from '../view.ts'

/** Here and below, only the cluster needs the recovery key. For other subjects, the log says which key is in use. */
export function firstFolderOf({ name, repository }: Subject, recoveryKey: string): string {
  if (name === CLUSTER) return clusterFolder(recoveryKey)
  return repository?.keyId === undefined ? name : `${name}@${repository.keyId}`
}

export function healthOf(subject: Subject, recoveryKey: string): RepositoryHealth | undefined {
  const health = subject.repository?.health
  return health?.firstFolder === firstFolderOf(subject, recoveryKey) ? health : undefined
}

export const generationOf = (subject: Subject, recoveryKey = ''): number =>
  healthOf(subject, recoveryKey)?.generation ?? 1

export const presentFolder = (subject: Subject, recoveryKey = ''): string =>
  folderOf(firstFolderOf(subject, recoveryKey), generationOf(subject, recoveryKey))

export const presentSecret = (subject: Subject): string => secretOf(presentFolder(subject))

export const presentPlace = (subject: Subject): Place => ({
  folder: presentFolder(subject),
  keyId: subject.repository?.keyId
})

export type FormerPlace = Place & { readonly isDamaged: boolean }

/** The repositories that take no new backups, the newest first. */
export function formerPlaces(subject: Subject): FormerPlace[] {
  const { keyId, earlier = [] } = subject.repository ?? {}
  const repaired = Array.from({ length: generationOf(subject) - 1 }, (_, index) => ({
    folder: folderOf(firstFolderOf(subject, ''), index + 1),
    keyId,
    isDamaged: true
  }))
  return [...repaired.reverse(), ...earlier]
}

export const allPlaces = (subject: Subject): Place[] =>
  subject.name === CLUSTER ? [] : [presentPlace(subject), ...formerPlaces(subject)]

export function backupsIn({ backups }: Subject, { folder }: Place): Backup[] {
  const secret = secretOf(folder)
  return backups.filter(one => one.secret === secret)
}

export const presentAccess = (target: Target, subject: Subject, recoveryKey: string): RepositoryAccess =>
  subject.name === CLUSTER
    ? clusterAccess(target, recoveryKey, generationOf(subject, recoveryKey))
    : accessTo(target, subject.name, presentPlace(subject))

/** The backups that should be in the present repository. */
export function presentBackups(subject: Subject, recoveryKey = ''): Backup[] {
  if (subject.name !== CLUSTER) return backupsIn(subject, presentPlace(subject))
  const folder = presentFolder(subject, recoveryKey)
  return subject.backups.filter(({ parts }) => parts[0]?.name === folder)
}

/** Whether all backups of a subject's data are in repositories that were given up as damaged. */
export function hasOnlyDamagedBackups(subject: Subject): boolean {
  if (subject.name === CLUSTER || !subject.backups.some(hasData)) return false
  const sound = [presentPlace(subject), ...formerPlaces(subject).filter(({ isDamaged }) => !isDamaged)]
  return !sound.some(place => backupsIn(subject, place).some(hasData))
}
