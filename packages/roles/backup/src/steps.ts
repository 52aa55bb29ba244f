/**
 * Decides what a subject needs next, such as ordering a backup, recording it, or pruning. `worker.ts` performs the
 * steps. A *run* is the set of jobs, one for each node, that together make one backup. Pure.
 */
import { type BackupJob, type BackupPart, isMisdated } from '@hivemind/contracts'
import type { Config } from './config.ts'
import { presentBackups, presentSecret } from './health/generations.ts'
import { emptiedFolders } from './health/rotation.ts'
import { awaitingUpload, type Moment, momentOf, uploadedBy, uploadOrders } from './release-snapshots.ts'
import { DAY_MS, expiredBackups, HOUR_MS, MINUTE_MS } from './retention.ts'
import { type Backup, type BackupView, CLUSTER, isRegular, type Job, newestWith, type Subject } from './view.ts'

/** Each activity has its own failures and its own backoff, so that one does not hold up the others. */
export const ACTIVITIES = ['backup', 'upload-snapshot', 'save-images', 'fetch-images', 'prune'] as const
export type Activity = (typeof ACTIVITIES)[number]

export type Order = { readonly node: string } & Partial<
  Pick<BackupJob, 'secret' | 'guests' | 'from' | 'images' | 'restoreImages'>
>

export type Step = { readonly activity: Activity } & (
  | { readonly type: 'grant' | 'save-cluster' | 'prune' }
  | { readonly type: 'change-folder'; readonly keyId: string }
  | { readonly type: 'forget-folders'; readonly folders: readonly string[] }
  | { readonly type: 'order'; readonly orders: readonly Order[] }
  | { readonly type: 'record'; readonly run: Run; readonly moment: Moment; readonly parts: readonly BackupPart[] }
  | { readonly type: 'end'; readonly jobs: readonly Job[]; readonly failure?: string }
  | { readonly type: 'expire'; readonly backups: readonly Backup[] }
)

type Run = readonly [Job, ...Job[]]

/** All that the decision depends on: the log, the settings, the time, and what the subject's worker remembers. */
export interface SubjectState {
  readonly subject: Subject
  readonly view: BackupView
  readonly config: Config
  readonly now: number
  readonly mayWrite: boolean
  /** False while the repository is being read back, or is known to be damaged. */
  readonly mayPrune: boolean
  /** Snapshots before releases then stay on their nodes, which would delete the only good copy after an upload. */
  readonly isDamaged: boolean
  /** The recovery key to whose folder the subject must move first. */
  readonly dueKeyId: string | undefined
  /** The digest that the secret for hypervisors should have. */
  readonly granted: string
  /** The folder of the cluster's backups for the present recovery key. */
  readonly clusterFolder: string
  /** When somebody asked for a backup; 0 for never. */
  readonly requestedAt: number
  /** Since when this holder knows that there is something to back up. */
  readonly since: number
  /** When this holder last recorded a backup; 0 for never. */
  readonly recordedAt: number
  readonly stalledMs: (job: Job) => number
}

export const CLUSTER_INTERVAL_MS = HOUR_MS
/** What happens within this time shares one backup of the cluster. */
const COALESCE_MS = 30_000
const STALLED_MINUTES = 15
/** How long the first backup waits for the first release, since a half-created database is not worth saving. */
const STARTING_MS = 10 * MINUTE_MS
/** The most images in one job, so that the node's report fits into one fact. */
const IMAGES_MAX = 24

function activityOf({ guests, from, images }: Job): Activity {
  if (guests.length > 0) return from === undefined ? 'backup' : 'upload-snapshot'
  return images.length > 0 ? 'save-images' : 'fetch-images'
}

