/**
 * Answers the `ask` messages of the agent: the role's own asks, and the built-in ones such as `.problems`.
 *
 * An ask that returns an async generator is streamed. The agent fetches its values page by page, so the generator runs
 * only as fast as the caller reads.
 */
import { announcementsIn, EXIT } from '@hivemind/base'
import { limitAnnouncements } from '../definition/losses.ts'
import { RootNeededError, roleError } from '../errors.ts'
import {
  CHECK_RESOURCE,
  checkedResource,
  END_STREAM,
  FOR_UPDATE,
  type FromAgent,
  type FromRole,
  LIST_COMMANDS,
  LIST_METRICS,
  LIST_PROBLEMS,
  NEXT_VALUES,
  OFFER_SLEEP,
  ROLE_LINE_MAX
} from '../protocol/messages.ts'
import { VIEW_PROGRESS } from '../protocol/progress.ts'
import type { LogPosition } from '../state/state.ts'
import { afterChanges, askError, isInterruption, isStream } from './ask-checks.ts'
import type { Runner } from './runner.ts'

type AskMessage = FromAgent & { readonly type: 'ask' }
type Answered = FromRole & { readonly type: 'answered' }

/** Characters of an answer in one line, and of a list that a holder sends in pages. The agent joins those again. */
const ANSWER_MAX = ROLE_LINE_MAX / 2
const LIST_MAX = 8_000_000

export class AskServer {
  readonly #runner: Runner
  readonly #streams = new AskStreams()

  constructor(runner: Runner) {
    this.#runner = runner
  }

  /** Never rejects. */
  async answer(message: AskMessage): Promise<Answered> {
    const { id } = message
    const writes: AskWrites = {}
    let isDone = false
    try {
      const value = (await this.#answerTo(message, writes)) ?? null
      if (value === STREAMS) return { type: 'answered', id, value: null, refusal: null, streams: true }
      isDone = true
      const size = JSON.stringify(value).length
      if (size <= ANSWER_MAX) return { type: 'answered', id, value, refusal: null, ...reportOf(writes) }
      const most = Array.isArray(value) ? LIST_MAX : ANSWER_MAX
      if (!Array.isArray(value) || size > most)
        throw new Error(`the answer has ${size} characters, at most ${most} are allowed`)
      if (message.standby === true)
        throw roleError('HIVE_ROLE_ELSEWHERE', `only a holder can send a list of more than ${ANSWER_MAX} characters`)
      this.#streams.open(id, itemsOf(value), new AbortController(), this.#runner.signal, writes)
      return { type: 'answered', id, value: null, refusal: null, streams: true, isList: true }
    } catch (error) {
      const mayChange = !message.readsOnly && message.dryRun !== true
      const hasBegun = writes.written !== undefined || (mayChange && (isDone || isInterruption(error)))
      const {
        code,
        message: text,
        exit,
        changed,
        issue,
        losses
      } = (hasBegun ? afterChanges(error) : askError(error)).details
      const refusal = {
        code,
        message: text.slice(0, 4_000),
        changed,
        notFound: exit === EXIT.notFound,
        ...(exit === EXIT.partial && { isPartial: true }),
        ...(error instanceof RootNeededError && { needsRoot: true })
      }
      return {
        type: 'answered',
        id,
        value: null,
        refusal: { ...refusal, ...(issue && { issue }), ...(losses && { losses }) }
      }
    }
  }

  async #answerTo({ type: _type, id, ask, input, ...terms }: AskMessage, writes: AskWrites): Promise<unknown> {
    switch (ask) {
      case NEXT_VALUES:
        return await this.#streams.nextValues(input as number)
      case END_STREAM:
        return this.#streams.end(input as number)
      case LIST_COMMANDS:
        return this.#runner.commands
      case LIST_PROBLEMS:
        return await (input === FOR_UPDATE ? this.#runner.faults() : this.#runner.problemReport())
      case LIST_METRICS:
        return await this.#runner.metrics()
      case VIEW_PROGRESS:
        return this.#runner.progress()
      case OFFER_SLEEP:
        return await this.#runner.consentToSleep()
      case CHECK_RESOURCE: {
        await new Promise(resolve => setImmediate(resolve)) // The role works on the state that came before.
        const { write, isGuard, enabledKinds, ...resource } = checkedResource.parse(input)
        return await this.#runner.checkResource(resource, write, isGuard, enabledKinds)
      }
    }
    const cancel = new AbortController()
    const { signal: revoked } = this.#runner
    const answer = await this.#runner.ask(ask, input, {
      ...terms,
      signal: cancel.signal,
      wrote: position => {
        writes.written = position
      },
      announced(impacts) {
        for (const announcement of announcementsIn(impacts)) {
          writes.losses ??= []
          writes.losses.push(announcement)
        }
      }
    })
    if (!isStream(answer)) return answer
    if (terms.standby === true)
      throw roleError('HIVE_ROLE_ELSEWHERE', `only a holder can stream the answer to "${ask}"`)
    this.#streams.open(id, answer, cancel, revoked, writes)
    return STREAMS
  }
}

