/** The asks behind the commands `backup` and `app backup`, and the warnings of `apply`. */

import { setTimeout as delay } from 'node:timers/promises'
import {
  applicationName,
  type BackupEntry,
  type BackupProgress,
  newestBackupFirst,
  warningLine
} from '@hivemind/contracts'
import { type Ask, type AskContext, coversApp, defineAsk, incomplete, notFound } from '@hivemind/role'
import { formatSize } from '@hivemind/system'
import * as z from 'zod'
import type { Config } from './config.ts'
import { enable, enableInput } from './enable.ts'
import { filesInput, sendFiles } from './files/request.ts'
import { ONLY_DAMAGED, repairStep } from './health/advice.ts'
import { hasOnlyDamagedBackups, presentBackups } from './health/generations.ts'
import { readWhole, repair } from './health/orders.ts'
import { warningOf } from './health/warning-types.ts'
import type { Holder } from './holder.ts'
import { damageProblems, readOnlyProblem, roleProblems } from './monitoring/problems.ts'
import { awaitingUpload } from './release-snapshots.ts'
import { unsavedImages, workingHosts } from './steps.ts'
import { type Backup, type BackupView, CLUSTER, hasData, isRegular, type Subject, sourcesMissingFrom } from './view.ts'
import { mayWrite, type Worker } from './worker.ts'

type Asked = AskContext<Config, BackupView>

const POLL_MS = 200
const name = z.string().max(160).describe('An application, volume/NAME, vm/NAME, or cluster.')

/** An application may be called `cluster`; it is `app/cluster` then. */
function subjectNamed({ subjects }: BackupView, name: string): Subject | undefined {
  const found = [name, `app/${name}`, `volume/${name}`, `vm/${name}`].find(one => Object.hasOwn(subjects, one))
  return found === undefined ? undefined : subjects[found]
}

function entryOf({ name, subject, at, parts, beforeRelease, isAdminOnly }: Backup): BackupEntry {
  const sum = (field: 'files' | 'bytes' | 'addedBytes'): number => parts.reduce((total, part) => total + part[field], 0)
  return {
    name,
    subject,
    at,
    parts,
    ...(beforeRelease !== undefined && { beforeRelease }),
    isAdminOnly,
    files: sum('files'),
    bytes: sum('bytes'),
    addedBytes: sum('addedBytes')
  }
}

function list({ view, caller }: Asked, name: string | undefined): BackupEntry[] {
  const subjects = name === undefined ? Object.values(view.subjects) : [subjectNamed(view, name)]
  return subjects
    .flatMap(subject => subject?.backups ?? [])
    .filter(({ subject }) => coversApp(caller.scope, /^app\/(.+)/.exec(subject)?.[1]))
    .sort(newestBackupFirst)
    .map(entryOf)
}

/** Wait for the worker of a subject. After a new holder or a new subject, that takes up to a second. */
async function workerOf(holder: Holder, subject: string, context: Asked): Promise<Worker> {
  for (; subject in context.view.subjects; await delay(POLL_MS, null, { signal: context.signal })) {
    const { session, obstacle, workers } = holder
    if (obstacle !== null) throw new Error(obstacle)
    if (session === null) throw new Error('backups have no repository yet; run hivemind backup enable')
    if (session !== undefined && !mayWrite(session)) {
      const { cause, remedy } = readOnlyProblem(session.target.location)
      throw new Error(`${cause}. ${remedy}`)
    }
    const worker = workers.get(subject)
    if (worker !== undefined) return worker
  }
  throw notFound(`${subject} was removed`)
}

function withBytesDone(text: string, { jobs }: Subject): string {
  const bytes = jobs.reduce((sum, { fact }) => sum + (fact?.state === 'running' ? fact.doneBytes : 0), 0)
  return bytes === 0 ? text : `${text}, ${formatSize(bytes)}`
}

