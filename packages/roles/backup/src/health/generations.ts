/**
 * Which repository of a subject takes its new backups. A repair changes nothing in a damaged repository, but begins the
 * next *generation* beside it. Each has a secret of its own, so a record still leads to the one that has its data.
 */
import type { RepositoryAccess, RepositoryHealth } from '@hivemind/contracts'
import { clusterAccess, clusterFolder, folderOf } from '@hivemind/system/restic'
import { accessTo, secretOf, type Target } from '../target.ts'
import { type Backup, CLUSTER, hasData, type Subject } from '../view.ts'

/** Here and below, only the cluster's own repository depends on the recovery key. */
export const firstFolderOf = ({ name }: Subject, recoveryKey: string): string =>
  name === CLUSTER ? clusterFolder(recoveryKey) : name

export function healthOf(subject: Subject, recoveryKey: string): RepositoryHealth | undefined {
  const health = subject.repository?.health
  return health?.firstFolder === firstFolderOf(subject, recoveryKey) ? health : undefined
}

export const generationOf = (subject: Subject, recoveryKey = ''): number =>
  healthOf(subject, recoveryKey)?.generation ?? 1

export const presentFolder = (subject: Subject, recoveryKey = ''): string =>
  folderOf(firstFolderOf(subject, recoveryKey), generationOf(subject, recoveryKey))

export const presentSecret = (subject: Subject): string => secretOf(presentFolder(subject))

export const presentAccess = (target: Target, subject: Subject, recoveryKey: string): RepositoryAccess =>
  subject.name === CLUSTER
    ? clusterAccess(target, recoveryKey, generationOf(subject, recoveryKey))
    : accessTo(target, subject.name, generationOf(subject))

/** The backups that should be in the present repository. */
export function presentBackups(subject: Subject, recoveryKey = ''): Backup[] {
  const folder = presentFolder(subject, recoveryKey)
  const secret = presentSecret(subject)
  return subject.backups.filter(one =>
    subject.name === CLUSTER ? one.parts[0]?.name === folder : one.secret === secret
  )
}

/** Whether all backups of a subject's data are in repositories that were given up as damaged. */
export const hasOnlyDamagedBackups = (subject: Subject): boolean =>
  subject.name !== CLUSTER && subject.backups.some(hasData) && !presentBackups(subject).some(hasData)
