/**
 * Delivers the events of one consumer to its role: in order, one batch at a time, and with one more batch read ahead.
 * It outlives the role's processes, and goes on scanning the log while the role sleeps.
 *
 * It has no timers. New entries call `work` at once, and the supervisor's rounds bring the time for retries and
 * checkpoints.
 */
import { HivemindError, type Index, index as toIndex } from '@hivemind/base'
import type { Checkpoint, Consumer, ConsumerSpec, Retirement } from '@hivemind/control'
import type { ConsumerOutcome } from '@hivemind/role/protocol'
import type { Events } from '../../events/event-reader.ts'
import type { EventBatch, LoggedEvent } from '../../events/local-events.ts'
import type { ConsumerStatus } from '../process/local-status.ts'
import { type CheckpointStore, CheckpointWriter, positionStatusOf } from './checkpoints.ts'
import {
  BATCH,
  type BatchFailure,
  batchLimit,
  type ConsumerPositions,
  expectsPosition,
  isRetried,
  lastAllowed,
  lostFollowUps,
  misplacement,
  type Narrowing,
  type Obstacle,
  onlyEntryOf,
  positionToCheck,
  reliesOnStore,
  retryDelayMs,
  rewindOf,
  setbackOf,
  skippedEntry,
  startAtOldest,
  startOf,
  type Tenure,
  withoutSkipped
} from './decisions.ts'

export type CallOutcome = ConsumerOutcome | BatchFailure

/** The role, as one of its consumers sees it. Its calls never reject. */
export interface ConsumingRole {
  /** A number for each time that the role begins to work, in a new process or under a new fence; otherwise null. */
  readonly session: () => number | null
  /** Whether it sleeps, and nothing has woken it yet. */
  readonly isAsleep: () => boolean
  readonly wake: () => void
  readonly resume: (hasApplied: boolean) => Promise<CallOutcome>
  readonly apply: (events: readonly LoggedEvent[], previous: string | null) => Promise<CallOutcome>
}

export interface DeliveryOptions {
  readonly role: ConsumingRole
  readonly events: Pick<Events, 'check' | 'first' | 'read'>
  readonly checkpoints: CheckpointStore
  readonly record: () => Consumer | undefined
  readonly isLatecomer: (record: Consumer) => boolean
  /** Where it can go on after its successors. */
  readonly waitOf: (record: Consumer, retirement: Retirement, reached: number) => Promise<Obstacle>
  readonly tenure: () => Tenure
  /** Why it may get no batch now, although nothing is wrong with it; empty if it may. */
  readonly pause: (spec: ConsumerSpec) => string
  /** The last entry that can be read. */
  readonly end: () => Index
  readonly nowMs: () => number
  readonly warn: (message: string, stack?: string) => void
}

const NO_OBSTACLE = { entry: null, error: '', skipTo: null } as const
const RECHECK_MS = 10_000
const PAUSE_MS = 1_000
/** A replay may take only a moment, but somebody should learn that the store has lost data. */
const REWIND_SHOWN_MS = 15 * 60_000

export class Delivery {
  readonly #options: DeliveryOptions
  readonly #writer: CheckpointWriter
  #spec: ConsumerSpec
  /** How far it has come, which may not be written yet; null until the last checkpoint is read. */
  #progress: Checkpoint | null = null
  /** The entry after which the next batch begins; null if `#begin` must find it first. */
  #after: Index | null = null
  /** The session and the move for which that was tried last. */
  #session: number | null = null
  #move: ConsumerStatus['move'] = { index: 0, after: null }
  #ahead: Promise<EventBatch | null> | null = null
  #narrowing: Narrowing | null = null
  #obstacle: Obstacle | null = null
  #pause = ''
  /** The session in which a stack was logged last. */
  #tracedIn: number | null = null
  #failures = 0
  #retryAtMs = 0
  #recheckAtMs = 0
  #rewind: { readonly text: string; readonly untilMs: number } | null = null
  #table: ConsumerStatus['table']
  #isWorking = false
  #isClosed = false

