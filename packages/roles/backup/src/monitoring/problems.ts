/** Problems and metrics. The age of the last success counts most, since it also shows a failure that nobody reports. */
import { BACKUP_ROLE } from '@hivemind/contracts'
import { gauge, type Metric, type Problem, type RaisedProblem } from '@hivemind/role'
import { sftpDestination } from '@hivemind/system/restic'
import type { Holder } from '../holder.ts'
import { awaitingUpload } from '../release-snapshots.ts'
import { MINUTE_MS } from '../retention.ts'
import { type Activity, CLUSTER_INTERVAL_MS, newestAt } from '../steps.ts'
import { CLUSTER, hasData } from '../view.ts'
import { mayWrite, type Worker } from '../worker.ts'
import { type OfRepository, problem, type SubjectObject } from './problem-types.ts'

const ROLE = `role/${BACKUP_ROLE}` as const

const objectOf = ({ subject }: Worker): SubjectObject => subject.name as SubjectObject
const repositoryAt = (location = ''): OfRepository => ({
  isS3: location.startsWith('s3:'),
  destination: sftpDestination(location)
})

export const readOnlyProblem = (location: string): Problem => problem('backups-read-only', ROLE, repositoryAt(location))

/** What the voters report while something has a schedule and this role is not enabled. They word the cause. */
export function notEnabled(): Pick<RaisedProblem, 'type' | 'severity' | 'remedy' | 'steps'> {
  const { type, severity, remedy, steps } = problem('backups-stopped', ROLE, { lacks: 'role' })
  return { type, severity, remedy, steps }
}

/** What the voters report if this role has backed up the cluster, and is no longer enabled. */
export function noLongerEnabled(): Pick<RaisedProblem, 'type' | 'severity' | 'cause' | 'remedy' | 'steps'> {
  const { type, severity, cause, remedy, steps } = problem('backups-stopped', ROLE, { lacks: 'holder' })
  return { type, severity, cause, remedy, steps }
}

/** A backup is overdue after two intervals, and this time for its upload. */
const GRACE_MS = 10 * MINUTE_MS

const FAILURES = {
  backup: 'backup-failed',
  'upload-snapshot': 'snapshot-upload-failed',
  'save-images': 'image-backup-failed',
  'fetch-images': 'image-restore-failed',
  prune: 'backup-prune-failed'
} as const satisfies Record<Activity, string>

/** The time of the last backup and the interval, for each source of a subject or for the cluster. */
function schedulesOf({ subject }: Worker, now: number): Array<{ at: number | undefined; intervalMs: number }> {
  return subject.name === CLUSTER
    ? [{ at: subject.backups[0]?.at, intervalMs: CLUSTER_INTERVAL_MS }]
    : subject.sources.map(({ name, intervalMs }) => ({ at: newestAt(subject, name, now), intervalMs }))
}

/** Why the role makes no backups at all. */
export function roleProblems({ session, obstacle }: Holder): Problem[] {
  if (obstacle !== null) return [problem('backups-stopped', ROLE, { lacks: 'secrets', why: obstacle })]
  if (session === null) return [problem('backups-stopped', ROLE, { lacks: 'repository' })]
  return session === undefined || mayWrite(session) ? [] : [readOnlyProblem(session.target.location)]
}

export function problemsOf(holder: Holder): Problem[] {
  const { session, obstacle, workers, now } = holder
  if (obstacle !== null) return roleProblems(holder)
  const repository = repositoryAt(session?.target.location)
  const ofSubjects = [...workers.values()].flatMap(worker => [...subjectProblems(worker, now(), repository)])
  return [...roleProblems(holder), ...ofSubjects, ...damageProblems(holder), ...unreadProblems(holder)]
}

export const damageProblems = ({ workers }: Holder): Problem[] =>
  [...workers].flatMap(([subject, worker]) => {
    const { damage } = worker.reader
    if (damage === undefined) return []
    const hasSnapshots = awaitingUpload(worker.subject).length > 0
    return problem('backup-damaged', objectOf(worker), { subject, damage, hasSnapshots })
  })

function unreadProblems({ workers, session }: Holder): Problem[] {
  if (session === null || session === undefined || !mayWrite(session)) return []
  const late = [...workers].filter(([, { reader }]) => reader.isOverdue && reader.damage === undefined)
  return late.map(([subject, worker]) =>
    problem('backup-unread', objectOf(worker), { subject, why: worker.reader.failure?.cause })
  )
}

function* subjectProblems(worker: Worker, now: number, repository: OfRepository): Generator<Problem, void, void> {
  const { faults, failures, missing, since } = worker
  const subject = objectOf(worker)
  const late = schedulesOf(worker, now).find(({ at = since, intervalMs }) => now - at > 2 * intervalMs + GRACE_MS)
  const why = failures.get('backup')?.cause
  if (late !== undefined) yield problem('backup-overdue', subject, { subject, ...repository, lastAt: late.at, why })
  for (const [activity, { cause }] of faults)
    yield problem(FAILURES[activity], subject, { subject, ...repository, why: cause })
  if (missing > 0 && worker.reader.damage === undefined)
    yield problem('backup-missing', subject, { subject, ...repository, missing })
}

export function backupMetrics({ workers, now }: Holder): Metric[] {
  const samples = (read: (worker: Worker) => number): Array<readonly [{ subject: string }, number]> =>
    [...workers].map(([subject, worker]) => [{ subject }, read(worker)])
  // A subject without a schedule gets no finite value, and so no sample.
  return [
    gauge(
      'age_seconds',
      'Age of the last backup, or how long the first one has been overdue.',
      samples(worker => Math.max(...schedulesOf(worker, now()).map(({ at = worker.since }) => (now() - at) / 1_000)))
    ),
    gauge(
      'size_bytes',
      'Size of the files in the last backup.',
      samples(
        ({ subject }) => subject.backups.find(hasData)?.parts.reduce((sum, { bytes }) => sum + bytes, 0) ?? Number.NaN
      )
    )
  ]
}
