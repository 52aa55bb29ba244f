/** Pending calls: requests to a role process (`hivemind role ask`) that wait for their answer. */
import { type ErrorDetails, EXIT, HivemindError } from '@hivemind/base'
import { errorFromCode } from '@hivemind/control'
import { type FromRole, roleErrorOf, roleErrors } from '@hivemind/role/protocol'
import { StreamedAnswer, WrittenAnswer } from './reach/answers.ts'

const PENDING_CALLS_MAX = 64

interface PendingCall {
  readonly resolve: (value: unknown) => void
  readonly reject: (error: Error) => void
  /** What is known if no answer comes. */
  readonly changed: ErrorDetails['changed']
}

export class PendingCalls {
  readonly #calls = new Map<number, PendingCall>()
  #nextId = 1

  /**
   * @param send - sends the request under a number; null when the role does not work here
   * @throws {HivemindError} the error that the role answered with; HIVE_ROLE_ELSEWHERE, HIVE_BUSY, HIVE_TIMEOUT
   */
  async call (
    name: string, send: ((id: number) => void) | null, deadlineMs: number, mayChange = false
  ): Promise<unknown> {
    if (send === null) throw new HivemindError(roleErrorOf('HIVE_ROLE_ELSEWHERE', `${name} does not work here now`))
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
    send(id)
    try {
      return await promise
    } finally {
      clearTimeout(timer)
      this.#calls.delete(id)
    }
  }

  answer ({ id, value, refusal: error, streams, isList, written }: FromRole & { type: 'answered' }): void {
    const call = this.#calls.get(id)
    if (error !== null) {
      const details = detailsOf(error)
      const { changed = details.changed, notFound } = error
      call?.reject(new HivemindError({ ...details, changed, ...notFound === true && { exit: EXIT.notFound } }))
    } else if (streams === true) call?.resolve(new StreamedAnswer(id, isList === true))
    else call?.resolve(written === undefined ? value : new WrittenAnswer(value, written))
  }

  /** The process exited, so no answer will come. */
  failAll (reason: string): void {
    const message = `the role process exited before it answered: ${reason}`
    for (const { reject, changed } of this.#calls.values())
      reject(new HivemindError(roleErrorOf('HIVE_ROLE_ENDED', message, { changed })))
  }
}

/** The error that a role process reported, with the hint of its code. */
export function detailsOf ({ code, message }: { readonly code: string, readonly message: string }): ErrorDetails {
  return Object.hasOwn(roleErrors, code)
    ? roleErrorOf(code as keyof typeof roleErrors, message)
    : errorFromCode(code, message)
}
