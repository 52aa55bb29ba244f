/**
 * The events that a consumer appends for one batch. Each is numbered by its source and its place among the follow-ups
 * of that source, so it gets the same number in any later batch, and the log can tell a repetition.
 */
import { BEFORE_FIRST, type Ordinal } from '@hivemind/base'
import type { NumberedEvent } from '../context/appends.ts'
import { batchesOf, type ProposeAll } from '../context/writes.ts'
import type { LoggedEvent } from '../definition/consumers.ts'
import type { RoleFact } from '../state/state.ts'

export class FollowUps {
  readonly #consumer: string
  readonly #batch: readonly LoggedEvent[]
  /** By the index of the source, in the order of the log. Most consumers never need it. */
  #queues: Map<number, RoleFact[]> | null = null
  #isClosed = false

  constructor(consumer: string, batch: readonly LoggedEvent[]) {
    this.#consumer = consumer
    this.#batch = batch
  }

  get hasUnsent(): boolean {
    return this.#queues !== null
  }

  add(fact: RoleFact, source: LoggedEvent): void {
    if (this.#isClosed) throw new Error('append: the batch has ended; await all work before the handler returns')
    this.#queues ??= new Map(this.#batch.map(({ index }) => [index, []]))
    const queue = this.#queues.get(source?.index)
    if (queue === undefined) throw new TypeError('append: expected an event of the current batch in "after"')
    queue.push(fact)
  }

  close(): void {
    this.#isClosed = true
  }

  /** Append them in order, and take no more. @throws {HivemindError} the first refusal */
  async send(proposeAll: ProposeAll, progress: () => void): Promise<void> {
    this.close()
    for (const events of batchesOf([...this.#numbered()])) {
      for (const { error } of await proposeAll(events)) if (error !== undefined) throw error
      progress()
    }
    this.#queues = null
  }

  /** The first needs no predecessor, because the batch before it has ended only when its follow-ups were appended. */
  *#numbered(): Generator<NumberedEvent, void, void> {
    let after = BEFORE_FIRST
    for (const [source, queue] of this.#queues ?? []) {
      for (const [nth, fact] of queue.entries()) {
        const ordinal: Ordinal = [source, nth + 1]
        yield { ...fact, cause: source, once: { consumer: this.#consumer, ordinal, after } }
        after = ordinal
      }
    }
  }
}
