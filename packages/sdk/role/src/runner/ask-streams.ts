/**
 * Streamed answers: those of asks that return an async generator. The agent fetches their values with requests of its
 * own, so a generator runs only as fast as its callers read.
 */
import { roleError } from '../context/context.ts'
import { ROLE_LINE_MAX } from '../protocol.ts'
import type { LogPosition } from '../state/state.ts'
import { afterChanges } from './ask-checks.ts'

/** The last write of an ask so far. */
export interface AskWrites { written?: LogPosition }
/** Values that were ready, in order. */
export interface StreamPage extends Readonly<AskWrites> { readonly values: readonly unknown[], readonly done: boolean }

/** A page without values is sent after this time: the agent then knows that the role still responds. */
const IDLE_MS = 2_000
const PAGE_VALUES_MAX = 256
const PAGE_CHARACTERS_MAX = 64 * 1024
/** A caller that reads nothing for so long has gone. */
const UNREAD_MS = 60_000
/** Half of the requests that a role may have open. */
const STREAMS_MAX = 32

/** A value and its size as JSON, the end, or an error. */
type Next = { readonly value: unknown, readonly characters: number } | { readonly error: unknown } | 'end'

interface OpenStream {
  readonly values: AsyncIterator<unknown>
  readonly cancel: AbortController
  /** What the generator has produced last; null while it works. */
  next: Next | null
  isWorking: boolean
  wake: () => void
  readonly unread: NodeJS.Timeout
  readonly writes: Readonly<AskWrites>
}

export const isStream = (value: unknown): value is AsyncIterable<unknown> =>
  typeof value === 'object' && value !== null && Symbol.asyncIterator in value

export class AskStreams {
  readonly #streams = new Map<number, OpenStream>()

  /**
   * @param id - the number of the ask
   * @param cancel - aborts the signal that the ask works with
   * @param revoked - aborted when the role is revoked
   */
  open (
    id: number, values: AsyncIterable<unknown>, cancel: AbortController, revoked: AbortSignal, writes: AskWrites = {}
  ): void {
    if (this.#streams.size >= STREAMS_MAX) {
      cancel.abort()
      throw roleError('HIVE_ROLE_DECLINED', `the role sends ${STREAMS_MAX} streamed answers already, the maximum`)
    }
    const unread = setTimeout(() => this.end(id), UNREAD_MS).unref()
    const stream: OpenStream =
      { values: values[Symbol.asyncIterator](), cancel, next: null, isWorking: false, wake: () => {}, unread, writes }
    this.#streams.set(id, stream)
    revoked.addEventListener('abort', () => {
      stream.next = { error: revoked.reason }
      stream.wake()
    }, { signal: cancel.signal })
  }

  /** Wait for the next values. @throws what the generator throws; HIVE_ROLE_REVOKED; HIVE_ROLE_ASK after its end */
  async nextValues (id: number): Promise<StreamPage> {
    const stream = this.#streams.get(id)
    if (stream === undefined) throw roleError('HIVE_ROLE_ASK', `answer ${id} has ended`)
    stream.unread.refresh()
    const values: unknown[] = []
    for (let characters = 0; values.length < PAGE_VALUES_MAX && characters < PAGE_CHARACTERS_MAX;) {
      const next = await nextOf(stream, values.length === 0 ? IDLE_MS : 0)
      if (next === null || (next !== 'end' && 'error' in next && values.length > 0)) break
      if (next === 'end' || 'error' in next) {
        this.end(id)
        if (next !== 'end') throw stream.writes.written === undefined ? next.error : afterChanges(next.error)
        return { values, done: true, ...stream.writes }
      }
      stream.next = null
      values.push(next.value)
      characters += next.characters
    }
    return { values, done: false, ...stream.writes }
  }

  /** The caller has gone. The generator's `finally` runs as soon as it reaches a `yield`. */
  end (id: number): void {
    const stream = this.#streams.get(id)
    if (stream === undefined) return
    this.#streams.delete(id)
    clearTimeout(stream.unread)
    stream.cancel.abort(roleError('HIVE_ROLE_REVOKED', 'the caller does not wait for more'))
    stream.values.return?.().catch(() => {})
  }
}

/** What the generator produces within a time, or null. */
async function nextOf (stream: OpenStream, waitMs: number): Promise<Next | null> {
  if (stream.next !== null) return stream.next
  if (!stream.isWorking) {
    stream.isWorking = true
    void stream.values.next().then(measured).catch((error: unknown) => ({ error })).then(next => {
      stream.isWorking = false
      stream.next ??= next
      stream.wake()
    })
  }
  await new Promise<void>(resolve => {
    const timer = setTimeout(resolve, waitMs)
    stream.wake = () => {
      clearTimeout(timer)
      resolve()
    }
  })
  return stream.next
}

function measured (result: IteratorResult<unknown, unknown>): Next {
  if (result.done === true) return 'end'
  const value = result.value ?? null
  const { length: characters } = JSON.stringify(value) ?? 'null'
  if (characters <= ROLE_LINE_MAX / 4) return { value, characters }
  throw new Error(`a value of the answer has ${characters} characters, at most ${ROLE_LINE_MAX / 4} are allowed`)
}
