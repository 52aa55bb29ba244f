/**
 * Carries out the steps of one subject, one at a time. It may crash between any two writes, because:
 *
 * - a record is written after the repository has its snapshots, and before its jobs are removed;
 * - a snapshot is forgotten only after its record is gone, and never while a job or a restore uses the repository;
 * - a repository is created only while the log knows no backup in it;
 * - the log has the backup that it owes and the faults that it reports (`handover.ts`);
 * - what else it keeps in memory only delays or repeats work when it is lost, or leaves a snapshot too many.
 */
import { BACKUP_JOB, BACKUP_RECORD, type BackupRecord } from '@hivemind/contracts'
import type { Context } from '@hivemind/role'
import { backoffMs } from '@hivemind/system'
import { isDamaged, isMissing, type Snapshot } from '@hivemind/system/restic'
import { indexTag, writerTag } from './cluster-snapshots.ts'
import type { Config } from './config.ts'
import { Grants, grantDigest, passwordsOf } from './grants.ts'
import { type Handover, readHandover, writeHandover } from './handover.ts'
import { newHealth, showsDamage, writeHealth } from './health/damage.ts'
import { generationOf, presentAccess, presentBackups, presentFolder, presentSecret } from './health/generations.ts'
import { Reader } from './health/reader.ts'
import { dueKeyId } from './health/rotation.ts'
import type { Moment } from './release-snapshots.ts'
import { DAY_MS, HOUR_MS, MINUTE_MS } from './retention.ts'
import { type Activity, isSourceDue, type Order, type Step, type SubjectState, stepsFor } from './steps.ts'
import type { OpenStore, Store } from './store.ts'
import { digestOf, type Target } from './target.ts'
import {
  type Backup,
  type BackupView,
  CLUSTER,
  emptySubject,
  isWhole,
  type Job,
  type Subject,
  sourcesMissingFrom,
  storedBytes
} from './view.ts'

export type BackupContext = Pick<
  Context<Config, BackupView>,
  'view' | 'config' | 'signal' | 'resources' | 'refresh' | 'secret' | 'writeSecret' | 'removeSecret' | 'backup' | 'log'
>

/** What the workers of one holder share, until it loses the role or an admin changes the target. */
export interface Session {
  readonly context: BackupContext
  /** A new recovery key adds its seed. */
  target: Target
  readonly signal: AbortSignal
  readonly now: () => number
  readonly openStore: OpenStore
}

export interface Failure {
  readonly cause: string
  readonly tries: number
  readonly isDamage: boolean
}

/** One failure is normal, as when a node restarts. */
const TRIES_MIN = 2
const INHERITED: Failure = {
  cause: 'it failed before the role moved or restarted, and is being tried again',
  tries: TRIES_MIN,
  isDamage: false
}

const RETRY_MS = 10_000
/** Backups wait while restic prunes, so a prune that keeps failing must not come back as often. */
const retryMsMax = (activity: Activity): number => (activity === 'prune' ? 6 * HOUR_MS : 5 * MINUTE_MS)

/** A restored copy of a cluster has another lineage, and only reads the repository until an admin confirms it. */
export const mayWrite = ({ target, context }: Session): boolean => target.writer === context.view.lineage

export class Worker {
  readonly #name: string
  readonly #session: Session
  readonly #grants: Grants
  readonly reader: Reader
  readonly failures = new Map<Activity, Failure>()
  /** Names of the backups that the repository lacked when it was last listed; their number if another holder did so. */
  lost: readonly string[] | number = []
  running: { readonly step: Step; readonly stop: AbortController; readonly ended: Promise<void> } | null = null
  /** Since when the subject has had its present sources. */
  since: number
  /** When somebody asked for a backup that is still owed; 0 if none is. */
  requestedAt = 0
  #sources = ''
  readonly #notBefore = new Map<Activity, number>()
  #progress = new Map<string, { readonly doneBytes: number; readonly at: number }>()
  /** The snapshots whose records this worker has removed. */
  readonly #expired = new Set<string>()
  #observedAt = 0
  #absentNodes: readonly string[] = []
  #recordedAt = 0
  #fetches = 0
  /** Whether the repository is known to exist, and to have no stale lock. */
  #isOpen = false
  #recoveryKey = ''

