/** Answers the requests that the agent passes to the role, and its own ones about them. */
import { EXIT } from '@hivemind/base'
import { roleError } from '../context/context.ts'
import {
  CHECK_RESOURCE,
  checkedResource,
  END_STREAM,
  type FromAgent,
  type FromRole,
  LIST_COMMANDS,
  LIST_METRICS,
  LIST_PROBLEMS,
  NEXT_VALUES,
  OFFER_SLEEP,
  ROLE_LINE_MAX
} from '../protocol.ts'
import { afterChanges, askError, isInterruption } from './ask-checks.ts'
import { AskStreams, type AskWrites, isStream } from './ask-streams.ts'
import type { Runner } from './runner.ts'

type AskMessage = FromAgent & { readonly type: 'ask' }
type Answered = FromRole & { readonly type: 'answered' }

/** Characters of an answer in one line, and of a list that a holder sends in pages. The agent joins those again. */
const [ANSWER_MAX, LIST_MAX] = [ROLE_LINE_MAX / 2, 8_000_000]

export class AskServer {
  readonly #runner: Runner
  readonly #streams = new AskStreams()

  constructor (runner: Runner) { this.#runner = runner }

  /** Never rejects. */
  async answer (message: AskMessage): Promise<Answered> {
    const { id } = message
    const writes: AskWrites = {}
    let isDone = false
    try {
      const value = await this.#answerTo(message, writes) ?? null
      if (value === STREAMS) return { type: 'answered', id, value: null, refusal: null, streams: true }
      isDone = true
      const size = JSON.stringify(value).length
      if (size <= ANSWER_MAX) return { type: 'answered', id, value, refusal: null, ...writes }
      const most = Array.isArray(value) ? LIST_MAX : ANSWER_MAX
      if (!Array.isArray(value) || size > most)
        throw new Error(`the answer has ${size} characters, at most ${most} are allowed`)
      if (message.standby === true)
        throw roleError('HIVE_ROLE_ELSEWHERE', `only a holder sends a list of more than ${ANSWER_MAX} characters`)
      this.#streams.open(id, itemsOf(value), new AbortController(), this.#runner.signal, writes)
      return { type: 'answered', id, value: null, refusal: null, streams: true, isList: true }
    } catch (error) {
      const mayChange = !message.readsOnly && message.dryRun !== true
      const hasBegun = writes.written !== undefined || (mayChange && (isDone || isInterruption(error)))
      const { code, message: text, exit, changed } = (hasBegun ? afterChanges(error) : askError(error)).details
      const refusal = { code, message: text.slice(0, 4_000), changed, notFound: exit === EXIT.notFound }
      return { type: 'answered', id, value: null, refusal }
    }
  }

  async #answerTo ({ type: _type, id, ask, input, ...terms }: AskMessage, writes: AskWrites): Promise<unknown> {
    switch (ask) {
      case NEXT_VALUES: return await this.#streams.nextValues(input as number)
      case END_STREAM: return this.#streams.end(input as number)
      case LIST_COMMANDS: return this.#runner.commands
      case LIST_PROBLEMS: return await this.#runner.problems()
      case LIST_METRICS: return await this.#runner.metrics()
      case OFFER_SLEEP: return await this.#runner.consentToSleep()
      case CHECK_RESOURCE: {
        await new Promise(resolve => setImmediate(resolve)) // The role works on the state that came before.
        const { write, ...resource } = checkedResource.parse(input)
        return await this.#runner.checkResource(resource, write)
      }
    }
    const cancel = new AbortController()
    const { signal: revoked } = this.#runner
    const answer = await this.#runner.ask(ask, input, {
      ...terms, signal: cancel.signal, wrote: position => { writes.written = position }
    })
    if (!isStream(answer)) return answer
    if (terms.standby === true) throw roleError('HIVE_ROLE_ELSEWHERE', `only a holder streams the answer to "${ask}"`)
    this.#streams.open(id, answer, cancel, revoked, writes)
    return STREAMS
  }
}

async function * itemsOf (list: readonly unknown[]): AsyncGenerator<unknown, void, void> { yield * list }

/** The answer is a stream. */
const STREAMS = Symbol('streams')
