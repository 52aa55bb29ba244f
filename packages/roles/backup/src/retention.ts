/**
 * Which backups have expired. Only periods that have a backup count, so nothing expires while no new ones arrive. The
 * log decides this and not restic, because any node with the password can add snapshots with any time. Pure.
 */
import type { Config } from './config.ts'
import { keptBeforeReleases } from './release-snapshots.ts'
import { type Backup, CLUSTER, isRegular, newestWith, type Subject } from './view.ts'

export const MINUTE_MS = 60_000
export const HOUR_MS = 60 * MINUTE_MS
export const DAY_MS = 24 * HOUR_MS

/** In UTC. Weeks begin on Monday, and 1970 began on a Thursday. */
const PERIODS: ReadonlyArray<readonly [keyof Config & `keep${string}`, (at: number) => number | string]> = [
  ['keepLast', at => at],
  ['keepHourly', at => Math.floor(at / HOUR_MS)],
  ['keepDaily', at => Math.floor(at / DAY_MS)],
  ['keepWeekly', at => Math.floor((at / DAY_MS + 3) / 7)],
  ['keepMonthly', at => new Date(at).toISOString().slice(0, 7)]
]

export const RETENTION_SETTINGS = PERIODS.map(([setting]) => setting)

/**
 * By time and not by the log, so that a record which a wrong clock has dated back does not displace a period's last.
 */
const latestOf = (backups: readonly Backup[]): Backup => backups.reduce((best, one) => (one.at > best.at ? one : best))

export function expiredBackups(subject: Subject, config: Config): Backup[] {
  const { backups, images, restoring } = subject
  const [last] = backups
  // The cluster's backups from before a new recovery key or a repair leave the list, but stay in their repository.
  const isOfOldKey = ({ parts }: Backup): boolean => subject.name === CLUSTER && parts[0]?.name !== last?.parts[0]?.name
  const candidates = backups.filter(backup => isRegular(backup) && !isOfOldKey(backup))
  const retained = new Set(
    PERIODS.flatMap(([setting, periodOf]) =>
      [...Map.groupBy(candidates, ({ at }) => periodOf(at)).values()].slice(0, config[setting]).map(latestOf)
    )
  )
  for (const backup of keptBeforeReleases(subject)) retained.add(backup)
  // A machine that was removed needs its kernel when it is restored.
  const keepsImages = subject.name.startsWith('vm/')
  const isNeeded = (backup: Backup): boolean =>
    backup.parts.some(
      ({ type, name, snapshot }) =>
        restoring.includes(snapshot) ||
        (newestWith(subject, name) === backup && (type === 'volume' || keepsImages || images.kept.includes(name)))
    )
  return backups.filter(backup => !retained.has(backup) && !isNeeded(backup))
}
