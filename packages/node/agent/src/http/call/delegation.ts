/**
 * Delegation: a node that does not vote may not change the cluster, but its callers may when they show an access token.
 * Their call is then carried out by a voter, which checks the token itself.
 */
import { errorOf, type RouteName } from '@hivemind/api'
import { type Claimant, HivemindError, type NodeId } from '@hivemind/base'
import { askVoters, type VoterAccess } from '../../calls/peer-calls.ts'
import { Streamed } from '../streams/streamed.ts'

export interface DelegatedCall {
  readonly route: RouteName
  readonly params?: unknown
  readonly query?: unknown
  readonly body?: unknown
  readonly token: string
  readonly deadlineMs: number
  /** The media types that the caller reads. Voters of 0.1.1 ignore it, and collect a stream into one answer. */
  readonly accept?: string
}

/** The first value of a streamed answer, with its media type. Its pieces follow. No envelope has this field. */
interface StreamHead { readonly streamed?: string }

/** Name of the call between agents. */
export const API_CALL = 'api'

/** Answer the calls that other nodes pass on. */
export function answerDelegated (
  peers: Pick<VoterAccess, 'calls'> | undefined, answer: (call: DelegatedCall, from: NodeId) => Promise<unknown>
): void {
  peers?.calls.handle(API_CALL, async function * (input, from, signal) {
    const answered = await answer(input as DelegatedCall, from)
    if (!(answered instanceof Streamed)) return yield answered
    const pieces = answered.pieces(signal)
    yield { streamed: answered.media } satisfies StreamHead
    yield * pieces
  })
}

/**
 * Have a voter carry out a call: the leader, or another one if that cannot be reached.
 *
 * @param denied - the error with which this node has refused the call
 * @throws {HivemindError} the error of the voter; `denied` when none can be reached; HIVE_TIMEOUT
 */
export async function delegate (
  { calls, voters, leader }: VoterAccess, claimant: Claimant, call: DelegatedCall, denied: HivemindError
): Promise<unknown> {
  const ended = new AbortController()
  const timer = setTimeout(() => ended.abort(), call.deadlineMs)
  try {
    return await askVoters({ voters: voters(), first: [leader()], unreached: () => denied }, async id =>
      await answerIn(calls.callFor(claimant, id, API_CALL, call, ended.signal), ended))
  } catch (error) {
    if (error instanceof HivemindError || !ended.signal.aborted) throw error
    const message = `no voter answered within ${call.deadlineMs} ms`
    throw new HivemindError(errorOf('HIVE_TIMEOUT', message, { changed: 'unknown' }), { cause: error })
  } finally { clearTimeout(timer) }
}

/** Read the voter's answer, which is either a single response or a stream that lasts until the client disconnects. */
async function answerIn (values: AsyncGenerator<unknown, void, void>, ended: AbortController): Promise<unknown> {
  const { value: first, done } = await values.next()
  if (done === true)
    throw new HivemindError(errorOf('HIVE_TIMEOUT', 'the voter gave no answer', { changed: 'unknown' }))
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
