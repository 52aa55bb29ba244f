/** What `volume list` says about backups: when a volume was last saved, and its repository last read back. Pure. */
import { BACKUP_RECORD, BACKUP_REPOSITORY, newestBackupFirst, readRows } from '@hivemind/contracts'
import type { ResourceRow } from '@hivemind/role'

export interface BackupStatus {
  readonly backedUpAt: number
  readonly readBackAt: number | null
  readonly isBackupDamaged: boolean
  /** The same for people. */
  readonly saved: string
  readonly checked: string
}

export function ageText(at: number, now: number): string {
  const minutes = Math.round((now - at) / 60_000)
  if (minutes < -1) return 'misdated'
  if (minutes < 120) return `${Math.max(0, minutes)} min ago`
  return minutes < 48 * 60 ? `${Math.round(minutes / 60)} h ago` : `${Math.round(minutes / 1_440)} days ago`
}

/** By the name of each volume that has a backup. */
export function backupStatuses(rows: readonly ResourceRow[], now: number): ReadonlyMap<string, BackupStatus> {
  const healths = new Map(readRows(BACKUP_REPOSITORY, rows).map(({ definition: one }) => [one.subject, one.health]))
  const oldestFirst = readRows(BACKUP_RECORD, rows)
    .map(({ row, definition }) => ({ ...definition, changedIndex: row.changedIndex ?? 0 }))
    .sort(newestBackupFirst)
    .reverse()
  return new Map(
    oldestFirst.flatMap(({ subject, at, parts }) => {
      const { readAt = null, damage } = healths.get(subject) ?? {}
      const isBackupDamaged = damage !== undefined
      const checked = isBackupDamaged ? 'damaged' : readAt === null ? 'not yet' : ageText(readAt, now)
      const status = { backedUpAt: at, readBackAt: readAt, isBackupDamaged, saved: ageText(at, now), checked }
      return parts.filter(({ type }) => type === 'volume').map(({ name }) => [name, status] as const)
    })
  )
}
