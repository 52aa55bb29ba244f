/** The types of problems that the role reports. Pure. */
import { BACKUP_ROLE } from '@hivemind/contracts'
import { type CommandWords, defineProblem, hivemind, problemFactory, type Step, step } from '@hivemind/role'
import { hostKeyFault } from '@hivemind/system/restic'
import { repairStep } from '../health/advice.ts'

/** What gets backed up. */
const SUBJECTS = ['app', 'volume', 'vm', 'cluster'] as const
export type SubjectObject = `${(typeof SUBJECTS)[number]}${'' | `/${string}`}`

interface OfSubject {
  readonly subject: string
}
/** The location itself is left out, because viewers read problems. */
export interface OfRepository {
  /** Only S3 takes a keys file. */
  readonly isS3: boolean
  /** `USER@HOST` for sftp. Only the remedy for a host key shows it. */
  readonly destination?: string | undefined
}

interface Overdue extends OfSubject, OfRepository {
  readonly lastAt: number | undefined
  /** Why the last attempt has failed. */
  readonly why: string | undefined
}

type Stop = { readonly lacks: keyof typeof STOPS } | { readonly lacks: 'secrets'; readonly why: string }
const STOPS = {
  role: 'the role is not enabled',
  holder: 'no node runs the role any more',
  repository: 'there is no repository'
} as const

const keysFiles = (isS3: boolean): readonly string[] => (isS3 ? ['FILE'] : [])

const enableCommand = (isS3 = false): CommandWords =>
  hivemind`backup enable REPOSITORY --keys-file ${keysFiles(isS3)} --recovery-key-file FILE`

/** @returns undefined unless the failure is about the ssh host key of the backup host */
function hostKeySteps(why = '', { subject, destination }: OfSubject & OfRepository): readonly Step[] | undefined {
  if (destination === undefined) return undefined
  const fault = hostKeyFault(why, destination)
  if (fault === undefined) return undefined
  const login = ['ssh', '-n', '-o', 'StrictHostKeyChecking=ask', '-s', destination, 'sftp']
  const forget = fault.known && ['ssh-keygen', '-f', fault.known.file, '-R', fault.known.name]
  return [
    step('Get the fingerprint from the admin of the backup host, in case another machine is impersonating it.'),
    ...(forget ? [step('As root on each voter and hypervisor, forget the old key: ', forget, '.')] : []),
    step('As root on each voter and hypervisor, connect and enter that fingerprint: ', login, '.'),
    step('Then: ', hivemind`app backup ${subject}`)
  ]
}

/**
 * Each attempt begins with `restic unlock`, which removes the locks that were not refreshed for 30 minutes. Only on the
 * machine of a lock can restic see sooner that its owner is dead. `--remove-all` would also remove live locks.
 *
 * @returns undefined unless the failure is about a lock
 */
function lockSteps(why = ''): readonly Step[] | undefined {
  if (!why.includes('repository is already locked')) return undefined
  return [
    step(
      'If that restic process is still running, let it finish. If it has died, you can wait: the role keeps ' +
        'retrying, and removes locks after 30 minutes.'
    ),
    step(
      'To remove a stale lock now, run this on the machine named in the lock, with the same -r ' +
        'and password as were used there: ',
      ['restic', '-r', 'FOLDER', 'unlock']
    )
  ]
}

/** The type for an activity that keeps failing. */
const failure = (meaning: string, predicate: string) =>
  defineProblem({
    about: SUBJECTS,
    severity: 'warning',
    meaning,
    advice: 'Fix the cause. The role retries automatically.',
    cause: ({ subject, why }: OfSubject & OfRepository & { why: string }) => `${subject} ${predicate}: ${why}`,
    remedy: failed =>
      hostKeySteps(failed.why, failed) ??
      lockSteps(failed.why) ?? [
        step('Fix the cause; the role retries automatically.'),
        step('If the location or keys have changed: ', enableCommand(failed.isS3))
      ]
  })

