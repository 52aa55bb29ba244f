/** Writes of a role to the log, under its fence. */
import { HivemindError } from '@hivemind/base'
import { errorOf } from '../errors.ts'
import type { LogPosition, RoleFact } from '../state/state.ts'

export interface WriteOptions {
  /**
   * The entry that led to this write: its log index, or where it is in the log. `hivemind log show` shows it, so that a
   * change can be explained. A resource has the index of its last change in `changedIndex`.
   */
  readonly cause?: number | LogPosition | undefined
}

export type Propose = (fact: RoleFact, options?: WriteOptions) => Promise<LogPosition>

/** Sends a write to the agent. @param cause - as the entry contains it; empty for none */
export type SendWrite = (fact: RoleFact, cause: string) => Promise<LogPosition>

/** @param cause - for writes that name none */
export const makePropose = (send: SendWrite, signal: AbortSignal, cause: string): Propose =>
  async (fact, options = {}) => {
    signal.throwIfAborted()
    return await untilAborted(send(fact, causeText(options.cause) ?? cause), signal)
  }

/** The cause as an entry contains it. */
export function causeText (cause: WriteOptions['cause']): string | undefined {
  if (cause === undefined) return undefined
  const index = typeof cause === 'number' ? cause : cause.index
  if (Number.isSafeInteger(index) && index > 0) return String(index)
  throw new RangeError(`cause: expected the index of a log entry, found ${String(index)}`)
}

/** A role that lost its work must end, and cannot wait for an answer that may take seconds. */
async function untilAborted<Value> (work: Promise<Value>, signal: AbortSignal): Promise<Value> {
  const aborted = Promise.withResolvers<never>()
  const abort = (): void => aborted.reject(unconfirmed(signal.reason))
  signal.addEventListener('abort', abort)
  try {
    return await Promise.race([work, aborted.promise])
  } finally { signal.removeEventListener('abort', abort) }
}

function unconfirmed (reason: unknown): unknown {
  if (!(reason instanceof HivemindError) || reason.code !== 'HIVE_ROLE_REVOKED') return reason
  const message = `${reason.message}, and it is unknown whether its write reached the log`
  return new HivemindError(errorOf('HIVE_ROLE_REVOKED', message, { changed: 'unknown' }))
}
