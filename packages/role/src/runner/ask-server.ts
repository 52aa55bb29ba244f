/** Answers the requests that the agent passes to the role, and its own ones about them. */
import { HivemindError } from '@hivemind/base'
import {
  CHECK_RESOURCE, END_STREAM, type FromAgent, type FromRole, LIST_COMMANDS, NEXT_VALUES, ROLE_LINE_MAX, resource
} from '../protocol.ts'
import { programmingErrorMessage } from '../source-location.ts'
import { AskStreams, isStream } from './ask-streams.ts'
import type { Runner } from './runner.ts'

type AskMessage = FromAgent & { readonly type: 'ask' }
type Answered = FromRole & { readonly type: 'answered' }

/** Who sends a request to the role. */
export interface AskCaller {
  /** Whether the caller has read access only. */
  readonly readsOnly: boolean
  /** Whether another agent chose this node. */
  readonly passedOn: boolean
  /** Aborted when the caller does not wait any more. */
  readonly signal: AbortSignal
}

export class AskServer {
  readonly #runner: Runner
  readonly #streams = new AskStreams()

  constructor (runner: Runner) { this.#runner = runner }

  /** Never rejects. */
  async answer (message: AskMessage): Promise<Answered> {
    const { id } = message
    try {
      const value = await this.#answerTo(message) ?? null
      if (value === STREAMS) return { type: 'answered', id, value: null, refusal: null, streams: true }
      const size = JSON.stringify(value).length
      if (size > ROLE_LINE_MAX / 2)
        throw new Error(`the answer has ${size} characters, at most ${ROLE_LINE_MAX / 2} are allowed`)
      return { type: 'answered', id, value, refusal: null }
    } catch (error) {
      const { code, message: text } = error instanceof HivemindError
        ? error
        : { code: 'HIVE_ROLE_DECLINED', message: programmingErrorMessage(error) }
      return { type: 'answered', id, value: null, refusal: { code, message: text.slice(0, 4_000) } }
    }
  }

  async #answerTo ({ id, ask, input, readsOnly, passedOn = false }: AskMessage): Promise<unknown> {
    switch (ask) {
      case NEXT_VALUES: return await this.#streams.nextValues(input as number)
      case END_STREAM: return this.#streams.end(input as number)
      case LIST_COMMANDS: return this.#runner.commands
      case CHECK_RESOURCE:
        await new Promise(resolve => setImmediate(resolve)) // The role works on the state that came before.
        return this.#runner.checkResource(resource.parse(input))
    }
    const cancel = new AbortController()
    const { signal: revoked } = this.#runner
    const answer = await this.#runner.ask(ask, input, { readsOnly, passedOn, signal: cancel.signal })
    if (!isStream(answer)) return answer
    this.#streams.open(id, answer, cancel, revoked)
    return STREAMS
  }
}

/** The answer is a stream. */
const STREAMS = Symbol('streams')
