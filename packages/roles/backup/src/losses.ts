/** What a change takes away from the backups. Pure. */
import type { Loss, ProposedChange } from '@hivemind/role'
import type { Config } from './config.ts'
import { expiredBackups } from './retention.ts'
import type { BackupView } from './view.ts'

export function backupLosses(change: ProposedChange<Config>, view: BackupView, config: Config): readonly Loss[] {
  if (change.type !== 'settings') return []
  return Object.values(view.subjects).flatMap((subject): Loss[] => {
    const expired = new Set(expiredBackups(subject, config))
    const { length } = expiredBackups(subject, change.config).filter(backup => !expired.has(backup))
    const text = `deletes ${length} of the ${subject.backups.length} backups of ${subject.name}`
    const remedy = 'Keep the present values of the settings that begin with "keep".'
    return length === 0 ? [] : [{ kind: 'deletes', name: `backups/${subject.name}`, text, remedy }]
  })
}
