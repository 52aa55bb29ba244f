/**
 * The reader of events for the consumers of roles and for streams. It checks positions, and returns only events that
 * have taken effect. It turns to the voters where this node lacks an entry or its outcome.
 *
 * HIVE_LOG_HISTORY_LOST and HIVE_LOG_COMPACTED are final. So neither is thrown while this node may just be behind, or
 * while a voter that could have the entry is silent.
 *
 * Its callers act on each event, so it never guesses: a batch ends before an event whose outcome is unknown. Two other
 * readers use the same record of outcomes, but go on past such an entry, and say why: http/streams/log-pages.ts and
 * roles/requests/event-history.ts.
 */
import { API_TIMES, errorOf } from '@hivemind/api/internal'
import { HivemindError, type Index, index as toIndex } from '@hivemind/base'
import type { Kernel } from '@hivemind/kernel'
import type { Wal } from '@hivemind/wal'
import type { PeerCalls } from '../calls/peer-calls.ts'
import type { Handlers } from '../calls/table.ts'
import type { EntryOutcome } from '../history/outcome-record.ts'
import type { OutcomeStore } from '../history/outcome-store.ts'
import { type Place, readPosition } from '../history/position.ts'
import type { Logger } from '../os/logging.ts'
import { GapFiller } from './gap-filler.ts'
import { type EventBatch, type EventQuery, LocalEvents, type ReadOptions } from './local-events.ts'
import { isCompacted, type Replies, VoterLogs } from './voter-logs.ts'

export interface EventReaderOptions {
  readonly kernel: Pick<Kernel, 'self' | 'control'>
  readonly calls: Pick<PeerCalls, 'ask'>
  readonly wal: Wal
  readonly outcomes: OutcomeStore
  readonly log: Pick<Logger, 'warn'>
  readonly applied: () => Index
  /** A quorum read: resolves when this node has applied everything that was committed before. */
  readonly catchUp: (deadlineMs: number) => Promise<void>
}

/** What the users of the reader see of it. */
export type Events = Omit<EventReader, 'gaps' | 'handlers'>

export class EventReader {
  readonly gaps: GapFiller
  readonly #options: EventReaderOptions
  readonly #local: LocalEvents
  readonly #voters: VoterLogs
  readonly handlers: Handlers<'log-history'> = { 'log-history': async question => await this.#voters.answer(question) }

  constructor(options: EventReaderOptions) {
    const {
      wal,
      applied,
      outcomes: { record }
    } = options
    this.#options = options
    this.#local = new LocalEvents(wal, record, applied)
    this.#voters = new VoterLogs({ ...options, local: this.#local, record })
    this.gaps = new GapFiller({ ...options, voters: this.#voters })
  }

  /**
   * @returns the index of a position that belongs to this history
   * @throws {HivemindError} HIVE_API_BAD_REQUEST if it is no position; otherwise as `positionAt`
   */
  async check(position: string, deadlineMs?: number): Promise<Index> {
    const place = readPosition(position)
    if (place === null) {
      const message = `${JSON.stringify(position.slice(0, 40))} is not a position in the log`
      const hint = 'Store the position of an event as text, and pass it on unchanged.'
      throw new HivemindError(errorOf('HIVE_API_BAD_REQUEST', message, { hint }))
    }
    if ((await this.positionAt(place.index, deadlineMs)) === position) return place.index
    const message = `position ${position} belongs to another history: this log has a different entry ${place.index}`
    throw new HivemindError(errorOf('HIVE_LOG_HISTORY_LOST', message))
  }

  /** @throws {HivemindError} HIVE_LOG_HISTORY_LOST beyond the end; HIVE_LOG_COMPACTED; those of a quorum read */
  async positionAt(index: Index, deadlineMs: number = API_TIMES.deadlineMs): Promise<string> {
    const { applied, catchUp } = this.#options
    if (index > applied()) await catchUp(deadlineMs)
    if (index > applied()) {
      const message = `entry ${index} belongs to another history: this log ends at ${applied()}`
      throw new HivemindError(errorOf('HIVE_LOG_HISTORY_LOST', message))
    }
    const { position } = await hereOrThere(
      () => this.#local.placeAt(index),
      () => this.#voters.places(index)
    )
    return position
  }

  /** The place before the oldest entry that is kept. Reading from there may meet an event of unknown outcome. */
  async first(): Promise<Place> {
    return await this.#earliest('first')
  }

  /** The oldest place from which every event can be read. */
  async oldest(): Promise<Place> {
    return await this.#earliest('oldest')
  }

  /** @throws {HivemindError} HIVE_LOG_COMPACTED, also for a wanted event whose outcome nobody has recorded */
  async read(query: EventQuery, options?: ReadOptions): Promise<EventBatch> {
    const end = toIndex(Math.min(this.#options.applied(), options?.through ?? Infinity))
    return await hereOrThere(
      () => this.#local.read(query, end, options),
      () => this.#voters.batches(query, end)
    )
  }

  /** @returns null if an applied entry has taken effect */
  outcomeOf(index: number): EntryOutcome | null {
    return this.#options.outcomes.record.outcomeOf(index)
  }

  /** If this node is just asking the voters for the outcome of an entry, wait for their answers. */
  async waitForOutcome(index: number): Promise<void> {
    if (this.outcomeOf(index) === 'unknown') await this.gaps.settled()
  }

  async #earliest(type: 'first' | 'oldest'): Promise<Place> {
    let earliest = this.#local[type]()
    if (earliest.index === 0) return earliest
    let hasVoterAnswered = this.#voters.includesSelf()
    for await (const reply of this.#voters.starts(type)) {
      if (reply === 'silent') continue
      hasVoterAnswered = true
      if (reply !== 'lacks' && reply.index < earliest.index) earliest = reply
    }
    if (hasVoterAnswered) return earliest
    throw new HivemindError(errorOf('HIVE_API_NOT_KNOWN', 'no voter reported where its log begins'))
  }
}

/** The answer of this node, or else that of the first voter that has one. */
async function hereOrThere<Answer>(
  here: () => Answer | Promise<Answer>,
  there: () => Replies<Answer>
): Promise<Answer> {
  try {
    return await here()
  } catch (error) {
    if (!isCompacted(error)) throw error
    let isFinal = true
    for await (const reply of there()) {
      if (reply === 'silent') isFinal = false
      else if (reply !== 'lacks') return reply
    }
    if (isFinal) throw error
    throw new HivemindError(errorOf('HIVE_API_NOT_KNOWN', `${error.message}, and some voters are not responding`))
  }
}