  constructor(options: DeliveryOptions, spec: ConsumerSpec) {
    this.#options = options
    this.#spec = spec
    this.#writer = new CheckpointWriter(options.checkpoints, options.warn)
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
    if (!this.#isWorking) void this.#run()
  }

  /** Deliver nothing more. */
  close(): void {
    this.#isClosed = true
  }

  /** Write the checkpoint now, so that a clean stop repeats no events. Never rejects. */
  async flush(): Promise<void> {
    const record = this.#options.record()
    if (record !== undefined && this.#progress !== null) await this.#writer.flush(record, this.#progress)
  }

  status(): ConsumerStatus {
    const record = this.#options.record()
    const logged = record?.member === '' ? record.checkpoint : null
    const { applied: position = null, scanned: index = null } = this.#progress ?? logged ?? {}
    const lag = index === null ? null : Math.max(0, this.#options.end() - index)
    const checkpointError = this.#writer.lastingError(this.#options.nowMs())
    const rewind = this.#rewind !== null &&
      this.#options.nowMs() < this.#rewind.untilMs && { rewind: this.#rewind.text }
    const table = this.#table && { table: this.#table }
    const known = {
      name: this.#spec.name,
      position,
      index,
      lag,
      checkpointError,
      move: this.#move,
      ...rewind,
      ...table
    }
    if (this.#awaitsAdmin(record)) return { ...known, ...NO_OBSTACLE, state: 'unconfirmed' }
    if (this.#obstacle !== null) return { ...known, ...this.#obstacle }
    const state = this.#after !== null && this.#hasRole() ? 'running' : 'starting'
    return { ...known, ...NO_OBSTACLE, error: this.#pause, state }
  }

  /** `resume` takes over the store, which may still belong to the cluster that was backed up. */
  #awaitsAdmin(record: Consumer | undefined): boolean {
    return this.#spec.resumes && record?.isUnconfirmed === true
  }

  #hasRole(): boolean {
    return this.#options.role.session() !== null || this.#options.role.isAsleep()
  }

  async #run(): Promise<void> {
    this.#isWorking = true
    for (let step = this.#nextStep(); step !== null; step = this.#nextStep())
      await step.catch((error: unknown) => this.#fail(error))
    this.#isWorking = false
  }

  /** @returns the step that it has begun; null if there is nothing to do now */
  #nextStep(): Promise<void> | null {
    const record = this.#options.record()
    if (record === undefined || !this.#mayWork(record)) return null
    const isDue = this.#options.nowMs() >= this.#retryAtMs
    if (record.retirement?.isWaiting && !this.#isFinishing(record))
      return isDue ? this.#wait(record, record.retirement) : null
    if (this.#isOutdated(record)) return this.#begin(record)
    if (!isDue || (this.#obstacle !== null && !isRetried(this.#obstacle))) return null
    if (this.#after === null) return this.#begin(record)
    if (this.#spec.rechecks && this.#options.nowMs() >= this.#recheckAtMs) return this.#recheck()
    return this.#after < this.#end() ? this.#deliver(this.#after) : null
  }

  #end(): number {
    const { record, end, tenure } = this.#options
    const present = record()
    return present === undefined ? 0 : Math.min(end(), lastAllowed(present, tenure()))
  }

  #isFinishing({ retirement, movedIndex }: Consumer): boolean {
    if (retirement?.isFinishing !== true) return false
    return movedIndex !== this.#move.index || (this.#progress?.scanned ?? 0) < retirement.index
  }

  /** It looks again from time to time, because the last checkpoint of a successor may be late. */
  async #wait(record: Consumer, retirement: Retirement): Promise<void> {
    await this.flush()
    this.#holdUp(await this.#options.waitOf(record, retirement, this.#progress?.scanned ?? 0))
    this.#backOff()
  }

  #mayWork(record: Consumer): boolean {
    return !this.#isClosed && !this.#awaitsAdmin(record) && this.#hasRole()
  }

  /** Whether the role has started again, or an admin has moved the consumer. */
  #isOutdated({ movedIndex }: Consumer): boolean {
    const session = this.#options.role.session()
    return movedIndex !== this.#move.index || (session !== null && session !== this.#session)
  }

  async #begin(record: Consumer): Promise<void> {
    const { role, end } = this.#options
    this.#session = role.session()
    this.#after = null
    this.#ahead = null
    if (this.#session === null) return role.wake()
    const isMoved = record.movedIndex !== this.#move.index
    if (isMoved) {
      this.#clearObstacle()
      this.#rewind = null
      this.#pause = ''
    }
    try {
      const checkpoint = this.#progress ?? (await this.#writer.load(record))
      this.#progress = checkpoint
      const { resumes } = this.#spec
      const outcome: CallOutcome = resumes ? await this.#resume() : { type: 'resumed', position: checkpoint.applied }
      if (outcome.type !== 'resumed') return this.#failResume(outcome)
      const positions = { record, checkpoint, resumes, applied: outcome.position }
      const scanned = await this.#startOf(positions, outcome.followUp ?? null)
      if (typeof scanned === 'object') return this.#holdUp(scanned)
      this.#reportRewind(rewindOf(positions, scanned))
      const movedIndex = toIndex(Math.max(record.movedIndex, checkpoint.movedIndex))
      this.#progress = { applied: outcome.position, scanned, movedIndex }
      this.#after = scanned
      // That `resume` works says nothing about an event that fails, unless the store has it after all.
      const isPassed = scanned !== checkpoint.scanned || scanned >= end()
      if (isPassed || this.#obstacle?.state !== 'failing') this.#clearObstacle()
    } finally {
      const after = this.#after === null ? null : (skippedEntry(record) ?? this.#after)
      if (isMoved || this.#move.after === null) this.#move = { index: record.movedIndex, after }
    }
  }

  async #startOf(
    positions: ConsumerPositions & { readonly record: Consumer },
    followUp: string | null
  ): Promise<Index | Obstacle> {
    const { events, isLatecomer } = this.#options
    const position = positionToCheck(positions)
    const start = startOf(positions, position === null ? null : await positionStatusOf(events, position))
    if (start === 'oldest') return startAtOldest(positions, (await events.first()).index, isLatecomer(positions.record))
    if (typeof start === 'object' || followUp === null || !reliesOnStore(positions)) return start
    return (await positionStatusOf(events, followUp)).state === 'lost' ? lostFollowUps(start, followUp) : start
  }

  #reportRewind(text: string | null): void {
    if (text === null) return
    this.#rewind = { text, untilMs: this.#options.nowMs() + REWIND_SHOWN_MS }
    this.#options.warn(text)
  }

  /** Without events, no commit would notice that the store was replaced by an older copy. */
  async #recheck(): Promise<void> {
    const outcome = await this.#resume()
    if (outcome.type !== 'resumed') this.#failResume(outcome)
    else if (outcome.position !== this.#progress?.applied) this.#holdUp(null)
  }

  /** Reading the checkpoint takes time, in which the right to take over the store may have ended. */
  async #resume(): Promise<CallOutcome> {
    const record = this.#options.record()
    if (record === undefined || !this.#mayWork(record)) return { type: 'interrupted' }
    const outcome = await this.#options.role.resume(expectsPosition(record, this.#progress ?? record.checkpoint))
    if (outcome.type === 'resumed') this.#table = outcome.table
    this.#recheckAtMs = this.#options.nowMs() + RECHECK_MS
    return outcome
  }

  async #deliver(after: Index): Promise<void> {
    const { role } = this.#options
    const read = (await this.#ahead) ?? (await this.#read(after))
    this.#ahead = null
    const record = this.#options.record()
    if (record === undefined || !this.#mayWork(record) || this.#isOutdated(record)) return
    const batch = withoutSkipped(read, record)
    const {
      events,
      scanned: { index: scanned }
    } = batch
    if (scanned <= after) throw new Error(`entry ${after + 1} cannot be read at present`)
    this.#pause = events.length === 0 ? '' : this.#options.pause(this.#spec)
    if (events.length === 0) return this.#advance(batch)
    if (this.#pause !== '') {
      this.#retryAtMs = this.#options.nowMs() + PAUSE_MS
      return
    }
    if (role.session() === null) return role.wake()
    const applying = role.apply(events, this.#progress?.applied ?? null)
    if (scanned < this.#end()) this.#ahead = this.#read(scanned).catch(() => null) // An error comes again in its turn.
    const outcome = await applying
    this.#recheckAtMs = this.#options.nowMs() + RECHECK_MS
    if (outcome.type === 'applied') this.#advance(batch)
    else this.#failBatch(events, outcome)
  }

  async #read(after: Index): Promise<EventBatch> {
    const limit = this.#spec.each ? 1 : batchLimit(this.#narrowing, after)
    const query = { after, types: this.#spec.events, limit, bytesMax: BATCH.bytesMax }
    return await this.#options.events.read(query, { isForRole: true, through: this.#end() })
  }

  #advance({ events, scanned: { index: scanned } }: EventBatch): void {
    this.#progress &&= { ...this.#progress, applied: events.at(-1)?.position ?? this.#progress.applied, scanned }
    this.#after = scanned
    if (scanned >= (this.#narrowing?.through ?? 0)) this.#narrowing = null
    this.#clearObstacle()
  }

  #clearObstacle(): void {
    this.#obstacle = null
    this.#failures = 0
    this.#retryAtMs = 0
  }

  #failResume(outcome: CallOutcome): void {
    const record = this.#options.record()
    if (outcome.type === 'misplaced' && record !== undefined) this.#holdUp(misplacement(record, outcome.error))
    else if ('error' in outcome)
      this.#holdUp({ ...NO_OBSTACLE, state: 'failing', error: `resume: ${outcome.error}` }, outcome)
    else this.#holdUp(null)
    this.#backOff()
  }

  /** Narrowing ends after a few steps, so only a single event waits for its next try. */
  #failBatch(events: readonly LoggedEvent[], outcome: CallOutcome): void {
    const setback =
      'error' in outcome && outcome.type !== 'misplaced'
        ? setbackOf(
            events.map(({ index }) => index),
            outcome
          )
        : null
    this.#narrowing = setback?.narrowing ?? this.#narrowing
    this.#holdUp(setback?.obstacle ?? null, outcome)
    if (setback === null || onlyEntryOf(events) !== null) this.#backOff()
  }

  /** The log or the checkpoint could not be read. */
  #fail(error: unknown): void {
    const isCompacted = error instanceof HivemindError && error.code === 'HIVE_LOG_COMPACTED'
    const entry = isCompacted && this.#after !== null ? this.#after + 1 : null
    this.#holdUp({ state: isCompacted ? 'compacted' : 'failing', entry, error: (error as Error).message, skipTo: null })
    this.#backOff()
  }

  /** The next step asks for the position again, since a call that has failed may still have had its effect. */
  #holdUp(obstacle: Obstacle | null, outcome?: CallOutcome): void {
    this.#after = null
    this.#ahead = null
    if (obstacle === null) return
    const stack = outcome !== undefined && 'stack' in outcome ? outcome.stack : undefined
    // A new process may have other code, so its first error is logged too.
    const isNew = obstacle.state !== this.#obstacle?.state || (stack !== undefined && this.#session !== this.#tracedIn)
    if (isNew) this.#options.warn(`${obstacle.state}: ${obstacle.error}`, stack)
    if (stack !== undefined) this.#tracedIn = this.#session
    this.#obstacle = obstacle
  }

  #backOff(): void {
    this.#failures++
    this.#retryAtMs = this.#options.nowMs() + retryDelayMs(this.#failures)
  }
}
