/**
 * Backups: how the role `hivemind-backup` orders them from hypervisors, and what it records for a restore. Pure.
 *
 * Each subject has a restic repository and a password of its own. A node gets that password only by placement, through
 * a job or a volume that the log puts on it.
 */
import { parseDuration } from '@hivemind/base'
import * as z from 'zod'
import { type DefinitionOf, defineKind } from '../kind.ts'
import { hostNames } from './host-names.ts'

export const BACKUP_ROLE = 'hivemind-backup'

/** The capability of hypervisors that know btrfs and replacements. The log lists it once `upgrade finish` has run. */
export const PROTECTED_VOLUMES = 'hypervisor.protected-volumes/1'

/** The feature of a node that can have protected volumes, and the name of its problem if it cannot. */
export const PROTECTION_FEATURE = 'protected-volumes'

/** The capability of a backup role that turns on the default schedule, and records backups that lack a volume. */
export const DEFAULT_BACKUPS = 'backup.default-schedule/1'

const NAMED_INTERVALS = new Map([
  ['hourly', '1h'],
  ['daily', '1d'],
  ['weekly', '7d']
])
const INTERVAL_MS = { least: 60_000, most: 31 * 86_400_000 } as const

/** @returns NaN if it is no duration */
export function backupIntervalMs(schedule: string): number {
  try {
    return parseDuration(NAMED_INTERVALS.get(schedule) ?? schedule)
  } catch {
    return Number.NaN
  }
}

export const backupSchedule = z
  .string()
  .max(32)
  .refine(
    text => backupIntervalMs(text) >= INTERVAL_MS.least && backupIntervalMs(text) <= INTERVAL_MS.most,
    'expected hourly, daily, weekly, or an interval from 1m to 31d'
  )

/** What a Compose file says about data that needs no backup. */
export const NO_BACKUP = 'none'

/** The name by which a release says `backup: none` about a mount: a key under `volumes`, or a path on the node. */
export const backupKeyOf = (
  mount: { readonly name: string; readonly external?: true | undefined } | { readonly source: string }
): string => ('source' in mount ? mount.source : mount.external ? `external/${mount.name}` : mount.name)

/** What the backups leave out of one application. */
export interface BackupGaps {
  readonly app: string
  /** Whether its volumes get the default schedule. */
  readonly takesDefault: boolean
  readonly hasSchedules: boolean
  /** The volumes that wait for their turn to get the default schedule. */
  readonly pending: readonly string[]
  /** The services that stop while those volumes are converted. */
  readonly pauses: readonly string[]
  /** Set if any data will stay without a backup. */
  readonly problem?: { readonly cause: string; readonly remedy: string }
}

/** The answer of the deployer's ask `backup-gaps`. Without a repository, it tells what the first one would bring. */
export interface BackupCoverage {
  readonly hasRepository: boolean
  readonly applications: readonly BackupGaps[]
}

/** The announcements of the default schedule. Each completes "this ...". */
export const conversionPauses = (applications: readonly BackupGaps[]): string[] =>
  applications
    .filter(({ pauses }) => pauses.length > 0)
    .map(
      ({ app, pauses, pending }) =>
        `stops ${pauses.map(name => `${app}/${name}`).join(', ')} while these volumes are converted for daily ` +
        `backups, one at a time: ${pending.join(', ')}`
    )

/** What is backed up together: an application, a volume that belongs to none, a virtual machine, or the cluster. */
export const backupSubject = z.string().regex(/^(cluster|(app|volume|vm)\/[A-Za-z0-9][\w.-]{0,127})$/)

/** The folder that has all repositories of a cluster. It is shown to people, so it has no place for a password. */
export const backupLocation = z
  .string()
  .max(512)
  .regex(
    /^(s3:(https?:\/\/)?(?!https?:)[\w.:[\]-]+(\/[\w.=-]+)+|sftp:(\w[\w.-]*@)?\w[\w.-]*:\P{Cc}+|\/\P{Cc}+)$/u,
    'expected s3:https://HOST/BUCKET, sftp:USER@HOST:/PATH, or an absolute path'
  )

/** The file for `backup restore` in each snapshot of the cluster. */
export const CLUSTER_BACKUP_FILE = 'cluster.hivebak'

/** The JSON in the secret that opens one repository. */
export const repositoryAccess = z.object({
  /** As restic takes it, such as `s3:https://HOST/BUCKET/app/shop`. */
  repository: z.string(),
  password: z.string(),
  /** Variables for restic, such as `AWS_ACCESS_KEY_ID`. */
  keys: z.record(z.string(), z.string())
})
export type RepositoryAccess = z.output<typeof repositoryAccess>

const sha256 = z.string().regex(/^[0-9a-f]{64}$/)
const count = z.int().min(0)
const time = count.max(8e15)

/** The capability with which the log accepts `neededMiB` in the record of a backup. */
export const NEEDED_SPACE = 'backup.needed-space/1'

