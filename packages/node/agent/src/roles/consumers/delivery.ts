/**
 * Delivers the events of one consumer to its role: in order, one batch at a time, and with one more batch read ahead.
 * It outlives the role's processes, and goes on scanning the log while the role sleeps.
 *
 * It has no timers. New entries call `work` at once, and the supervisor's rounds bring the time for retries and
 * checkpoints.
 */
import { HivemindError, type Index, index as toIndex } from '@hivemind/base'
import {
  type Checkpoint,
  type Consumer,
  type ConsumerSpec,
  hasOwnPlace,
  type Retirement,
  type Succession
} from '@hivemind/control'
import type { ResumeTerms } from '@hivemind/role/protocol'
import type { Events } from '../../events/event-reader.ts'
import type { EventBatch, LoggedEvent } from '../../events/local-events.ts'
import type { ConsumerStatus } from '../process/local-status.ts'
import { type CheckpointStore, CheckpointWriter } from './checkpoints.ts'
import {
  BATCH,
  barredRewind,
  type CallOutcome,
  isFinal,
  lastAllowed,
  misplacement,
  missingRow,
  type Obstacle,
  onlyEntryOf,
  pendingTarget,
  rewindOf,
  setbackOf,
  skippedEntry,
  type Tenure,
  untilUnread,
  withoutSkipped
} from './decisions.ts'
import { Setbacks } from './setbacks.ts'
import { findStart } from './starts.ts'
import { StoreWatch } from './store-watch.ts'
import { ENDED_MS, pending, storeKey, type TakeoverTerms } from './takeover.ts'

/** The role, as one of its consumers sees it. Its calls never reject. */
export interface ConsumingRole {
  /** A number for each time that the role begins to work, in a new process or under a new fence; otherwise null. */
  readonly session: () => number | null
  /** Whether it sleeps, and nothing has woken it yet. */
  readonly isAsleep: () => boolean
  readonly wake: () => void
  readonly resume: (terms: ResumeTerms) => Promise<CallOutcome>
  readonly apply: (events: readonly LoggedEvent[], previous: string | null) => Promise<CallOutcome>
}

export interface DeliveryOptions {
  readonly role: ConsumingRole
  readonly events: Pick<Events, 'check' | 'first' | 'read' | 'positionAt'>
  readonly checkpoints: CheckpointStore
  readonly record: () => Consumer | undefined
  readonly isLatecomer: (record: Consumer) => boolean
  /** Whether a restore has put the role's work on hold. */
  readonly isOnHold: () => boolean
  /** A consumer of the same role that has yet to take over from this one, which may be this one itself. */
  readonly heirOf: (record: Consumer) => Consumer | undefined
  /** Write the entry with which it takes over. @returns why it cannot yet; null once it has */
  readonly takeOver: (
    terms: Pick<TakeoverTerms, 'heir' | 'succession' | 'spec' | 'isOverdue' | 'resume'>
  ) => Promise<Obstacle | CallOutcome | null>
  /** Where it can go on after its successors, if it returned under the rules of 0.1.8. */
  readonly waitOf: (record: Consumer, retirement: Retirement, reached: number) => Promise<Obstacle>
  readonly tenure: () => Tenure
  /** Why it may get no batch now, although nothing is wrong with it; empty if it may. */
  readonly pause: (spec: ConsumerSpec) => string
  /** The last entry that can be read. */
  readonly end: () => Index
  readonly nowMs: () => number
  readonly warn: (message: string, stack?: string) => void
}

/**
 * - `locating`: it must find out where to go on. It is here at first, and after each setback, because a call that has
 *   failed may still have had its effect.
 * - `inheriting`: it waits for its predecessors, in the succession that has that index.
 * - `reading`: it delivers the events after an entry.
 * - `closed`: it delivers nothing more.
 */
type Phase = { readonly name: 'locating' | 'closed' } | Inheriting | Reading

interface Inheriting {
  readonly name: 'inheriting'
  readonly index: Index
  readonly sinceMs: number
}

interface Reading {
  readonly name: 'reading'
  readonly after: Index
  /** The batch that begins there, if it was read while the role applied the one before. */
  readonly ahead?: Promise<EventBatch | null> | undefined
}

/** The session and the move for which it has last tried to locate its position. */
interface Attempt {
  readonly session: number | null
  readonly move: ConsumerStatus['move']
}

const NO_OBSTACLE = { entry: null, error: '', skipTo: null } as const

