/**
 * The asks and actions that a role process has been sent and has not answered yet. Each has a number, and ends with its
 * answer or with the process.
 */
import { type ErrorDetails, EXIT, errorFactory, HivemindError, lossRefusal, readLoss } from '@hivemind/base'
import { errorFromCode } from '@hivemind/control'
import { errors as kernelErrors } from '@hivemind/kernel'
import {
  type ActionRequest,
  type ActionResult,
  type FromAgent,
  type FromRole,
  type LogPosition,
  RootNeededError,
  roleErrorOf,
  roleErrors
} from '@hivemind/role/protocol'
import { ROLE_SHARES } from '../../calls/shares.ts'

const PENDING_CALLS_MAX = ROLE_SHARES.requests.all
/** A role passes on the errors of its own writes, such as that of a lost quorum. */
const ERRORS = { ...kernelErrors, ...roleErrors }
const errorOf = errorFactory(ERRORS)

interface PendingCall {
  readonly resolve: (value: unknown) => void
  readonly reject: (error: Error) => void
  /** Whether the call may have changed something, for the error if no answer comes. */
  readonly changed: ErrorDetails['changed']
}

export class PendingCalls {
  readonly #calls = new Map<number, PendingCall>()
  #nextId = 1

  /**
   * @param send - sends the request under a number; null when the role does not work here
   * @throws {HivemindError} the error that the role answered with; HIVE_ROLE_ELSEWHERE, HIVE_BUSY, HIVE_TIMEOUT
   */
  async call(
    name: string,
    send: ((id: number) => void) | null,
    deadlineMs: number,
    mayChange = false
  ): Promise<unknown> {
    if (send === null)
      throw new HivemindError(roleErrorOf('HIVE_ROLE_ELSEWHERE', `${name} is not running on this node`))
    if (this.#calls.size >= PENDING_CALLS_MAX) {
      const message = `${name} has ${PENDING_CALLS_MAX} unanswered requests already`
      throw new HivemindError(errorFromCode('HIVE_BUSY', message))
    }
    const id = this.#nextId++
    const { promise, resolve, reject } = Promise.withResolvers<unknown>()
    this.#calls.set(id, { resolve, reject, changed: mayChange ? 'unknown' : 'no' })
    const expire = (): void =>
      reject(new HivemindError(errorFromCode('HIVE_TIMEOUT', `${name} did not answer in ${deadlineMs} ms`)))
    const timer = setTimeout(expire, deadlineMs)
    try {
      send(id)
      return await promise
    } finally {
      clearTimeout(timer)
      this.#calls.delete(id)
    }
  }

  answer({ id, value, refusal: error, streams, isList, written, losses }: FromRole & { type: 'answered' }): void {
    const call = this.#calls.get(id)
    if (error !== null) {
      const refused = error.losses?.flatMap(loss => readLoss(loss) ?? []) ?? []
      const details =
        refused.length > 0 ? lossRefusal(refused) : { ...detailsOf(error), ...(error.issue && { issue: error.issue }) }
      const { changed = details.changed, notFound, isPartial, needsRoot } = error
      const exit = notFound === true ? EXIT.notFound : isPartial === true ? EXIT.partial : details.exit
      const reported = { ...details, changed, exit }
      call?.reject(needsRoot === true ? new RootNeededError(reported) : new HivemindError(reported))
    } else if (streams === true) call?.resolve(new StreamedAnswer(id, isList === true))
    else call?.resolve((written ?? losses) === undefined ? value : new WrittenAnswer(value, written, losses))
  }

  /** The process exited, so no answer will come. */
  failAll(reason: string): void {
    const message = `the role process exited before it answered: ${reason}`
    for (const { reject, changed } of this.#calls.values())
      reject(new HivemindError(roleErrorOf('HIVE_ROLE_ENDED', message, { changed })))
  }
}

/** The error that a role process reported, with the hint of its code. */
export function detailsOf({ code, message }: { readonly code: string; readonly message: string }): ErrorDetails {
  return Object.hasOwn(ERRORS, code) ? errorOf(code as keyof typeof ERRORS, message) : errorFromCode(code, message)
}

/** The answer to an ask that wrote to the log, or whose dry run has found losses. */
export class WrittenAnswer {
  readonly answer: unknown
  readonly written: LogPosition | undefined
  readonly losses: readonly string[] | undefined
  constructor(answer: unknown, written: LogPosition | undefined, losses: readonly string[] | undefined) {
    this.answer = answer
    this.written = written
    this.losses = losses
  }
}

/** A role answers with a stream, whose values are fetched under this number. */
export class StreamedAnswer {
  readonly id: number
  readonly isList: boolean
  constructor(id: number, isList: boolean) {
    this.id = id
    this.isList = isList
  }
}

export class RunningActions {
  readonly #send: (message: FromAgent) => void
  readonly #waiting = new Map<number, (result: ActionResult) => void>()
  #nextId = 1

  constructor(send: (message: FromAgent) => void) {
    this.#send = send
  }

  /** Run an action. @param cancel - aborted when the result is no longer wanted. @returns its result; never rejects */
  async run({ input, ...action }: ActionRequest, cancel: AbortSignal): Promise<ActionResult> {
    const id = this.#nextId++
    const onAbort = (): void => this.#send({ type: 'cease', id })
    cancel.addEventListener('abort', onAbort)
    const result = await new Promise<ActionResult>(resolve => {
      this.#waiting.set(id, resolve)
      this.#send({ type: 'act', id, ...action, input: { ...input } })
    })
    cancel.removeEventListener('abort', onAbort)
    return result
  }

  /** Take the result that the process reports. An unknown number is ignored. */
  complete({ id, outcome, result, problem }: FromRole & { type: 'acted' }): void {
    this.#waiting.get(id)?.({ outcome, result, problem })
    this.#waiting.delete(id)
  }

  /** The process exited, so it is unknown how far each action got. */
  interruptAll(reason: string): void {
    for (const resolve of this.#waiting.values()) resolve({ outcome: 'interrupted', result: null, problem: reason })
    this.#waiting.clear()
  }
}
