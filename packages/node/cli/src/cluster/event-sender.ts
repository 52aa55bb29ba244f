/** Sends the events of one `log append` to the agent: exactly once, or as a dry run. */

import { randomBytes } from 'node:crypto'
import type { AppendResult, NewEvent } from '@hivemind/api'
import { breaksDeclaration, problemOf, spoilsSession, unverifiedError } from '@hivemind/api/internal'
import { type ErrorDetails, HivemindError } from '@hivemind/base'
import { type Context, throwIfInterrupted } from '@hivemind/command'
import { errorFromProblem, printable, reasonOf } from '@hivemind/command/output'
import { warningOf } from '../warning-types.ts'
import { mistypedTypeCheck } from './event-mistakes.ts'

const TRIES = 3

const isResponseLost = (error: unknown): boolean =>
  error instanceof HivemindError && error.details.changed === 'unknown' && error.details.retry !== 'no'

const newSession = (): string => randomBytes(12).toString('hex')

/** The entry that the session remembers for an event that was sent only once may be somebody else's. */
const refuseUnverified = (result: AppendResult): AppendResult =>
  result.type === 'appended' && result.unverified === true
    ? { type: 'refused', problem: problemOf(unverifiedError(result.index), '') }
    : result

const IN_DOUBT = 'The event may still be appended, so do not send it a second time. Look for it with: hivemind log tail'

/** An attempt whose response was lost may be committed later, whatever the next one is told. */
const inDoubt = (error: ErrorDetails): ErrorDetails => ({
  ...error,
  changed: 'unknown',
  retry: 'no',
  hint: IN_DOUBT
})

/** A final refusal is about the event itself, so the lost attempt was refused too. */
const withDoubt = (result: AppendResult): AppendResult =>
  result.type === 'refused' && result.problem.retry !== 'no'
    ? { type: 'refused', problem: problemOf(inDoubt(errorFromProblem(result.problem)), '') }
    : result

/** The leader may have stored an event that it has not confirmed in time. */
const withOwnDoubt = (result: AppendResult): AppendResult =>
  result.type === 'refused' && result.problem.changed === 'unknown' ? withDoubt(result) : refuseUnverified(result)

export class EventSender {
  readonly isDryRun: boolean
  readonly #context: Context
  readonly #reason: string | undefined
  #session = newSession()
  #sequence = 1
  #checkedByCluster = true
  readonly #checkTypes: ReturnType<typeof mistypedTypeCheck>

  constructor(context: Context, options: { readonly reason: string | undefined; readonly dryRun: boolean }) {
    this.#context = context
    this.#reason = options.reason
    this.isDryRun = options.dryRun
    this.#checkTypes = mistypedTypeCheck(context, options.dryRun)
    if (options.dryRun) context.calls.exactRetry = []
    else context.calls.ownHint = IN_DOUBT
  }

  /** False once a dry run has failed to ask the cluster. */
  get checkedByCluster(): boolean {
    return this.#checkedByCluster
  }

  /**
   * @returns a result for each event; none if a dry run cannot ask the cluster
   * @throws {HivemindError} if the request fails as a whole, or a declared type refuses its only event
   */
  async send(events: NewEvent[]): Promise<readonly AppendResult[]> {
    await this.#checkTypes(events)
    return await (this.isDryRun ? this.#check(events) : this.#append(events))
  }

  /** Session and sequence make it safe to resend a batch whose response was lost. */
  async #append(events: NewEvent[]): Promise<readonly AppendResult[]> {
    const body = { events, session: this.#session, sequence: this.#sequence, ...reasonOf(this.#reason) }
    this.#sequence += events.length
    const client = await this.#context.client()
    for (let attempt = 1; ; attempt++) {
      try {
        const { items } = await client.call('log-append', { body })
        const results = items.map(attempt === 1 ? withOwnDoubt : withDoubt)
        if (results.some(one => one.type === 'refused' && spoilsSession(one.problem))) this.#session = newSession()
        return results
      } catch (error) {
        if (isResponseLost(error) && attempt < TRIES) continue
        throw attempt > 1 && error instanceof HivemindError ? new HivemindError(inDoubt(error.details)) : error
      }
    }
  }

  /** A dry run needs no agent, no quorum and no token, so their lack is only a warning. */
  async #check(events: NewEvent[]): Promise<readonly AppendResult[]> {
    if (!this.#checkedByCluster) return []
    try {
      const client = await this.#context.client()
      const { items } = await client.call('log-append', { body: { events, dryRun: true } })
      return items
    } catch (error) {
      throwIfInterrupted(this.#context.io.stop, 'No event was appended.')
      if (!(error instanceof HivemindError) || breaksDeclaration(error) || error.code === 'HIVE_LOW_SPACE') throw error
      const reason = printable(error.message)
      this.#context.progress.warn(
        warningOf('not-checked', `only the syntax and size of the events are checked: ${reason}`)
      )
      this.#checkedByCluster = false
      return []
    }
  }
}
