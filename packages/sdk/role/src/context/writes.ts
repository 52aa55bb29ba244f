/** `context.propose` and `context.proposeAll`: the writes of a role to the log, under its fence. */
import { excessError, HivemindError, LIMITS, type Numbering } from '@hivemind/base'
import { errorOf, type Refusal, refusalError } from '../errors.ts'
import type { LogPosition, RoleFact } from '../state/state.ts'
import type { SendRequest } from './requests.ts'

const CAUSE_BYTES_MAX = 128

export interface WriteOptions {
  /**
   * The entry that led to this write: its log index, or where it is in the log. `hivemind why` follows it.
   * A resource has the index of its last change in `changedIndex`. One that is gone has none, so its removal is
   * `{ removed: 'KIND/NAME' }`.
   */
  readonly cause?: number | LogPosition | { readonly removed: string } | undefined
  /**
   * Why, in a few words for people; viewers read it. If the write has no cause, `hivemind why` ends at this reason, so
   * it should say what the role observed. A reason from the caller of an ask takes precedence. A long reason is
   * truncated.
   */
  readonly reason?: string | undefined
}

export type Propose = (fact: RoleFact, options?: WriteOptions) => Promise<LogPosition>

/** Sends a write to the agent. @param cause - as the entry contains it; empty for none */
export type SendWrite = (fact: RoleFact, cause: string, reason?: string) => Promise<LogPosition>

/** @param cause - for writes that name none */
export const makePropose =
  (send: SendWrite, signal: AbortSignal, cause: string): Propose =>
  async (fact, options = {}) => {
    signal.throwIfAborted()
    const excess = excessOf(fact)
    if (excess !== null) throw excess
    return await untilAborted(send(fact, causeText(options.cause) ?? cause, reasonText(options.reason)), signal)
  }

/** The agent would refuse such an event too, but only after it has spent long on parsing it. */
function excessOf(fact: RoleFact): HivemindError | null {
  if (fact.type !== 'event-appended') return null
  const { event, payload } = Object(fact.body) as Partial<typeof fact.body>
  const error = excessError(String(event), JSON.stringify(payload) ?? '')
  return error && new HivemindError(error)
}

/** The cause as an entry contains it. */
export function causeText(cause: WriteOptions['cause']): string | undefined {
  if (cause === undefined) return undefined
  if (typeof cause === 'object' && 'removed' in cause) return removalText(cause.removed)
  const index = typeof cause === 'number' ? cause : cause.index
  if (Number.isSafeInteger(index) && index > 0) return String(index)
  throw new RangeError(`cause: expected the index of a log entry, found ${String(index)}`)
}

/**
 * The name may come from user input. If it is too long for an entry, the cause is dropped, so that the write still
 * succeeds.
 */
function removalText(resource: string): string | undefined {
  const text = `removed ${resource}`
  return Buffer.byteLength(text) > CAUSE_BYTES_MAX ? undefined : text.toWellFormed()
}

/**
 * Truncate a reason to the limit of an entry. Three bytes are reserved for the replacement of a character that is cut
 * in two.
 */
export const reasonText = (reason: string | undefined): string | undefined =>
  reason ? Buffer.from(reason).toString('utf8', 0, LIMITS.reasonBytesMax - 3) : undefined

/** A role that lost its work must end, and cannot wait for an answer that may take seconds. */
export async function untilAborted<Value>(work: Promise<Value>, signal: AbortSignal): Promise<Value> {
  const aborted = Promise.withResolvers<never>()
  const abort = (): void => aborted.reject(unconfirmed(signal.reason))
  signal.addEventListener('abort', abort)
  try {
    return await Promise.race([work, aborted.promise])
  } finally {
    signal.removeEventListener('abort', abort)
  }
}

function unconfirmed(reason: unknown): unknown {
  if (!(reason instanceof HivemindError) || reason.code !== 'HIVE_ROLE_REVOKED') return reason
  const message = `${reason.message}, and it is unknown whether its write reached the log`
  return new HivemindError(errorOf('HIVE_ROLE_REVOKED', message, { changed: 'unknown' }))
}

/** The result of one write. */
export type WriteResult =
  | { readonly position: LogPosition; readonly error?: undefined }
  | { readonly position?: undefined; readonly error: HivemindError }

/** A fact may have a cause and a reason of its own, instead of those of the options. */
export type ProposeAll = (
  facts: ReadonlyArray<RoleFact & WriteOptions>,
  options?: WriteOptions
) => Promise<readonly WriteResult[]>

/** Name of the request to the agent, with the writes of one batch. */
export const BATCH_REQUEST = 'propose-all'
/** The same request, whose writes are only checked. */
export const CHECK_REQUEST = 'check-all'
type BatchFact = RoleFact & {
  readonly cause?: string | undefined
  readonly reason?: string | undefined
  readonly once?: Numbering | undefined
}
/** `cause` is for the facts that name none. */
export interface BatchInput {
  readonly facts: readonly BatchFact[]
  readonly cause: string
}
/** The answer of the agent: for each write its position, or the error. Only a numbered event is `repeated`. */
export type BatchAnswer = ReadonlyArray<(LogPosition & { readonly repeated?: true }) | Refusal>

/**
 * Writes in one request. Every agent handles a batch in one piece, while heartbeats and the renewals of leases wait.
 * The next batch is sent only when this node has applied the last one, so no queue builds up in front of them.
 */
export const BATCH_MAX = 100
/** An agent parses any JSON of this length in about 30 ms. A longer write is sent alone. */
const BATCH_CHARACTERS_MAX = 150_000

export function* batchesOf<Fact>(facts: readonly Fact[]): Generator<readonly Fact[], void, void> {
  let [batch, characters]: [Fact[], number] = [[], 0]
  for (const fact of facts) {
    const size = JSON.stringify(fact).length
    if (batch.length === BATCH_MAX || (batch.length > 0 && characters + size > BATCH_CHARACTERS_MAX)) {
      yield batch
      ;[batch, characters] = [[], 0]
    }
    batch.push(fact)
    characters += size
  }
  if (batch.length > 0) yield batch
}

/**
 * When a later batch fails, its error is the result of all facts that are left: the earlier ones are written.
 *
 * @param cause - for writes that name none
 * @throws when the first batch fails, or the role lost its work
 */
export const makeProposeAll =
  (request: SendRequest, signal: AbortSignal, cause: string): ProposeAll =>
  async (facts, options = {}) => {
    const results: WriteResult[] = []
    const explained = facts.map(fact => ({
      ...fact,
      cause: causeText(fact.cause),
      reason: reasonText(fact.reason ?? options.reason)
    }))
    for (const batch of batchesOf(explained)) {
      signal.throwIfAborted()
      const input: BatchInput = { facts: batch, cause: causeText(options.cause) ?? cause }
      const excess = batch.length === 1 ? excessOf(batch[0] as RoleFact) : null
      try {
        results.push(...(excess === null ? (await request(BATCH_REQUEST, input)).map(resultOf) : [{ error: excess }]))
      } catch (error) {
        if (results.length === 0 || signal.aborted || !(error instanceof HivemindError)) throw error
        return [...results, ...facts.slice(results.length).map(() => ({ error }))]
      }
    }
    return results
  }

const resultOf = (answer: BatchAnswer[number]): WriteResult =>
  'code' in answer ? { error: refusalError(answer) } : { position: answer }