  constructor(name: string, session: Session) {
    this.#name = name
    this.#session = session
    this.#grants = new Grants(() => this.subject, session)
    this.reader = new Reader(() => this.subject, session)
    this.since = session.now()
    if (mayWrite(session)) this.#takeOver(readHandover(this.subject, session.target))
  }

  #takeOver({ requestedAt, failing, missing }: Handover): void {
    this.requestedAt = requestedAt
    this.lost = missing
    // The stored failure may be older than a prune by release 0.1.5, and only the next prune would end that failure.
    const isPruned = Math.abs(this.since - (this.subject.repository?.prunedAt ?? 0)) < DAY_MS
    for (const activity of failing) if (activity !== 'prune' || !isPruned) this.failures.set(activity, INHERITED)
  }

  /** Bring the log up to date for the next holder. It writes only if something has changed. */
  async handOver(): Promise<void> {
    if (!mayWrite(this.#session)) return
    await writeHandover(this.#session, this.subject, () => ({
      requestedAt: this.requestedAt,
      failing: this.faults.map(([activity]) => activity),
      missing: this.missing
    }))
  }

  get subject(): Subject {
    return this.#session.context.view.subjects[this.#name] ?? emptySubject(this.#name)
  }

  /** The failures that are problems. Known damage has a problem of its own. */
  get faults(): ReadonlyArray<readonly [Activity, Failure]> {
    return [...this.failures].filter(
      ([activity, { tries, isDamage }]) =>
        tries >= TRIES_MIN && !((isDamage || activity === 'prune') && this.reader.damage !== undefined)
    )
  }

  /** How many of the listed backups the repository lacks. */
  get missing(): number {
    const { lost } = this
    return typeof lost === 'number' ? lost : this.subject.backups.filter(({ name }) => lost.includes(name)).length
  }

  /**
   * Make a backup as soon as possible, even if the role moves.
   *
   * @returns the time of the request; an older backup does not satisfy it
   */
  async request(): Promise<number> {
    const at = this.#session.now()
    this.endBackoff()
    this.requestedAt = at
    await this.handOver()
    return at
  }

  /** @returns undefined while it is busy, or has nothing to do */
  nextStep(recoveryKey: string): Step | undefined {
    const { subject } = this
    const {
      context: { view, config },
      target
    } = this.#session
    const now = this.#session.now()
    this.#observe(now)
    if (this.running !== null) return undefined
    if (recoveryKey !== this.#recoveryKey) this.#isOpen = false
    this.#recoveryKey = recoveryKey
    const state: SubjectState = {
      subject,
      view,
      config,
      now,
      mayWrite: mayWrite(this.#session),
      mayPrune: this.reader.running?.step.type !== 'read' && this.reader.health?.damage === undefined,
      isDamaged: this.reader.damage !== undefined,
      dueKeyId: dueKeyId(subject, target),
      granted: grantDigest(target, subject),
      clusterFolder: presentFolder(subject, recoveryKey),
      requestedAt: this.requestedAt,
      recordedAt: this.#recordedAt,
      since: this.since,
      stalledMs: ({ id }) => now - (this.#progress.get(id)?.at ?? now)
    }
    const steps = [...stepsFor(state)]
    // A backup can be owed although no step says so: it may be postponed, and a volume briefly stops being a source
    // while its standby takes its place.
    const isOwed = state.mayWrite && (isSourceDue(state) || now - this.since < MINUTE_MS)
    const needed = new Set<Activity>([
      'prune',
      ...steps.map(({ activity }) => activity),
      ...(isOwed ? ['backup' as const] : [])
    ])
    // Forget the failures of activities that are no longer needed.
    for (const activity of subject.jobs.length > 0 ? [] : this.failures.keys())
      if (!needed.has(activity)) this.failures.delete(activity)
    return steps.find(({ activity }) => now >= (this.#notBefore.get(activity) ?? 0))
  }

  endBackoff(): void {
    for (const activity of ['backup', 'upload-snapshot', 'save-images'] as const) this.#notBefore.delete(activity)
  }

  /** The clock was set back, so the remembered times may lie in the future. */
  #restartTimers(now: number): void {
    this.#notBefore.clear()
    this.#progress.clear()
    this.#recordedAt = 0
    this.since = Math.min(this.since, now)
    this.requestedAt = Math.min(this.requestedAt, now)
  }

  #observe(now: number): void {
    const { jobs, sources, restoring } = this.subject
    if (now < Math.max(this.#observedAt, this.requestedAt)) this.#restartTimers(now)
    this.#observedAt = now
    const absent = sources.map(({ node }) => node).filter(id => !this.#session.context.view.nodes[id]?.reachable)
    if (this.#absentNodes.some(id => !absent.includes(id))) this.endBackoff()
    this.#absentNodes = absent
    this.#progress = new Map(
      jobs.map(({ id, fact }) => {
        const doneBytes = fact?.state === 'running' ? fact.doneBytes : 0
        const before = this.#progress.get(id)
        return [id, before?.doneBytes === doneBytes ? before : { doneBytes, at: now }]
      })
    )
    const names = sources
      .map(({ name }) => name)
      .sort()
      .join()
    if (names !== this.#sources) [this.#sources, this.since] = [names, now]
    // A restore takes no lock, and pruning moves the data that it reads.
    if (this.running?.step.type === 'prune' && restoring.length > 0) this.running.stop.abort()
  }

  start(step: Step): void {
    const stop = new AbortController()
    const signal = AbortSignal.any([this.#session.signal, stop.signal])
    const ended = this.#perform(step, signal)
      .catch((error: unknown) => {
        this.#isOpen = false
        if (!signal.aborted) this.#fail(step.activity, error as Error)
      })
      .finally(() => {
        this.running = null
      })
    this.running = { step, stop, ended }
  }

  #fail(activity: Activity, error: Error): void {
    const cause = error.message
    const tries = (this.failures.get(activity)?.tries ?? 0) + 1
    const isDamage = showsDamage(error, presentAccess(this.#session.target, this.subject, this.#recoveryKey))
    if (isDamage) this.reader.suspicion = cause
    this.failures.set(activity, { cause, tries, isDamage })
    this.#notBefore.set(activity, this.#session.now() + backoffMs(tries, RETRY_MS, retryMsMax(activity)))
    this.#session.context.log('warn', `${activity} has failed`, { subject: this.#name, cause })
  }

  async #perform(step: Step, signal: AbortSignal): Promise<void> {
    const { target, openStore, now } = this.#session
    const store = openStore(presentAccess(target, this.subject, this.#recoveryKey), signal)
    switch (step.type) {
      case 'grant':
        return await this.#grants.write()
      case 'change-folder':
        return await this.#changeFolder(step.keyId, store)
      case 'forget-folders':
        return await this.#grants.forgetFolders(step.folders)
      case 'order':
        if (step.activity !== 'fetch-images') await this.#open(store)
        return await this.#order(step.activity, step.orders)
      case 'record':
        if (!isWhole(step, await this.#list(store)))
          return await this.#end(step.run, 'the repository lacks a snapshot that a node has reported')
        await this.#record(step.activity, step.run[0].run.name, { ...step.moment, parts: [...step.parts] })
        return await this.#end(step.run)
      case 'end':
        // Back off even after a success: a node announces its images with a delay, and only some if it has very many.
        if (step.activity === 'fetch-images')
          this.#notBefore.set(step.activity, now() + backoffMs(++this.#fetches, MINUTE_MS, HOUR_MS))
        return await this.#end(step.jobs, step.failure)
      case 'expire':
        return await this.#expire(step.backups)
      case 'save-cluster':
        return await this.#saveCluster(store)
      case 'prune':
        await this.#expectNoRival(signal)
        return await this.#prune(store)
    }
  }

  async #changeFolder(keyId: string, store: Store): Promise<void> {
    // The old folder is checked first, because a new one would hide that its disk is not mounted.
    if (this.reader.damage === undefined && presentBackups(this.subject).length > 0) {
      this.#isOpen = false
      await this.#open(store)
      await this.#list(store)
    }
    await this.#grants.changeFolder(keyId, this.reader.damage !== undefined || this.missing > 0)
    this.reader.running?.stop.abort()
    this.reader.suspicion = undefined
    this.#isOpen = false
    this.lost = []
    this.failures.clear()
    this.#notBefore.clear()
  }

  async #open(store: Store): Promise<void> {
    if (this.#isOpen) return
    const backups = presentBackups(this.subject, this.#recoveryKey)
    if (backups.length === 0) await this.#create(store)
    else
      await store.unlock().catch((error: unknown) => {
        // A new repository would hide that a disk is not mounted, or that a bucket was emptied.
        if (isMissing(error)) this.lost = backups.map(({ name }) => name)
        throw error
      })
    if (this.missing > 0) await this.#list(store)
    this.#isOpen = true
  }

  /**
   * Create the repository unless it exists. If a crash has left the remains of one, the step ends and is repeated in
   * the next generation. That happens only once, so that a server which garbles everything is reported as damage.
   */
  async #create(store: Store): Promise<void> {
    const { context, now } = this.#session
    const mayMove = context.view.keepsHealth && generationOf(this.subject, this.#recoveryKey) === 1
    try {
      await store.unlock().catch(async (error: unknown) => {
        if (!isMissing(error)) throw error
        await store.create()
      })
      await store.expectOneKey()
    } catch (error) {
      if (mayMove && isDamaged(error)) {
        const health = newHealth(this.subject, this.#recoveryKey, now(), 2)
        await writeHealth(context, this.subject, health, 'the creation of the repository was interrupted')
        this.running?.stop.abort()
      }
      throw error
    }
  }

  async #list(store: Store): Promise<readonly Snapshot[]> {
    const found = await store.snapshots()
    this.lost = presentBackups(this.subject, this.#recoveryKey).flatMap(one => (isWhole(one, found) ? [] : [one.name]))
    return found
  }

  /** Such as `app.shop.20261228T103000.5d41402a`. */
  #runName(activity: Activity, at: number): string {
    const time = new Date(at).toISOString().replace(/[-:]|\..*/g, '')
    const unique = digestOf(`${this.#name} ${activity} ${at}`).slice(0, 8)
    return `${this.#name.replace('/', '.').slice(0, 64)}.${time}.${unique}`
  }

  async #order(activity: Activity, orders: readonly Order[]): Promise<void> {
    const {
      context: { resources },
      now
    } = this.#session
    const orderedAt = now()
    const run = { name: this.#runName(activity, orderedAt), jobs: orders.length, orderedAt }
    const reason = activity === 'fetch-images' ? 'no node has these images' : 'a backup is due'
    for (const [index, { node: parent, ...work }] of orders.entries()) {
      const definition = { subject: this.#name, secret: presentSecret(this.subject), run, ...work }
      await resources.create(BACKUP_JOB.name, `${run.name}.${index}`, { parent, definition }, { reason })
    }
  }

  async #record(
    activity: Activity,
    name: string,
    content: Moment & Pick<BackupRecord, 'parts' | 'throughIndex'>
  ): Promise<void> {
    const {
      context: { resources },
      now
    } = this.#session
    const { name: subject, isAdminOnly } = this.subject
    const access =
      subject === CLUSTER ? { secret: '', isAdminOnly: true } : { secret: presentSecret(this.subject), isAdminOnly }
    const definition = { subject, ...access, ...content }
    await resources.create(BACKUP_RECORD.name, name, { definition }, { reason: 'the repository has it' })
    this.#recordedAt = now()
    // A volume whose node is down is still owed, and so is its problem.
    if (
      activity === 'backup' &&
      sourcesMissingFrom(content, this.subject).some(one => this.#absentNodes.includes(one.node))
    )
      return
    this.failures.delete(activity)
    if (activity === 'backup' && content.at >= this.requestedAt) this.requestedAt = 0
  }

  async #end(jobs: readonly Job[], failure?: string): Promise<void> {
    const reason = failure === undefined ? 'it has ended' : 'it has failed'
    for (const job of jobs) await this.#session.context.resources.remove(job, { reason })
    if (failure !== undefined) throw new Error(failure)
  }

  async #expire(backups: readonly Backup[]): Promise<void> {
    for (const backup of backups) {
      await this.#session.context.resources.remove(backup, { reason: 'it has expired' })
      for (const { snapshot } of backup.parts) this.#expired.add(snapshot)
    }
  }

  async #saveCluster(store: Store): Promise<void> {
    const { context, target, now } = this.#session
    const checkKey = async (): Promise<void> => {
      const keys = await context.backup.recoveryKeys()
      if (keys.join() !== this.#recoveryKey) throw new Error('hivemind secret rotate has not finished')
    }
    await checkKey()
    await this.#open(store)
    const at = now()
    await context.refresh()
    const throughIndex = context.view.lastChangeIndex
    const passwords = passwordsOf(target, context.view)
    const write = async (file: string): Promise<void> => {
      await context.backup.save(file)
      await checkKey() // The key that opens the repository must also open the secrets in it.
    }
    const {
      backups: [last],
      repository
    } = this.subject
    const index = Math.max(last?.changedIndex ?? 0, repository?.changedIndex ?? 0)
    // Under the stored manifest of release 0.1.3, snapshots have no index, as those of that release.
    const tags = [writerTag(target), ...(context.view.keepsHealth ? [indexTag(index)] : [])]
    const saved = await store.saveCluster({ write, passwords, tags })
    const parts = [{ type: 'cluster' as const, name: presentFolder(this.subject, this.#recoveryKey), ...saved }]
    await this.#record('backup', this.#runName('backup', at), { at, parts, throughIndex })
  }

  /** If two clusters wrote to one repository, each would prune the snapshots of the other as leftovers. */
  async #expectNoRival(signal: AbortSignal): Promise<void> {
    const {
      context: { view },
      target,
      openStore
    } = this.#session
    const access = presentAccess(target, view.subjects[CLUSTER] ?? emptySubject(CLUSTER), this.#recoveryKey)
    const found = await openStore(access, signal)
      .snapshots()
      .catch((cause: Error) => {
        // Damage there must not be taken for damage of this subject.
        throw this.#name === CLUSTER ? cause : new Error(`in the cluster's own backups: ${cause.message}`, { cause })
      })
    const isRival = ({ at, tags }: Snapshot): boolean => at > target.confirmedAt && !tags.includes(writerTag(target))
    if (found.some(isRival))
      throw new Error('a copy of this cluster writes there too; stop it, and run hivemind backup enable again')
  }

  async #prune(store: Store): Promise<void> {
    const { context, target, now } = this.#session
    this.#isOpen = false // Any node that was killed since the last time has left a lock.
    await this.#open(store)
    const found = await this.#list(store)
    await context.refresh() // A write whose answer was lost may have made a job or a record.
    const { backups, jobs, restoring, sources, images } = this.subject
    if (jobs.length + restoring.length > 0) return
    if (this.missing > 0) throw new Error('backups are missing, so the remaining snapshots may be needed')
    const recorded = new Set(backups.flatMap(({ parts }) => parts.map(({ snapshot }) => snapshot)))
    const unused = found.filter(({ id, at }) => !recorded.has(id) && (at > target.confirmedAt || this.#expired.has(id)))
    // Unrecorded snapshots are kept for a day, which is enough for a second cluster to show itself.
    const old = unused.filter(({ at }) => Math.abs(now() - at) >= DAY_MS).map(({ id }) => id)
    // Prune even if the list is empty: a failed prune has forgotten its snapshots already.
    await store.forget(old, storedBytes(backups))
    for (const id of old) this.#expired.delete(id)
    if (this.failures.get('prune')?.isDamage === true) this.reader.suspicion = undefined
    this.failures.delete('prune')
    const isUsed = backups.length + sources.length + images.kept.length > 0 || old.length < unused.length
    // A later subject of this name must not go back to a damaged generation.
    if (isUsed || this.#name === CLUSTER || generationOf(this.subject) > 1)
      return await this.#grants.note({ prunedAt: now() }, 'it was pruned')
    await this.#grants.retire()
  }
}
