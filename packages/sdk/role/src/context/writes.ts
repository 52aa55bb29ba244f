/** Writes of a role to the log, under its fence. */
import { HivemindError, LIMITS } from '@hivemind/base'
import { errorOf } from '../errors.ts'
import type { LogPosition, RoleFact } from '../state/state.ts'

const CAUSE_BYTES_MAX = 128

export interface WriteOptions {
  /**
   * The entry that led to this write: its log index, or where it is in the log. `hivemind why` follows it.
   * A resource has the index of its last change in `changedIndex`. One that is gone has none, so its removal is
   * `{ removed: 'KIND/NAME' }`.
   */
  readonly cause?: number | LogPosition | { readonly removed: string } | undefined
  /**
   * Why, in a few words for people; viewers read it. Without a cause it is the measurement at which `hivemind why`
   * ends. The reason that the caller of an ask gave comes first. A long one is cut.
   */
  readonly reason?: string | undefined
}

export type Propose = (fact: RoleFact, options?: WriteOptions) => Promise<LogPosition>

/** Sends a write to the agent. @param cause - as the entry contains it; empty for none */
export type SendWrite = (fact: RoleFact, cause: string, reason?: string) => Promise<LogPosition>

/** @param cause - for writes that name none */
export const makePropose = (send: SendWrite, signal: AbortSignal, cause: string): Propose =>
  async (fact, options = {}) => {
    signal.throwIfAborted()
    return await untilAborted(send(fact, causeText(options.cause) ?? cause, reasonText(options.reason)), signal)
  }

/** The cause as an entry contains it. */
export function causeText (cause: WriteOptions['cause']): string | undefined {
  if (cause === undefined) return undefined
  if (typeof cause === 'object' && 'removed' in cause) return removalText(cause.removed)
  const index = typeof cause === 'number' ? cause : cause.index
  if (Number.isSafeInteger(index) && index > 0) return String(index)
  throw new RangeError(`cause: expected the index of a log entry, found ${String(index)}`)
}

/** The name may be from a definition or a tag, so one that no entry can have must not stop the write. */
function removalText (resource: string): string | undefined {
  const text = `removed ${resource}`
  return Buffer.byteLength(text) > CAUSE_BYTES_MAX ? undefined : text.toWellFormed()
}

/** The reason as an entry can contain it. A character that is cut in two becomes one of three bytes. */
export const reasonText = (reason: string | undefined): string | undefined =>
  reason ? Buffer.from(reason).toString('utf8', 0, LIMITS.reasonBytesMax - 3) : undefined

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
