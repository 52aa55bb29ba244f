/** Actions that the process of one role is running: each has a number, and ends with a result or with the process. */
import type { ActionRequest, ActionResult, FromAgent, FromRole } from '@hivemind/role/protocol'

export class RunningActions {
  readonly #send: (message: FromAgent) => void
  readonly #waiting = new Map<number, (result: ActionResult) => void>()
  #nextId = 1

  constructor (send: (message: FromAgent) => void) { this.#send = send }

  /** Run an action. @param cancel - aborted when the result is no longer wanted. @returns its result; never rejects */
  async run ({ input, ...action }: ActionRequest, cancel: AbortSignal): Promise<ActionResult> {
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
  complete ({ id, outcome, result, problem }: FromRole & { type: 'acted' }): void {
    this.#waiting.get(id)?.({ outcome, result, problem })
    this.#waiting.delete(id)
  }

  /** The process exited, so it is unknown how far each action got. */
  interruptAll (reason: string): void {
    for (const resolve of this.#waiting.values()) resolve({ outcome: 'interrupted', result: null, problem: reason })
    this.#waiting.clear()
  }
}