/** Stream the progress until the snapshot before a release is uploaded or gone, or until an attempt has failed. */
async function* followUpload(
  holder: Holder,
  subject: string,
  release: number,
  context: Asked
): AsyncGenerator<BackupProgress> {
  await context.refresh()
  let worker = await workerOf(holder, subject, context)
  // An attempt that is underway may still fail for a cause that the caller has just removed.
  const isBusy = worker.running !== null || worker.subject.jobs.length > 0
  const triesMax = (worker.failures.get('upload-snapshot')?.tries ?? 0) + Number(isBusy)
  const isAwaited = (): boolean => awaitingUpload(worker.subject).some(one => one.release === release)
  for (let shown = ''; isAwaited(); await delay(POLL_MS, null, { signal: context.signal })) {
    worker = await workerOf(holder, subject, context)
    if (worker.reader.damage !== undefined) {
      throw new Error(
        `the snapshot before release ${release} stays on its node while the repository is damaged. ` +
          `Nothing was changed. ${repairStep(subject).text}`
      )
    }
    const failure = worker.failures.get('upload-snapshot')
    if (failure !== undefined && failure.tries > triesMax) {
      // The errors of restic have the address of the repository, which the token of a deployer must not learn.
      const cause = context.caller.scope === undefined ? failure.cause : 'an operator can see why in hivemind problems'
      throw new Error(
        `the snapshot before release ${release} cannot be uploaded yet: ${cause}. It is kept on ` +
          'its node, so fix the cause and repeat this command. Nothing was changed'
      )
    }
    worker.endBackoff()
    const text = withBytesDone(`uploading the snapshot before release ${release}`, worker.subject)
    if (text !== shown) yield { text }
    shown = text
  }
}

/** Ask a worker for a backup, and stream its progress until it is recorded or has failed. */
async function* backUp(holder: Holder, worker: Worker, context: Asked): AsyncGenerator<BackupProgress, Backup, void> {
  const earlier = new Map(worker.failures)
  const known = new Set(worker.subject.backups.map(({ name }) => name))
  const requestedAt = await worker.request()
  for (let shown = ''; ; await delay(POLL_MS, null, { signal: context.signal })) {
    const { subject } = worker
    const { name, backups, sources } = subject
    const needsData = name === CLUSTER || sources.length > 0
    const needsImages = unsavedImages(subject).length > 0 && workingHosts(subject, context.view).length > 0
    const earliestAt = Math.min(requestedAt, worker.requestedAt) // The clock may have been set back.
    const backup = backups.find(one =>
      needsData ? isRegular(one) && one.at >= earliestAt && !known.has(one.name) : !hasData(one)
    )
    if (backup !== undefined && !needsImages) return backup
    if (!needsData && !needsImages)
      throw new Error(`${name} has no volume with a backup schedule, and no image to save`)
    if (holder.workers.get(name) !== worker) throw incomplete(`the backup of ${name} was interrupted; start it again`)
    const isDataOpen = needsData && backup === undefined
    for (const activity of isDataOpen ? (['backup'] as const) : (['backup', 'save-images'] as const)) {
      const failure = worker.failures.get(activity)
      if (failure === undefined || failure === earlier.get(activity)) continue
      const what = isDataOpen ? name : `the images of ${name}`
      throw incomplete(`the backup of ${what} has failed, and will be retried: ${failure.cause}`)
    }
    const text = withBytesDone(`backing up ${name}`, subject)
    if (text !== shown) yield { text }
    shown = text
  }
}

/** A backup survives the loss of all nodes only once the cluster's own backup lists it. */
async function* backUpWithCluster(holder: Holder, worker: Worker, context: Asked): AsyncGenerator<BackupProgress> {
  const { name } = worker.subject
  for (const { object, cause, remedy } of damageProblems(holder))
    if (name === CLUSTER || [name, CLUSTER].includes(object))
      yield { text: warningLine(warningOf('damage', `${cause}. ${remedy}`)), isNote: true }
  const backup = yield* backUp(holder, worker, context)
  if (backup.subject !== CLUSTER) yield* backUp(holder, await workerOf(holder, CLUSTER, context), context)
  const missing = sourcesMissingFrom(backup, worker.subject).map(source => source.name)
  if (missing.length > 0) {
    const message = `the backup of ${name} lacks ${missing.join(', ')}, which will be retried; see hivemind problems`
    throw incomplete(message, { isPartial: true })
  }
  yield { backup: entryOf(backup) }
}

function expectSubject(view: BackupView, name: string): Subject {
  const subject = subjectNamed(view, name)
  if (subject === undefined) throw notFound(`there are no backups of "${name}"; hivemind backup list shows all`)
  return subject
}