/** All steps that are possible now, the most urgent first. */
export function* stepsFor(state: SubjectState): Generator<Step, void, void> {
  const { subject, mayWrite, dueKeyId: keyId } = state
  const { name, sources, backups, jobs, images, repository } = subject
  const isEmpty = [sources, backups, images.serving, awaitingUpload(subject)].every(({ length }) => length === 0)
  if (name !== CLUSTER && repository === undefined && isEmpty) return
  const isGranted = repository?.granted === state.granted
  // Restores need new keys at once, but a new subject needs none for a folder that it will not use.
  if (mayWrite && keyId !== undefined && (isGranted || repository === undefined))
    return yield { type: 'change-folder', activity: 'backup', keyId }
  if (!isGranted) return yield { type: 'grant', activity: 'backup' }
  for (const [first, ...others] of Map.groupBy(jobs, ({ run }) => run.name).values())
    if (first !== undefined) yield* follow([first, ...others], state)
  const isIdle = (activity: Activity): boolean => !jobs.some(job => activityOf(job) === activity)
  if (isIdle('fetch-images')) yield* fetchImages(state)
  if (!mayWrite) return
  const expired = expiredBackups(subject, state.config)
  if (expired.length > 0) yield { type: 'expire', activity: 'prune', backups: expired }
  const folders = emptiedFolders(subject)
  if (folders.length > 0 && jobs.length === 0) yield { type: 'forget-folders', activity: 'prune', folders }
  if (name === CLUSTER && isClusterDue(state)) yield { type: 'save-cluster', activity: 'backup' }
  // One run with data at a time, so that `momentOf` knows every backup that has begun earlier.
  if (isIdle('backup') && isIdle('upload-snapshot')) {
    if (!state.isDamaged) yield* uploadSnapshot(state)
    yield* saveSources(state)
  }
  if (isIdle('save-images')) yield* saveImages(state)
  if (state.mayPrune && isPruneDue(state)) yield { type: 'prune', activity: 'prune' }
}

/** The next step for a run that was ordered: record it once all its jobs are done, or end it if one has failed. */
function* follow(jobs: Run, state: SubjectState): Generator<Step, void, void> {
  const [{ run }] = jobs
  const activity = activityOf(jobs[0])
  const end = { type: 'end', activity, jobs } as const
  const isFetch = activity === 'fetch-images'
  // A holder has crashed while it created or removed these jobs, or they came with a restored log.
  if (jobs.length < run.jobs || state.subject.backups.some(({ name }) => name === run.name)) return yield end
  if (jobs.some(({ node }) => node === '') || !(state.mayWrite || isFetch)) return yield end
  if (!isFetch && jobs[0].secret !== presentSecret(state.subject)) return yield end // The folder has changed.
  const snapshot = uploadedBy(jobs[0], state.subject)
  const done = jobs.flatMap(({ fact }) => (fact?.state === 'done' ? [fact] : []))
  // An upload that was complete when its snapshot was dropped still counts.
  const isCalledOff =
    snapshot === undefined || (snapshot.state === 'taken' ? state.isDamaged : done.length < jobs.length)
  if (activity === 'upload-snapshot' && isCalledOff) return yield end
  const [failure] = jobs.flatMap(job => failureOf(job, state) ?? [])
  if (failure !== undefined) return yield { ...end, failure }
  if (done.length < jobs.length) return
  if (isFetch || isMisdated(run.orderedAt, state.now)) return yield end
  // An impossible time gives way to that of the order. A later one would promise writes that the backup lacks.
  const at = Math.max(run.orderedAt, Math.min(...done.map(fact => (fact.at > state.now ? 0 : fact.at))))
  const moment = snapshot === undefined ? { at } : momentOf(snapshot, state.view, state.now)
  const saved = withNeededSpace(
    done.flatMap(({ parts }) => parts),
    state
  )
  yield { type: 'record', activity, run: jobs, moment, parts: withHostNames(saved, state) }
}

/** A record has at most 16 KiB, and a backup without its optional fields is better than none. */
const PARTS_BYTES_MAX = 15_000

function withNeededSpace(parts: readonly BackupPart[], { view }: SubjectState): readonly BackupPart[] {
  const isAccepted = view.keepsNeededSpace && JSON.stringify(parts).length <= PARTS_BYTES_MAX
  return isAccepted ? parts : parts.map(({ neededMiB: _needed, ...part }) => part)
}