export class Delivery {
  readonly #options: DeliveryOptions
  readonly #writer: CheckpointWriter
  readonly #setbacks: Setbacks
  readonly #store: StoreWatch
  #spec: ConsumerSpec
  #phase: Phase = { name: 'locating' }
  #attempt: Attempt = { session: null, move: { index: 0, after: null } }
  /** How far it has come, which may not be written yet; null until the last checkpoint is read. */
  #progress: Checkpoint | null = null
  /** Ends when it has taken its steps; null while it takes none. */
  #working: Promise<void> | null = null

  constructor(options: DeliveryOptions, spec: ConsumerSpec) {
    this.#options = options
    this.#spec = spec
    this.#writer = new CheckpointWriter(options.checkpoints, options.warn)
    this.#setbacks = new Setbacks(options.nowMs, options.warn)
    this.#store = new StoreWatch(options.nowMs)
  }

  /** Take the declaration of the version that runs now, and do what has become due. */
  update(spec: ConsumerSpec): void {
    this.#spec = spec
    const record = this.#options.record()
    if (record !== undefined && this.#progress !== null)
      this.#writer.update(record, this.#progress, this.#options.nowMs())
    this.work()
  }

  /** Take steps until nothing is left to do. */
  work(): void {
    if (this.#working !== null) return
    const { promise, resolve } = Promise.withResolvers<void>()
    this.#working = promise
    void this.#run().then(resolve)
  }

  /** Deliver nothing more. */
  close(): void {
    this.#enter({ name: 'closed' })
  }

  /** Write the checkpoint now, so that a clean stop repeats no events. Never rejects. */
  async flush(): Promise<void> {
    const record = this.#options.record()
    if (record !== undefined && this.#progress !== null) await this.#writer.flush(record, this.#progress)
  }

  /** After `close`: write the last checkpoint, and tell a successor that it is the last. Never rejects. */
  async finish(): Promise<void> {
    await this.flush()
    const before = this.#options.record()
    if (before === undefined) return
    const mayGetSuccessor = before.member !== '' || before.retirement?.openTo !== undefined
    if (!mayGetSuccessor && !this.#spec.each) return
    await this.#working // The answer to the batch in hand may be on its way.
    const record = this.#options.record() ?? before
    if (!mayGetSuccessor) await this.flush()
    else if (hasOwnPlace(record)) await this.#markStop(record).catch((error: unknown) => this.#fail(error))
  }

  status(): ConsumerStatus {
    const record = this.#options.record()
    const logged = record?.member === '' ? record.checkpoint : null
    const { applied: position = null, scanned: index = null } = this.#progress ?? logged ?? {}
    const known = {
      name: this.#spec.name,
      position,
      index,
      lag: index === null ? null : Math.max(0, this.#options.end() - index),
      checkpointError: this.#writer.lastingError(this.#options.nowMs()),
      move: this.#attempt.move,
      ...this.#store.status()
    }
    if (this.#awaitsAdmin(record)) return { ...known, ...NO_OBSTACLE, state: 'unconfirmed' }
    const { obstacle, pause } = this.#setbacks
    if (obstacle !== null) return { ...known, ...obstacle }
    const heir = record && this.#heirOf(record)
    if (heir !== undefined) return { ...known, ...pending(`it waits until ${heir.name} has taken over its part`) }
    const state = this.#phase.name === 'reading' && this.#hasRole() ? 'running' : 'starting'
    return { ...known, ...NO_OBSTACLE, error: pause, state }
  }

  /** A step that was under way when the delivery was closed must not open it again. */
  #enter(phase: Phase): void {
    if (this.#phase.name !== 'closed') this.#phase = phase
  }

  /** `resume` takes over the store, which may still belong to the cluster that was backed up. */
  #awaitsAdmin(record: Consumer | undefined): boolean {
    return record?.isUnconfirmed === true && (this.#spec.resumes || this.#options.isOnHold())
  }

  #hasRole(): boolean {
    return this.#options.role.session() !== null || this.#options.role.isAsleep()
  }

  #mayWork(record: Consumer): boolean {
    return this.#phase.name !== 'closed' && !this.#awaitsAdmin(record) && this.#hasRole()
  }

  async #run(): Promise<void> {
    for (let step = this.#nextStep(); step !== null; step = this.#nextStep())
      await step.catch((error: unknown) => this.#fail(error))
    this.#working = null
  }

  /** @returns the step that it has begun; null if there is nothing to do now */
  #nextStep(): Promise<void> | null {
    const record = this.#options.record()
    if (record === undefined || !this.#mayWork(record)) return null
    const { isDue, isStopped } = this.#setbacks
    if (record.retirement?.isWaiting && !this.#isFinishing(record))
      return isDue ? this.#wait(record, record.retirement) : null
    if (!hasOwnPlace(record)) return this.#inheritIfDue(record)
    if (this.#mustLocateAgain(record)) return this.#locate(record)
    const heldSince = this.#heirOf(record)?.succession?.index
    if (heldSince !== undefined && this.#hasStoppedSince(heldSince)) return this.#inheritIfDue(record)
    if (!isDue || isStopped) return null
    if (this.#phase.name !== 'reading') return this.#locate(record)
    if (heldSince !== undefined) return this.#standStill(record, heldSince)
    if (this.#spec.each && this.#writer.written?.applied !== this.#progress?.applied) return this.#saveEvent()
    if (this.#spec.rechecks && this.#store.isRecheckDue) return this.#recheck()
    return this.#phase.after < this.#end() ? this.#deliver(this.#phase) : null
  }

  /** Whether its code is being replaced. It then only reads on to the entry of that change. */
  #isLeaving(record: Consumer): boolean {
    return record.retirement !== undefined || this.#options.tenure().isOutdated
  }

  /** The consumer for which this one must stand still, because its new code no longer does that one's work. */
  #heirOf(record: Consumer): Consumer | undefined {
    return this.#isLeaving(record) ? undefined : this.#options.heirOf(record)
  }

  #hasStoppedSince(index: Index): boolean {
    return [this.#progress, this.#writer.written].every(checkpoint => (checkpoint?.stoppedAt ?? 0) >= index)
  }

  async #standStill(record: Consumer, heldSince: Index): Promise<void> {
    await this.#markStop(record)
    if (!this.#hasStoppedSince(heldSince)) this.#setbacks.backOff()
  }

  async #markStop(record: Consumer): Promise<void> {
    const checkpoint = await this.#loadProgress(record)
    if (isFinal(record, checkpoint)) return await this.flush()
    const { applied, scanned, movedIndex } = checkpoint
    const isUnsure = this.#spec.resumes && !this.#store.confirms(applied)
    this.#progress = { applied, scanned, movedIndex, stoppedAt: this.#options.end(), ...(isUnsure && { isUnsure }) }
    await this.flush()
  }

  /** An effect that cannot be undone is recorded before the next one, so that a crash repeats at most one. */
  async #saveEvent(): Promise<void> {
    await this.flush()
    if (this.#writer.written?.applied !== this.#progress?.applied) this.#setbacks.backOff()
  }

  #inheritIfDue(record: Consumer): Promise<void> | null {
    const { succession } = record
    if (succession === undefined || this.#isLeaving(record)) return null
    const isNews = this.#attempt.move.index !== record.movedIndex
    return isNews || this.#setbacks.isDue ? this.#inherit(record, succession) : null
  }

  async #inherit(heir: Consumer, succession: Succession): Promise<void> {
    const { nowMs, takeOver } = this.#options
    const { index } = succession
    const sinceMs = this.#phase.name === 'inheriting' && this.#phase.index === index ? this.#phase.sinceMs : nowMs()
    this.#enter({ name: 'inheriting', index, sinceMs })
    this.#attempt = { ...this.#attempt, move: { index: heir.movedIndex, after: null } }
    const isOverdue = nowMs() - sinceMs >= ENDED_MS
    const resume = async (terms: ResumeTerms): Promise<CallOutcome> => await this.#ask(terms)
    const hindrance = await takeOver({ heir, succession, spec: this.#spec, isOverdue, resume })
    if (hindrance !== null && 'type' in hindrance) this.#failResume(hindrance)
    else {
      this.#holdUp(hindrance ?? pending('it is taking over'))
      this.#setbacks.backOff()
    }
  }

  #end(): number {
    const { record, end, tenure } = this.#options
    const present = record()
    return present === undefined ? 0 : Math.min(end(), lastAllowed(present, tenure()))
  }

  #isFinishing({ retirement, movedIndex }: Consumer): boolean {
    if (retirement?.isFinishing !== true) return false
    return movedIndex !== this.#attempt.move.index || (this.#progress?.scanned ?? 0) < retirement.index
  }

  /** It looks again from time to time, because the last checkpoint of a successor may be late. */
  async #wait(record: Consumer, retirement: Retirement): Promise<void> {
    await this.flush()
    this.#holdUp(await this.#options.waitOf(record, retirement, this.#progress?.scanned ?? 0))
    this.#setbacks.backOff()
  }

  /** Whether the role has started again, or an admin has moved the consumer. */
  #mustLocateAgain({ movedIndex }: Consumer): boolean {
    const session = this.#options.role.session()
    return movedIndex !== this.#attempt.move.index || (session !== null && session !== this.#attempt.session)
  }

  async #locate(record: Consumer): Promise<void> {
    const { role } = this.#options
    const { move } = this.#attempt
    const session = role.session()
    this.#attempt = { session, move }
    this.#enter({ name: 'locating' })
    if (session === null) return role.wake()
    const isMoved = record.movedIndex !== move.index
    if (isMoved) {
      this.#setbacks.clear()
      this.#store.noteRewind(null)
    }
    try {
      await this.#beginReading(record)
    } finally {
      const after = this.#phase.name === 'reading' ? (skippedEntry(record) ?? this.#phase.after) : null
      if (isMoved || move.after === null) this.#attempt = { session, move: { index: record.movedIndex, after } }
    }
  }

  /** A takeover replaces what the consumer had reached by itself. */
  async #loadProgress(record: Consumer): Promise<Checkpoint> {
    if (this.#progress === null || this.#progress.movedIndex < (record.succeededIndex ?? 0))
      this.#progress = await this.#writer.load(record)
    return this.#progress
  }

  async #beginReading(record: Consumer): Promise<void> {
    const { events, isLatecomer } = this.#options
    const checkpoint = await this.#loadProgress(record)
    if (record.retirement?.openTo !== undefined && isFinal(record, checkpoint)) {
      this.#holdUp(pending('it has told its successor where it stopped'))
      return this.#setbacks.backOff()
    }
    const { resumes } = this.#spec
    const outcome: CallOutcome = resumes ? await this.#resume() : { type: 'resumed', position: checkpoint.applied }
    if (outcome.type !== 'resumed') return this.#failResume(outcome)
    const positions = { record, checkpoint, resumes, applied: outcome.position }
    const scanned = await findStart(positions, { events, isLatecomer: isLatecomer(record), followUp: outcome.followUp })
    if (typeof scanned === 'object') return this.#holdUp(scanned)
    const barred = barredRewind(positions, scanned)
    if (barred !== null) {
      this.#holdUp(barred)
      return this.#setbacks.backOff()
    }
    this.#reportRewind(rewindOf(positions, scanned))
    const movedIndex = toIndex(Math.max(record.movedIndex, checkpoint.movedIndex))
    this.#progress = { applied: outcome.position, scanned, movedIndex }
    this.#enter({ name: 'reading', after: scanned })
    // That `resume` works says nothing about an event that fails, unless the store has it after all.
    const isPassed = scanned !== checkpoint.scanned || scanned >= this.#options.end()
    if (isPassed || this.#setbacks.obstacle?.state !== 'failing') this.#setbacks.clear()
  }

  #reportRewind(text: string | null): void {
    if (text === null) return
    this.#store.noteRewind(text)
    this.#options.warn(text)
  }

  /** Without events, no commit would notice that the store was replaced by an older copy. */
  async #recheck(): Promise<void> {
    const outcome = await this.#resume()
    if (outcome.type !== 'resumed') this.#failResume(outcome)
    else if (outcome.position !== this.#progress?.applied) this.#holdUp(null)
  }

  async #resume(): Promise<CallOutcome> {
    const record = this.#options.record()
    if (record === undefined) return { type: 'interrupted' }
    const checkpoint = this.#progress ?? record.checkpoint
    // A row that has gone is restored at the entry that an admin names.
    const moved = pendingTarget({ record, checkpoint })
    const hasWorked = checkpoint.applied !== null || this.#store.mayHaveCommitted
    const target = hasWorked ? moved : null
    const outcome = await this.#ask({
      hasApplied: hasWorked && moved === null,
      applied: checkpoint.applied,
      formerKeys: (record.former ?? []).map(storeKey),
      ...(target !== null && this.#spec.rechecks && { position: await this.#options.events.positionAt(target) })
    })
    this.#store.resumed(outcome)
    return outcome
  }

  /** Reading the checkpoint takes time, in which the right to take over the store may have ended. */
  async #ask(terms: ResumeTerms): Promise<CallOutcome> {
    const { record, role } = this.#options
    const present = record()
    if (present === undefined || !this.#mayWork(present)) return { type: 'interrupted' }
    if (role.session() === null) role.wake()
    return await role.resume(terms)
  }

  async #deliver({ after, ahead }: Reading): Promise<void> {
    const { role, pause } = this.#options
    this.#enter({ name: 'reading', after })
    const read = (await ahead) ?? (await this.#read(after))
    const record = this.#options.record()
    if (record === undefined || !this.#mayWork(record) || this.#mustLocateAgain(record)) return
    // A change may have come during the read, and may leave these events to another consumer.
    if (read.scanned.index > this.#end() || this.#heirOf(record) !== undefined) return
    const batch = untilUnread(withoutSkipped(read, record), this.#spec.events)
    if ('state' in batch) return this.#holdUp(batch)
    const { events } = batch
    const scanned = batch.scanned.index
    if (scanned <= after) throw new Error(`entry ${after + 1} cannot be read at present`)
    if (events.length === 0) return this.#advance(batch)
    this.#setbacks.pauseFor(pause(this.#spec))
    if (this.#setbacks.pause !== '') return
    if (role.session() === null) return role.wake()
    const applying = role.apply(events, this.#progress?.applied ?? null)
    // An error of this read comes again in its turn.
    const next = scanned < this.#end() ? this.#read(scanned).catch(() => null) : undefined
    const outcome = await this.#store.applies(events.at(-1)?.position, applying)
    if (outcome.type === 'applied') this.#advance(batch, next)
    else this.#failBatch(events, outcome)
  }

  async #read(after: Index): Promise<EventBatch> {
    const limit = this.#spec.each ? 1 : this.#setbacks.batchLimit(after)
    const types = [...this.#spec.events, ...(this.#options.record()?.owed ?? [])]
    const query = { after, types, limit, bytesMax: BATCH.bytesMax }
    return await this.#options.events.read(query, { isForRole: true, through: this.#end() })
  }

  #advance({ events, scanned: { index: scanned } }: EventBatch, ahead?: Reading['ahead']): void {
    this.#progress &&= {
      applied: events.at(-1)?.position ?? this.#progress.applied,
      scanned,
      movedIndex: this.#progress.movedIndex
    }
    this.#enter({ name: 'reading', after: scanned, ahead })
    this.#setbacks.pass(scanned)
  }

  #failResume(outcome: CallOutcome): void {
    const record = this.#options.record()
    if (outcome.type === 'misplaced' && record !== undefined) this.#holdUp(misplacement(record, outcome.error))
    else if (outcome.type === 'missing' && record !== undefined) {
      const checkpoint = this.#progress ?? record.checkpoint
      const confirmed = this.#store.confirms(checkpoint.applied) ? checkpoint.scanned : null
      this.#holdUp(missingRow({ record, checkpoint }, confirmed, outcome.error))
    } else if ('error' in outcome)
      this.#holdUp({ ...NO_OBSTACLE, state: 'failing', error: `resume: ${outcome.error}` }, outcome)
    else this.#holdUp(null)
    this.#setbacks.backOff()
  }

  /** Narrowing ends after a few steps, so only a single event waits for its next try. */
  #failBatch(events: readonly LoggedEvent[], outcome: CallOutcome): void {
    const setback =
      'error' in outcome && outcome.type !== 'misplaced' && outcome.type !== 'missing'
        ? setbackOf(
            events.map(({ index }) => index),
            outcome
          )
        : null
    if (setback !== null) this.#setbacks.narrow(setback.narrowing)
    this.#holdUp(setback?.obstacle ?? null, outcome)
    if (setback === null || onlyEntryOf(events) !== null) this.#setbacks.backOff()
  }

  /** The log or the checkpoint could not be read. */
  #fail(error: unknown): void {
    const isCompacted = error instanceof HivemindError && error.code === 'HIVE_LOG_COMPACTED'
    const entry = isCompacted && this.#phase.name === 'reading' ? this.#phase.after + 1 : null
    this.#holdUp({ state: isCompacted ? 'compacted' : 'failing', entry, error: (error as Error).message, skipTo: null })
    this.#setbacks.backOff()
  }

  #holdUp(obstacle: Obstacle | null, outcome?: CallOutcome): void {
    if (this.#phase.name === 'reading') this.#enter({ name: 'locating' })
    const stack = outcome !== undefined && 'stack' in outcome ? outcome.stack : undefined
    if (obstacle !== null) this.#setbacks.record(obstacle, { stack, session: this.#attempt.session })
  }
}