async function* readBack(holder: Holder, name: string | undefined, context: Asked): AsyncGenerator<object> {
  await context.refresh()
  const subjects =
    name === undefined
      ? Object.values(context.view.subjects).filter(
          one => one.name === CLUSTER || presentBackups(one).length > 0 || hasOnlyDamagedBackups(one)
        )
      : [expectSubject(context.view, name)]
  for (const subject of subjects) {
    yield { text: `reading ${subject.name}` }
    yield await readWhole(holder, await workerOf(holder, subject.name, context), context)
  }
}

async function* repairAndBackUp(holder: Holder, given: string, context: Asked): AsyncGenerator<BackupProgress> {
  await context.refresh()
  const { name, sources } = expectSubject(context.view, given)
  const folder = await repair(holder, await workerOf(holder, name, context), context)
  const { subject } = await workerOf(holder, name, context)
  if (sources.length + awaitingUpload(subject).length === 0 && hasOnlyDamagedBackups(subject)) {
    const { cause, remedy } = ONLY_DAMAGED
    throw incomplete(`${name} has a new repository, but no data to back up again, so ${cause}. ${remedy}`)
  }
  const text =
    folder === undefined
      ? `${name} has no known damage, so it keeps its repository`
      : `backups of ${name} now go to the folder ${folder}; the damaged one stays as it is`
  yield { text, isNote: true }
  if (name !== CLUSTER && sources.length === 0) return
  yield* backUpWithCluster(holder, await workerOf(holder, name, context), context)
}

export const asksOf = (holder: Holder): Readonly<Record<string, Ask<Config, BackupView>>> => ({
  'backup-enable': defineAsk(
    enableInput,
    async function* (input, context: Asked): AsyncGenerator<BackupProgress> {
      yield { text: `checking ${input.location}` }
      await enable(holder, input, context)
      if (!input.readOnly) yield* backUpWithCluster(holder, await workerOf(holder, CLUSTER, context), context)
    },
    { needs: 'admin', audit: ({ location }) => location }
  ),

  'backup-read-back': defineAsk(
    z.strictObject({ name: name.optional() }),
    ({ name }, context: Asked) => readBack(holder, name, context),
    { needs: 'operator', audit: ({ name = 'all' }) => name }
  ),

  'backup-repair': defineAsk(
    z.strictObject({ name }),
    ({ name }, context: Asked) => repairAndBackUp(holder, name, context),
    { needs: 'admin', audit: ({ name }) => name }
  ),

  'backup-list': defineAsk(
    z.strictObject({ name: name.optional() }),
    ({ name }, context: Asked) => list(context, name),
    { fromLog: true, scoped: { app: null } }
  ),

  // The answer names no application and no repository, so the token of a deployer may have it too.
  warnings: defineAsk(
    z.strictObject({}),
    () => roleProblems(holder).map(({ object, cause, remedy }) => ({ object, cause, remedy })),
    { reads: true, scoped: { app: null } }
  ),

  // `app restore --before-release` waits with this, so it is open to whoever may restore.
  'snapshot-upload': defineAsk(
    z.strictObject({ name: applicationName, release: z.int().min(1) }),
    ({ name, release }, context: Asked) => followUpload(holder, `app/${name}`, release, context),
    { needs: 'operator', audit: ({ name }) => name, scoped: { app: ({ name }) => name, grant: 'restores' } }
  ),

  // Like `app exec`, it reads any file of an application. With `reads` it would not be in the audit log.
  'app-files': defineAsk(filesInput, (input, context: Asked) => sendFiles(input, holder, context), {
    needs: 'admin',
    scoped: { app: ({ name }) => name, grant: 'exec' },
    audit: ({ name, volume, path }) => `${name} ${volume} /${path}`
  }),

  'app-backup': defineAsk(
    z.strictObject({ name, detach: z.boolean().default(false) }),
    async (input, context: Asked) => {
      await context.refresh()
      const subject = subjectNamed(context.view, input.name)
      if (subject === undefined) {
        throw notFound(
          `there is no application "${input.name}", and no volume or machine of that name that has a backup ` +
            'schedule and has been used'
        )
      }
      // Each new backup lets an older one expire, so ordering many could destroy the history.
      if (subject.isAdminOnly && !context.caller.isAdmin) throw new Error(`only an admin may back up ${subject.name}`)
      const worker = await workerOf(holder, subject.name, context)
      if (!input.detach) return backUpWithCluster(holder, worker, context)
      await worker.request()
      return {}
    },
    { needs: 'operator', audit: ({ name }) => name }
  )
})