function withHostNames(parts: readonly BackupPart[], { subject, view }: SubjectState): readonly BackupPart[] {
  const named = parts.map(part => {
    const { hostNames } = subject.sources.find(({ type, name }) => type === part.type && name === part.name) ?? {}
    return { ...part, ...(hostNames && { hostNames }) }
  })
  return view.keepsHostNames && JSON.stringify(named).length <= PARTS_BYTES_MAX ? named : parts
}

function failureOf(job: Job, { subject, view, stalledMs }: SubjectState): string | null {
  const { name: node = job.node, reachable = false } = view.nodes[job.node] ?? {}
  const { fact, guests, images } = job
  const ofSnapshot = uploadedBy(job, subject)?.volumes.map(volume => ({ ...volume, type: 'volume' }))
  const sources = (ofSnapshot ?? subject.sources).filter(({ id }) => guests.includes(id))
  if (sources.length < guests.length) return 'a volume or machine was replaced or removed meanwhile'
  if (fact?.state === 'failed') return `on ${node}: ${fact.problem}`
  if (fact?.state === 'done') {
    const listOf = (parts: ReadonlyArray<{ readonly type: string; readonly name: string }>): string =>
      parts
        .map(({ type, name }) => `${type} ${name}`)
        .sort()
        .join()
    const ordered = listOf([...sources, ...images.map(name => ({ type: 'image', name }))])
    return ordered === '' || ordered === listOf(fact.parts) ? null : `${node} has not saved what was ordered`
  }
  if (!reachable && stalledMs(job) > MINUTE_MS) return `${node} is unreachable`
  const isHung = stalledMs(job) > STALLED_MINUTES * MINUTE_MS
  return isHung ? `${node} has made no progress for ${STALLED_MINUTES} minutes` : null
}

/** When a part was last backed up. A time in the future comes from a wrong clock, and must not delay the schedule. */
export const newestAt = (subject: Subject, part: string, now: number): number | undefined =>
  subject.backups
    .filter(isRegular)
    .find(({ at, parts }) => !isMisdated(at, now) && parts.some(({ name }) => name === part))?.at

/** In a new folder, everything is owed again. The cluster needs no filter, since its part is named after its folder. */
const inPresentFolder = (subject: Subject): Subject =>
  subject.name === CLUSTER ? subject : { ...subject, backups: presentBackups(subject) }

function isDue({ subject, now, requestedAt }: SubjectState, part: string, intervalMs: number): boolean {
  const last = newestAt(inPresentFolder(subject), part, now)
  return last === undefined || last < requestedAt || now - last >= intervalMs
}

/** The log index up to which a cluster that is restored now would know the backups and releases. */
const savedIndex = ({ subjects }: BackupView): number =>
  Math.max(0, ...(subjects[CLUSTER]?.backups.map(({ throughIndex = 0 }) => throughIndex) ?? []))

function isClusterDue(state: SubjectState): boolean {
  const hasChanged = savedIndex(state.view) < state.view.lastChangeIndex
  return isDue(state, state.clusterFolder, hasChanged ? COALESCE_MS : CLUSTER_INTERVAL_MS)
}

function isPruneDue({ subject: { name, repository, backups, jobs, restoring }, view, now }: SubjectState): boolean {
  if (jobs.length + restoring.length > 0 || Math.abs(now - (repository?.prunedAt ?? now)) < DAY_MS) return false
  // Wait until the cluster's own backup lists all records. A restored cluster could otherwise miss its newest one.
  const known = savedIndex(view)
  return name === CLUSTER || backups.every(({ changedIndex }) => changedIndex <= known)
}

/** Pause briefly when a prune is due. Backups that take longer than their interval would otherwise starve it. */
const makesWayForPrune = ({ subject: { repository }, now, recordedAt }: SubjectState): boolean =>
  Math.abs(now - (repository?.prunedAt ?? now)) >= DAY_MS && now - recordedAt < 2 * COALESCE_MS