export const problemTypes = {
  'backups-stopped': defineProblem({
    about: ['role'],
    severity: 'warning',
    meaning:
      'The role is disabled although backups were in use or are scheduled, no repository is ' +
      'configured, or the role cannot read secrets.',
    advice: "Run `backup enable`, or check the role's node.",
    cause: (stop: Stop) => `no backups are made: ${stop.lacks === 'secrets' ? stop.why : STOPS[stop.lacks]}`,
    remedy: ({ lacks }) => [
      {
        role: step('Remove the schedules, or choose a repository, with --keys-file for S3: ', enableCommand()),
        holder: step('Mute this problem, or enable backups again, with --keys-file for S3: ', enableCommand()),
        repository: step('Choose one, with --keys-file for S3: ', enableCommand()),
        secrets: step('The role needs a voter that can read secrets: ', hivemind`role show ${BACKUP_ROLE}`)
      }[lacks]
    ]
  }),

  'backups-read-only': defineProblem({
    about: ['role'],
    severity: 'warning',
    meaning: 'After a restore, a recovery or `--read-only`, no backups are made.',
    advice: 'If no other cluster writes there, run `backup enable --yes`.',
    cause: (_: OfRepository) =>
      'this cluster makes no backups: after a restore, a recovery or --read-only, it only reads the repository',
    remedy: ({ isS3 }) => [
      step(
        'If no other cluster writes there, confirm it: ',
        hivemind`backup enable REPOSITORY --keys-file ${keysFiles(isS3)} --recovery-key-file FILE --yes`
      )
    ]
  }),

  'backup-overdue': defineProblem({
    about: SUBJECTS,
    severity: 'warning',
    meaning: 'The last backup is older than two intervals and ten minutes.',
    advice: 'Run `app backup`, which shows what fails.',
    cause: ({ subject, lastAt, why }: Overdue) =>
      (lastAt === undefined
        ? `${subject} has data that was never backed up`
        : `the last backup of ${subject} is from ${new Date(lastAt).toISOString()}`) +
      (why === undefined ? '' : `: ${why}`),
    remedy: overdue =>
      hostKeySteps(overdue.why, overdue) ??
      lockSteps(overdue.why) ?? [step('Run a backup now to see what fails: ', hivemind`app backup ${overdue.subject}`)]
  }),

  'backup-failed': failure('A backup has failed twice in a row.', 'cannot be backed up'),
  'snapshot-upload-failed': failure(
    'The snapshot before a release cannot be uploaded, so it exists only on its node.',
    'has a snapshot that cannot be uploaded'
  ),
  'image-backup-failed': failure('Images cannot be saved.', 'has images that cannot be backed up'),
  'image-restore-failed': failure('Images cannot be restored.', 'has images that cannot be restored'),
  'backup-prune-failed': failure('Old backups cannot be deleted.', 'has old backups that cannot be deleted'),

  'backup-missing': defineProblem({
    about: SUBJECTS,
    severity: 'warning',
    meaning: 'Backups that the cluster lists are missing from the repository.',
    advice: 'Put the missing files back, or run `backup enable --forget-missing`.',
    cause: ({ subject, missing }: OfSubject & OfRepository & { missing: number }) =>
      `the repository of ${subject} is missing ${missing} of its backups`,
    remedy: ({ isS3 }) => [
      step(
        'Put the missing files back, or forget these backups: ',
        hivemind`backup enable REPOSITORY --keys-file ${keysFiles(isS3)} --recovery-key-file FILE --forget-missing`
      )
    ]
  }),

  'backup-damaged': defineProblem({
    about: SUBJECTS,
    severity: 'warning',
    meaning:
      'Repository files are [corrupt or missing](../how-to/backups.md#integrity-checks), so even ' +
      'new backups may be useless.',
    advice: 'Run [`backup repair`](../how-to/backups.md#repair-a-repository).',
    cause: ({ subject, damage, hasSnapshots }: OfSubject & { damage: string; hasSnapshots: boolean }) =>
      `even new backups of ${subject} may not be restorable: ${damage}` +
      (hasSnapshots ? '; its snapshots before releases are not uploaded meanwhile' : ''),
    remedy: ({ subject }) => [repairStep(subject)]
  }),

  'backup-unread': defineProblem({
    about: SUBJECTS,
    severity: 'warning',
    meaning: "The repository's integrity check is more than a day overdue.",
    advice: 'Run `backup verify --read-back`, which shows what fails.',
    cause: ({ subject, why }: OfSubject & { why: string | undefined }) =>
      `the integrity check of ${subject} is more than a day late${why === undefined ? '' : `: ${why}`}`,
    remedy: ({ subject }) => [
      step('Run a full check now to see what fails: ', hivemind`backup verify --read-back --app ${subject}`)
    ]
  })
}

export const problem = problemFactory(problemTypes)
