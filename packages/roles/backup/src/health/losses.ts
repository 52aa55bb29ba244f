/** What a change takes away from the backups. Pure. */
import type { Loss, ProposedChange } from '@hivemind/role'
import type { Config } from '../config.ts'
import { expiredBackups, RETENTION_SETTINGS } from '../retention.ts'
import type { BackupView } from '../view.ts'

const remedy = 'Keep the present values of the settings that begin with "keep".'

export function backupLosses(change: ProposedChange<Config>, view: BackupView, config: Config): readonly Loss[] {
  if (change.type !== 'settings') return []
  const subjects = Object.values(view.subjects)
  const deletions = subjects.flatMap((subject): Loss[] => {
    const expired = new Set(expiredBackups(subject, config))
    const { length } = expiredBackups(subject, change.config).filter(backup => !expired.has(backup))
    const text = `deletes ${length} of the ${subject.backups.length} backups of ${subject.name}`
    return length === 0 ? [] : [{ kind: 'deletes', name: `backups/${subject.name}`, text, remedy }]
  })
  const lowered = RETENTION_SETTINGS.filter(name => change.config[name] < config[name])
  if (lowered.length === 0 || subjects.every(({ backups }) => backups.length === 0)) return deletions
  const text = `keeps fewer backups, because it lowers ${lowered.join(', ')}`
  return [...deletions, { kind: 'unprotects', name: 'backups', text, remedy }]
}