export const isSourceDue = (state: SubjectState): boolean =>
  state.subject.sources.some(({ name, intervalMs }) => isDue(state, name, intervalMs))

/**
 * All volumes are saved when one is due, so that each backup restores the whole application. While a node is down, the
 * volumes of the other nodes keep their schedules.
 */
function* saveSources(state: SubjectState): Generator<Step, void, void> {
  const {
    subject: { sources, isStarting },
    view: { nodes, knowsDefault }
  } = state
  if (isStarting && state.requestedAt === 0 && state.now - state.since < STARTING_MS) return
  if (state.requestedAt === 0 && state.mayPrune && makesWayForPrune(state)) return
  if (!isSourceDue(state)) return
  const { present = [], absent: [lost] = [] } = Object.groupBy(sources, ({ node }) =>
    nodes[node]?.reachable === true ? 'present' : 'absent'
  )
  const savesOthers = knowsDefault && present.some(({ name, intervalMs }) => isDue(state, name, intervalMs))
  if (lost !== undefined && !savesOthers) {
    const failure = `the node of ${lost.type} ${lost.name} is ${lost.node === '' ? 'gone' : 'unreachable'}`
    return yield { type: 'end', activity: 'backup', jobs: [], failure }
  }
  const orders = [...Map.groupBy(present, ({ node }) => node)].map(([node, there]) => ({
    node,
    guests: there.map(({ id }) => id)
  }))
  yield { type: 'order', activity: 'backup', orders }
}

function* uploadSnapshot({ subject, view: { nodes } }: SubjectState): Generator<Step, void, void> {
  const [snapshot] = awaitingUpload(subject)
  if (snapshot === undefined) return
  const activity = 'upload-snapshot'
  const away = snapshot.volumes.find(({ node }) => nodes[node]?.reachable !== true)
  yield away === undefined
    ? { type: 'order', activity, orders: uploadOrders(snapshot) }
    : { type: 'end', activity, jobs: [], failure: `the node of volume ${away.name} is unreachable` }
}

export const unsavedImages = (subject: Subject): string[] =>
  [...new Set(subject.images.serving)].filter(image => newestWith(inPresentFolder(subject), image) === undefined)

export const workingHosts = ({ hosts }: Subject, { nodes }: BackupView): string[] =>
  hosts.filter(id => nodes[id]?.reachable === true && nodes[id].images !== null)

function* saveImages({ subject, view }: SubjectState): Generator<Step, void, void> {
  const hosts = workingHosts(subject, view)
  const [anyHost] = hosts
  const unsaved = unsavedImages(subject).slice(0, IMAGES_MAX)
  if (anyHost === undefined || unsaved.length === 0) return
  const byNode = Map.groupBy(unsaved, image => hosts.find(id => view.nodes[id]?.images?.includes(image)) ?? anyHost)
  yield { type: 'order', activity: 'save-images', orders: [...byNode].map(([node, images]) => ({ node, images })) }
}

/** Restore the images that no node has. One node fetches them, and the others get them from that node. */
function* fetchImages({ subject, view }: SubjectState): Generator<Step, void, void> {
  const [node] = workingHosts(subject, view)
  const lacking = [...new Set([...subject.images.serving, ...subject.images.wanted])]
    .filter(image => !Object.values(view.nodes).some(({ reachable, images }) => reachable && images?.includes(image)))
    .flatMap(sha256 => {
      const { secret = '', parts = [] } = newestWith(subject, sha256) ?? {}
      return parts.filter(({ name }) => name === sha256).map(({ snapshot }) => ({ sha256, snapshot, secret }))
    })
    .slice(0, IMAGES_MAX)
  if (node === undefined || lacking.length === 0) return
  const orders = [...Map.groupBy(lacking, ({ secret }) => secret)].map(([secret, images]) => ({
    node,
    secret,
    restoreImages: images.map(({ sha256, snapshot }) => ({ sha256, snapshot }))
  }))
  yield { type: 'order', activity: 'fetch-images', orders }
}
