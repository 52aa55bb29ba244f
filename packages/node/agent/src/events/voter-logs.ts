/**
 * Both sides of the call `log-history`, with which a node asks the voters for what its own log lacks. Only voters
 * are asked, because only they are trusted with it.
 */
import { errorOf } from '@hivemind/api/internal'
import { HivemindError, type Index, isNodeEventType } from '@hivemind/base'
import { isUnreachable } from '@hivemind/control'
import type { Kernel } from '@hivemind/kernel'
import type { PeerCalls } from '../calls/peer-calls.ts'
import type { Input } from '../calls/table.ts'
import { type OutcomeRecord, type Outcomes, readOutcomes } from '../history/outcome-record.ts'
import { type Place, readPosition } from '../history/position.ts'
import type { EventBatch, EventQuery, LocalEvents, LoggedEvent } from './local-events.ts'

const ANSWER_MS = 7_000
/** An answer must fit into one frame. */
const BATCH_BYTES_MAX = 512 * 1024

type Question<Sent = Input<'log-history'>> = Sent extends unknown ? Omit<Sent, 'lineage'> : never

/** A voter that `lacks` something will not have it later. One that is `silent` may. */
export type Replies<Answer> = AsyncGenerator<Answer | 'lacks' | 'silent', void, void>

interface VoterLogOptions {
  readonly kernel: Pick<Kernel, 'self' | 'control'>
  readonly calls: Pick<PeerCalls, 'ask'>
  readonly local: LocalEvents
  readonly record: OutcomeRecord
}

export class VoterLogs {
  readonly #options: VoterLogOptions

  constructor(options: VoterLogOptions) {
    this.#options = options
  }

  /** Whether this node is a voter itself. */
  includesSelf(): boolean {
    const { self, control } = this.#options.kernel
    return control.voters.includes(self)
  }

  starts(type: 'first' | 'oldest'): Replies<Place> {
    return this.#askEach({ type }, readPlace)
  }

  places(index: Index): Replies<Place> {
    return this.#askEach({ type: 'place', index }, readPlace)
  }

  outcomes(through: Index): Replies<Outcomes> {
    return this.#askEach({ type: 'outcomes', index: through }, readOutcomes)
  }

  batches(query: EventQuery, through: Index): Replies<EventBatch> {
    return this.#askEach({ type: 'events', index: through, query }, given => readBatch(given, query, through))
  }

  /** Ask the other voters one after another, for as long as the caller reads. */
  async *#askEach<Answer>(question: Question, read: (given: unknown) => Answer | null): Replies<Answer> {
    const {
      calls,
      kernel: { self, control }
    } = this.#options
    const input = { ...question, lineage: control.lineage }
    for (const voter of control.voters.filter(id => id !== self)) {
      if (isUnreachable(control, voter)) {
        yield 'silent'
        continue
      }
      try {
        yield read(await calls.ask(voter, 'log-history', input, AbortSignal.timeout(ANSWER_MS))) ?? 'silent'
      } catch (error) {
        yield isCompacted(error) ? 'lacks' : 'silent'
      }
    }
  }

  async answer(question: Input<'log-history'>): Promise<Place | Outcomes | EventBatch> {
    const { kernel, local, record } = this.#options
    if (question.lineage !== kernel.control.lineage)
      throw new HivemindError(errorOf('HIVE_API_NOT_KNOWN', "the two nodes' logs are from before and after a recovery"))
    switch (question.type) {
      case 'first':
        return local.first()
      case 'oldest':
        return local.oldest()
      case 'place':
        return local.placeAt(question.index)
      case 'outcomes':
        return record.through(question.index)
      case 'events': {
        const { query, index } = question
        return await local.read({ ...query, bytesMax: Math.min(query.bytesMax, BATCH_BYTES_MAX) }, index)
      }
    }
  }
}

export const isCompacted = (error: unknown): error is HivemindError =>
  error instanceof HivemindError && error.code === 'HIVE_LOG_COMPACTED'

function readPlace(given: unknown): Place | null {
  const { index, position } = Object(given) as Record<string, unknown>
  const place = typeof position === 'string' ? readPosition(position) : null
  return place?.index === index ? place : null
}

/** @returns null unless the batch makes progress, and has only wanted events, in order */
function readBatch(given: unknown, { after, types, limit }: EventQuery, through: Index): EventBatch | null {
  const { events, scanned } = Object(given) as EventBatch
  if (!Array.isArray(events) || readPlace(scanned) === null) return null
  const isInTurn = ({ index, type }: LoggedEvent, nth: number): boolean =>
    index === events[nth - 1]?.index ? isNodeEventType(type) : nth < limit && index > (events[nth - 1]?.index ?? after)
  const isValid = (event: LoggedEvent, nth: number): boolean =>
    readPlace(event) !== null &&
    isInTurn(event, nth) &&
    event.index <= scanned.index &&
    types.includes(event.type) &&
    typeof event.at === 'number' &&
    typeof event.actor === 'string'
  return scanned.index > after && scanned.index <= through && events.every(isValid) ? { events, scanned } : null
}
