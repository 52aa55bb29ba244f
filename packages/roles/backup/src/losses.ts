/** What a change takes away from the backups. Pure. */
import type { ProposedChange } from '@hivemind/role'
import type { Config } from './config.ts'
import { expiredBackups } from './retention.ts'
import type { BackupView } from './view.ts'

export function backupLosses(change: ProposedChange<Config>, view: BackupView, config: Config): readonly string[] {
  if (change.type !== 'settings') return []
  return Object.values(view.subjects).flatMap(subject => {
    const expired = new Set(expiredBackups(subject, config))
    const { length } = expiredBackups(subject, change.config).filter(backup => !expired.has(backup))
    return length === 0 ? [] : [`deletes ${length} of the ${subject.backups.length} backups of ${subject.name}`]
  })
}