/** One snapshot of restic. */
export const backupPart = z.object({
  type: z.enum(['volume', 'machine', 'image', 'cluster']),
  /** As in `volume list` or `vm list`; for an image, its SHA-256; for the cluster, its folder. */
  name: z.string().max(128),
  snapshot: sha256,
  files: count,
  bytes: count,
  /** What the repository did not have before. */
  addedBytes: count,
  /** The size that a volume had, which is enough for a restore. */
  sizeMiB: count.optional(),
  /** The space that its files take during a restore, with the holes that restic fills. Absent up to release 0.1.6. */
  neededMiB: count.optional(),
  /** The host names that a volume had on record. Only readers check them: the log takes no schema of that depth. */
  hostNames: z.array(z.any()).pipe(hostNames).optional()
})
export type BackupPart = z.output<typeof backupPart>

/** Tells the node that is its parent to save or fetch data. Removing the job cancels the work. */
export const BACKUP_JOB = defineKind('hivemind-backup-job', {
  subject: backupSubject.describe('What it is a part of.'),
  secret: z.string().max(63).describe('Name of the secret that opens the repository.'),
  run: z
    .object({ name: z.string().max(128), jobs: count, orderedAt: time })
    .default({ name: '', jobs: 1, orderedAt: 0 })
    .describe('The backup that the job belongs to: its name, its job count, and when the jobs were requested.'),
  guests: z
    .array(z.string())
    .default([])
    .describe('IDs of the volumes to save at a single point in time, or the ID of one machine.'),
  from: z
    .object({ snapshot: z.string(), takenAt: time })
    .optional()
    .describe('ID and time of a pre-release snapshot, if the volumes are saved from that snapshot.'),
  images: z.array(sha256).default([]).describe('The images to save.'),
  restoreImages: z
    .array(z.object({ sha256, snapshot: sha256 }))
    .default([])
    .describe('The images to fetch from the repository, because no node has them.')
})
export type BackupJob = DefinitionOf<typeof BACKUP_JOB>

/** Topic on which hypervisors report on their jobs, each under its id in lower case. */
export const BACKUP_JOBS = 'hivemind-backup-jobs'

export const backupJobFact = z.discriminatedUnion('state', [
  /** `doneBytes` grows for as long as the work advances. */
  z.object({ state: z.literal('running'), doneBytes: count }),
  /** The repository has all parts. `at` is the time as of which they have the data. */
  z.object({ state: z.literal('done'), at: time, parts: z.array(backupPart.omit({ hostNames: true })) }),
  z.object({ state: z.literal('failed'), problem: z.string().max(500) })
])
export type BackupJobFact = z.output<typeof backupJobFact>

/** A complete backup. It is written after the repository has it, and removed before the repository loses it. */
export const BACKUP_RECORD = defineKind('hivemind-backup-record', {
  subject: backupSubject.describe('What was backed up.'),
  at: time.describe('Point in time that the backup captures, in milliseconds since 1970.'),
  secret: z.string().max(63).describe('Name of the secret that opens the repository.'),
  parts: z.array(backupPart).describe('Its snapshots.'),
  throughIndex: count
    .optional()
    .describe('For the cluster: the log index of the last backup or release that it includes.'),
  beforeRelease: count.optional().describe('The application release that its snapshot precedes.'),
  olderThanIndex: count.optional().describe('If it was uploaded late: the log index of the first newer backup.'),
  isAdminOnly: z.boolean().default(false).describe('Whether its subject was admin-only at the time.')
})
export type BackupRecord = DefinitionOf<typeof BACKUP_RECORD>

/** A record as `backup list` shows it, with the sums of its parts. */
export type BackupEntry = Pick<BackupRecord, 'subject' | 'at' | 'parts' | 'beforeRelease' | 'isAdminOnly'> &
  Pick<BackupPart, 'name' | 'files' | 'bytes' | 'addedBytes'>

/** What the asks `app-backup` and `backup-enable` stream. A note stays on the screen. */
export type BackupProgress = { readonly text: string; readonly isNote?: true } | { readonly backup: BackupEntry }

/**
 * The field `restored` of a volume or machine: the snapshot from which its node fills it. The resource's field `secret`
 * opens the repository.
 */
export const restoredFrom = z.object({
  subject: backupSubject,
  snapshot: sha256,
  at: time,
  /** Whether unreadable files are left out, instead of failing the restore. */
  salvage: z.boolean().optional()
})
export type RestoredFrom = z.output<typeof restoredFrom>

interface Recorded extends Pick<BackupRecord, 'at' | 'olderThanIndex'> {
  readonly changedIndex: number
}

const placeOf = ({ changedIndex, olderThanIndex }: Recorded): number =>
  olderThanIndex === undefined ? changedIndex : olderThanIndex - 0.5

/** Records are never changed, so the log has their true order, whatever clock has dated them. */
export const newestBackupFirst = (one: Recorded, other: Recorded): number =>
  placeOf(other) - placeOf(one) || other.changedIndex - one.changedIndex || other.at - one.at

const CLOCK_SKEW_MS_MAX = 60_000

/** Whether a time of the past lies in the future, which shows that a clock was wrong, or is. */
export const isMisdated = (at: number, now: number): boolean => at > now + CLOCK_SKEW_MS_MAX