async function* itemsOf(list: readonly unknown[]): AsyncGenerator<unknown, void, void> {
  yield* list
}

/** The answer is a stream. */
const STREAMS = Symbol('streams')

/** The last write of an ask so far; or, in a dry run, what it announces. */
export interface AskWrites {
  written?: LogPosition
  losses?: string[]
}

const reportOf = ({ losses, ...rest }: AskWrites): AskWrites => ({
  ...rest,
  ...(losses && { losses: limitAnnouncements(losses) })
})

/** Values that were ready, in order. */
export interface StreamPage extends Readonly<AskWrites> {
  readonly values: readonly unknown[]
  readonly done: boolean
}

/** A page without values is sent after this time: the agent then knows that the role still responds. */
const IDLE_MS = 2_000
const PAGE_VALUES_MAX = 256
const PAGE_CHARACTERS_MAX = 64 * 1024
/** A caller that reads nothing for so long has gone. */
const UNREAD_MS = 60_000
/** Streams may take half of the asks that the agent keeps open for one role. */
const STREAMS_MAX = 32

/** A value and its size as JSON, the end, or an error. */
type Next = { readonly value: unknown; readonly characters: number } | { readonly error: unknown } | 'end'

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

class AskStreams {
  readonly #streams = new Map<number, OpenStream>()

  /**
   * @param id - the number of the ask
   * @param cancel - aborts the signal that the ask works with
   * @param revoked - aborted when the role is revoked
   */
  open(
    id: number,
    values: AsyncIterable<unknown>,
    cancel: AbortController,
    revoked: AbortSignal,
    writes: AskWrites = {}
  ): void {
    if (this.#streams.size >= STREAMS_MAX) {
      cancel.abort()
      throw roleError('HIVE_ROLE_DECLINED', `the role is already streaming ${STREAMS_MAX} answers, the maximum`)
    }
    const unread = setTimeout(() => this.end(id), UNREAD_MS).unref()
    const stream: OpenStream = {
      values: values[Symbol.asyncIterator](),
      cancel,
      next: null,
      isWorking: false,
      wake: () => {},
      unread,
      writes
    }
    this.#streams.set(id, stream)
    revoked.addEventListener(
      'abort',
      () => {
        stream.next = { error: revoked.reason }
        stream.wake()
      },
      { signal: cancel.signal }
    )
  }

  /** Wait for the next values. @throws what the generator throws; HIVE_ROLE_REVOKED; HIVE_ROLE_ASK after its end */
  async nextValues(id: number): Promise<StreamPage> {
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
        return { values, done: true, ...reportOf(stream.writes) }
      }
      stream.next = null
      values.push(next.value)
      characters += next.characters
    }
    return { values, done: false, ...reportOf(stream.writes) }
  }

  /** The caller has gone. The generator's `finally` runs as soon as it reaches a `yield`. */
  end(id: number): void {
    const stream = this.#streams.get(id)
    if (stream === undefined) return
    this.#streams.delete(id)
    clearTimeout(stream.unread)
    stream.cancel.abort(roleError('HIVE_ROLE_REVOKED', 'the caller is no longer waiting'))
    stream.values.return?.().catch(() => {})
  }
}

/** What the generator produces within a time, or null. */
async function nextOf(stream: OpenStream, waitMs: number): Promise<Next | null> {
  if (stream.next !== null) return stream.next
  if (!stream.isWorking) {
    stream.isWorking = true
    void stream.values
      .next()
      .then(measured)
      .catch((error: unknown) => ({ error }))
      .then(next => {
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

function measured(result: IteratorResult<unknown, unknown>): Next {
  if (result.done === true) return 'end'
  const value = result.value ?? null
  const { length: characters } = JSON.stringify(value) ?? 'null'
  if (characters <= ROLE_LINE_MAX / 4) return { value, characters }
  throw new Error(`a value in the answer has ${characters} characters, at most ${ROLE_LINE_MAX / 4} are allowed`)
}
