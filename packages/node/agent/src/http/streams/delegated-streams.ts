/** A stream that another node has delegated ends with its token. That node cannot be trusted to end it. */
import { errorOf } from '@hivemind/api'
import { HivemindError } from '@hivemind/base'
import { RECHECK_MS } from '../auth/remote-callers.ts'
import { Streamed } from './streamed.ts'

/** @returns a stream that fails with HIVE_API_UNAUTHENTICATED once `isLost` has resolved to true */
export function whileAuthorised(answer: Streamed, isLost: () => Promise<boolean>): Streamed {
  return new Streamed(answer.media, (disconnected, connection) => {
    const lost = new AbortController()
    return untilLost(answer.pieces(AbortSignal.any([disconnected, lost.signal]), connection), lost, isLost)
  })
}

async function* untilLost<Piece>(
  pieces: AsyncIterable<Piece>,
  lost: AbortController,
  isLost: () => Promise<boolean>
): AsyncGenerator<Piece, void, void> {
  const recheck = setInterval(() => void isLost().then(isSo => isSo && lost.abort()), RECHECK_MS).unref()
  try {
    for await (const piece of pieces) {
      if (lost.signal.aborted) break
      yield piece
    }
  } catch (error) {
    if (!lost.signal.aborted) throw error
  } finally {
    clearInterval(recheck)
  }
  if (lost.signal.aborted)
    throw new HivemindError(
      errorOf('HIVE_API_UNAUTHENTICATED', 'the token for this stream is no longer valid, or has lost permissions')
    )
}
