/** Problems and metrics. The age of the last success counts most, since it also shows a failure that nobody reports. */
import { BACKUP_ROLE } from '@hivemind/contracts'
import { gauge, type Metric, type Problem } from '@hivemind/role'
import { repairRemedy } from './health/damage.ts'
import type { Holder } from './holder.ts'
import { awaitingUpload } from './release-snapshots.ts'
import { MINUTE_MS } from './retention.ts'
import { type Activity, CLUSTER_INTERVAL_MS, newestAt } from './steps.ts'
import { CLUSTER, hasData } from './view.ts'
import { mayWrite, type Worker } from './worker.ts'

const OF_ROLE = { object: `role/${BACKUP_ROLE}`, severity: 'warning' } as const

/** Only S3 takes a keys file. The location itself is left out, because viewers read problems. */
const enableCommand = (location = ''): string =>
  `hivemind backup enable REPOSITORY${location.startsWith('s3:') ? ' --keys-file FILE' : ''} --recovery-key-file FILE`

export const readOnlyProblem = (location: string): Problem => ({
  ...OF_ROLE, type: 'backups-read-only',
  cause: 'this cluster makes no backups: after a restore, a recovery or --read-only, it only reads the repository',
  remedy: `If no other cluster writes there, confirm it: ${enableCommand(location)} --yes`
})

/** What the voters report while something has a schedule and this role is not enabled. */
export const NOT_ENABLED = {
  type: 'backups-stopped', severity: 'warning',
  remedy: `Remove the schedules, or choose a repository, with --keys-file for S3: ${enableCommand()}`
} as const

/** One failure is normal, as when a node restarts. */
const TRIES_MIN = 2
/** A backup is overdue after two intervals, and this time for its upload. */
const GRACE_MS = 10 * MINUTE_MS

const FAILURES: Readonly<Record<Activity, Pick<Problem, 'type' | 'cause'>>> = {
  'backup': { type: 'backup-failed', cause: 'cannot be backed up' },
  'upload-snapshot': { type: 'snapshot-upload-failed', cause: 'has a snapshot that cannot be uploaded' },
  'save-images': { type: 'image-backup-failed', cause: 'has images that cannot be backed up' },
  'fetch-images': { type: 'image-restore-failed', cause: 'has images that cannot be restored' },
  'prune': { type: 'backup-prune-failed', cause: 'has old backups that cannot be deleted' }
}

/** The time of the last backup and the interval, for each source of a subject or for the cluster. */
function schedulesOf ({ subject }: Worker, now: number): Array<{ at: number | undefined, intervalMs: number }> {
  return subject.name === CLUSTER
    ? [{ at: subject.backups[0]?.at, intervalMs: CLUSTER_INTERVAL_MS }]
    : subject.sources.map(({ name, intervalMs }) => ({ at: newestAt(subject, name, now), intervalMs }))
}

/** Why the role makes no backups at all. */
export function roleProblems ({ session, obstacle }: Holder): Problem[] {
  const stopped = (why: string, remedy: string): Problem[] =>
    [{ ...OF_ROLE, type: 'backups-stopped', cause: `no backups are made: ${why}`, remedy }]
  if (obstacle !== null)
    return stopped(obstacle, `The role needs a voter that can read secrets: hivemind role show ${BACKUP_ROLE}`)
  if (session === null)
    return stopped('there is no repository', `Choose one, with --keys-file for S3: ${enableCommand()}`)
  return session === undefined || mayWrite(session) ? [] : [readOnlyProblem(session.target.location)]
}

export function problemsOf (holder: Holder): Problem[] {
  const { session, obstacle, workers, now } = holder
  if (obstacle !== null) return roleProblems(holder)
  const enable = enableCommand(session?.target.location)
  const ofSubjects = [...workers.values()].flatMap(worker => [...subjectProblems(worker, now(), enable)])
  return [...roleProblems(holder), ...ofSubjects, ...damageProblems(holder), ...unreadProblems(holder)]
}

export const damageProblems = ({ workers }: Holder): Problem[] =>
  [...workers].filter(([, { reader }]) => reader.damage !== undefined).map(([object, { reader, subject }]) => ({
    object, severity: 'warning', type: 'backup-damaged', remedy: repairRemedy(object),
    cause: `even new backups of ${object} may not be restorable: ${reader.damage}` +
      (awaitingUpload(subject).length === 0 ? '' : '; its snapshots before releases are not uploaded meanwhile')
  }))

function unreadProblems ({ workers, session }: Holder): Problem[] {
  if (session === null || session === undefined || !mayWrite(session)) return []
  const late = [...workers].filter(([, { reader }]) => reader.isOverdue && reader.damage === undefined)
  return late.map(([object, { reader: { failure } }]) => ({
    object, severity: 'warning', type: 'backup-unread',
    cause: `reading back ${object} is more than a day late${failure === undefined ? '' : `: ${failure.cause}`}`,
    remedy: `Read all of it now, which also shows what fails: hivemind backup verify --read-back --app ${object}`
  }))
}

function * subjectProblems (worker: Worker, now: number, enable: string): Generator<Problem, void, void> {
  const { subject: { name: object, backups }, failures, lost, since } = worker
  const about = { object, severity: 'warning' } as const
  const late = schedulesOf(worker, now).find(({ at = since, intervalMs }) => now - at > 2 * intervalMs + GRACE_MS)
  if (late !== undefined) {
    const cause = late.at === undefined
      ? `${object} has data that was never backed up`
      : `the last backup of ${object} is from ${new Date(late.at).toISOString()}`
    const remedy = `Make one, which also shows what fails: hivemind app backup ${object}`
    yield { ...about, type: 'backup-overdue', cause, remedy }
  }
  const isDamaged = worker.reader.damage !== undefined
  for (const [activity, { cause, tries, isDamage }] of failures) {
    if (isDamaged && (isDamage || activity === 'prune')) continue
    const failure = FAILURES[activity]
    const remedy = `Remove the cause; it is tried again by itself. If the place or keys have changed: ${enable}`
    if (tries >= TRIES_MIN) yield { ...about, ...failure, cause: `${object} ${failure.cause}: ${cause}`, remedy }
  }
  const missing = backups.filter(({ name }) => lost.includes(name)).length
  if (missing === 0 || isDamaged) return
  yield {
    ...about, type: 'backup-missing', cause: `the repository of ${object} lacks ${missing} of its backups`,
    remedy: `Bring its files back, or take these backups off the list: ${enable} --forget-missing`
  }
}

export function backupMetrics ({ workers, now }: Holder): Metric[] {
  const samples = (read: (worker: Worker) => number): Array<readonly [{ subject: string }, number]> =>
    [...workers].map(([subject, worker]) => [{ subject }, read(worker)])
  // A subject without a schedule gets no finite value, and so no sample.
  return [
    gauge('age_seconds', 'Age of the last backup, or for how long the first one has been due.', samples(worker =>
      Math.max(...schedulesOf(worker, now()).map(({ at = worker.since }) => (now() - at) / 1_000)))),
    gauge('size_bytes', 'Size of the files in the last backup.', samples(({ subject }) =>
      subject.backups.find(hasData)?.parts.reduce((sum, { bytes }) => sum + bytes, 0) ?? Number.NaN))
  ]
}
