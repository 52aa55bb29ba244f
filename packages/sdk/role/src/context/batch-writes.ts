/** `context.proposeAll`: many writes to the log in few requests. */
import { HivemindError } from '@hivemind/base'
import { type Refusal, refusalError } from '../errors.ts'
import type { LogPosition, RoleFact } from '../state/state.ts'
import { causeText, reasonText, type WriteOptions } from './writes.ts'

/** What became of one write. */
export type WriteResult =
  | { readonly position: LogPosition, readonly error?: undefined }
  | { readonly position?: undefined, readonly error: HivemindError }

/** A fact may have a cause and a reason of its own, instead of those of the options. */
export type ProposeAll =
  (facts: ReadonlyArray<RoleFact & WriteOptions>, options?: WriteOptions) => Promise<readonly WriteResult[]>

/** Name of the request to the agent, with the writes of one batch. */
export const BATCH_REQUEST = 'propose-all'
/** The same request, whose writes are only checked. */
export const CHECK_REQUEST = 'check-all'
type BatchFact = RoleFact & { readonly cause?: string | undefined, readonly reason?: string | undefined }
/** `cause` is for the facts that name none. */
export interface BatchInput { readonly facts: readonly BatchFact[], readonly cause: string }
/** The answer of the agent: for each write its position, or the error. */
export type BatchAnswer = ReadonlyArray<LogPosition | Refusal>

/** Writes in one request, and their JSON: well below the longest line of a role. */
export const BATCH_MAX = 500
const BATCH_CHARACTERS_MAX = 800_000

function * batchesOf (facts: readonly BatchFact[]): Generator<readonly BatchFact[], void, void> {
  let [batch, characters]: [BatchFact[], number] = [[], 0]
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
export const makeProposeAll = (
  request: (name: string, input: unknown) => Promise<unknown>, signal: AbortSignal, cause: string
): ProposeAll => async (facts, options = {}) => {
  const results: WriteResult[] = []
  const explained = facts.map(fact =>
    ({ ...fact, cause: causeText(fact.cause), reason: reasonText(fact.reason ?? options.reason) }))
  for (const batch of batchesOf(explained)) {
    signal.throwIfAborted()
    const input: BatchInput = { facts: batch, cause: causeText(options.cause) ?? cause }
    try {
      results.push(...(await request(BATCH_REQUEST, input) as BatchAnswer).map(resultOf))
    } catch (error) {
      if (results.length === 0 || signal.aborted || !(error instanceof HivemindError)) throw error
      return [...results, ...facts.slice(results.length).map(() => ({ error }))]
    }
  }
  return results
}

const resultOf = (answer: BatchAnswer[number]): WriteResult => 'code' in answer
  ? { error: refusalError(answer) }
  : { position: answer }
