/** Tells damage from an outage, and writes what is known about a repository into the log. */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { DAMAGE_CAUSE_MAX, type RepositoryAccess, type RepositoryHealth } from '@hivemind/contracts'
import { isDamaged, isMissing, ResticError } from '@hivemind/system/restic'
import { DAY_MS } from '../retention.ts'
import type { Subject } from '../view.ts'
import type { BackupContext } from '../worker.ts'
import { firstFolderOf } from './generations.ts'

/** Whether an error about a repository that has backups means that some of its files are wrong or gone. */
export function showsDamage(error: unknown, { repository }: RepositoryAccess): boolean {
  // A folder that is absent as a whole may be on a disk that is not mounted.
  if (isMissing(error)) return repository.startsWith('s3:') || existsSync(join(repository, 'keys'))
  // Passwords are derived and never typed, so it is the repository's key that is wrong.
  return isDamaged(error) || (error instanceof ResticError && error.reason === 'password')
}

export const damageOf = (cause: string, isConfirmed = false): RepositoryHealth['damage'] => ({
  cause: cause.slice(0, DAMAGE_CAUSE_MAX),
  isConfirmed
})

export const newHealth = (subject: Subject, recoveryKey: string, now: number, generation = 1): RepositoryHealth => ({
  firstFolder: firstFolderOf(subject, recoveryKey),
  generation,
  dueAt: now + DAY_MS
})

export async function writeHealth(
  { resources }: BackupContext,
  { name, repository }: Subject,
  health: RepositoryHealth,
  reason: string
): Promise<void> {
  if (repository === undefined) throw new Error(`${name} has no repository`)
  await resources.change(repository, ({ definition }) => ({ definition: { ...definition, health } }), { reason })
}
