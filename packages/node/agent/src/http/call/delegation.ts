/**
 * Delegation: a node that does not vote may not change the cluster, but its callers may when they show an access token.
 * Their call is then carried out by a voter, which checks the token itself.
 */
import { errorOf } from '@hivemind/api/internal'
import { type Claimant, HivemindError } from '@hivemind/base'
import type { VoterAccess } from '../../calls/peer-calls.ts'
import type { Input, Values } from '../../calls/table.ts'
import { askVoters } from '../../calls/voters.ts'
import { Streamed } from '../streams/streamed.ts'

export type DelegatedCall = Input<'api'>

/** The first value of a streamed answer, with its media type. Its pieces follow. No envelope has this field. */
interface StreamHead {
  readonly streamed?: string
}

/** The values in which the answer to a delegated call travels. */
export async function* valuesOf(answer: Promise<unknown>, signal: AbortSignal): Values<'api'> {
  const answered = await answer
  if (!(answered instanceof Streamed)) return yield answered
  const pieces = answered.pieces(signal)
  yield { streamed: answered.media } satisfies StreamHead
  yield* pieces
}

/**
 * Have a voter carry out a call: the leader, or another one if that cannot be reached.
 *
 * @param denied - the error with which this node has refused the call
 * @throws {HivemindError} the error of the voter; `denied` when none can be reached; HIVE_TIMEOUT
 */
export async function delegate(
  { calls, voters, leader }: VoterAccess,
  claimant: Claimant,
  call: DelegatedCall,
  denied: HivemindError
): Promise<unknown> {
  const ended = new AbortController()
  const timer = setTimeout(() => ended.abort(), call.deadlineMs)
  try {
    return await askVoters(
      { voters: voters(), first: [leader()], unreached: () => denied },
      async id => await answerIn(calls.stream(id, 'api', call, ended.signal, claimant), ended)
    )
  } catch (error) {
    if (error instanceof HivemindError || !ended.signal.aborted) throw error
    const message = `no voter answered within ${call.deadlineMs} ms`
    throw new HivemindError(errorOf('HIVE_TIMEOUT', message, { changed: 'unknown' }), { cause: error })
  } finally {
    clearTimeout(timer)
  }
}

/** Read the voter's answer, which is either a single response or a stream that lasts until the client disconnects. */
async function answerIn(values: Values<'api'>, ended: AbortController): Promise<unknown> {
  const { value: first, done } = await values.next()
  if (done === true)
    throw new HivemindError(errorOf('HIVE_TIMEOUT', 'the voter did not respond', { changed: 'unknown' }))
  const { streamed } = Object(first) as StreamHead
  if (streamed === undefined) {
    await values.return()
    return first
  }
  return new Streamed(streamed, disconnected => {
    if (disconnected.aborted) ended.abort()
    disconnected.addEventListener('abort', () => ended.abort())
    return values as AsyncGenerator<string, void, void>
  })
}
