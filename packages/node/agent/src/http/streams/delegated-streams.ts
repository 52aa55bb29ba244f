/** A stream that another node has delegated ends with its token. That node cannot be trusted to end it. */
import { errorOf } from '@hivemind/api/internal'
import { HivemindError } from '@hivemind/base'
import { Streamed } from './streamed.ts'

/** Begins to count and watch a stream, and calls `end` when its token ends. @returns a function that stops both */
type Supervise = (end: () => void) => () => void

/** @returns a stream that fails with HIVE_API_UNAUTHENTICATED once its token has ended */
export function whileAuthorised(answer: Streamed, supervise: Supervise): Streamed {
  return new Streamed(answer.media, (disconnected, connection) => {
    const lost = new AbortController()
    return untilLost(answer.pieces(AbortSignal.any([disconnected, lost.signal]), connection), lost, supervise)
  })
}

async function* untilLost<Piece>(
  pieces: AsyncIterable<Piece>,
  lost: AbortController,
  supervise: Supervise
): AsyncGenerator<Piece, void, void> {
  const release = supervise(() => lost.abort())
  try {
    for await (const piece of pieces) {
      if (lost.signal.aborted) break
      yield piece
    }
  } catch (error) {
    if (!lost.signal.aborted) throw error
  } finally {
    release()
  }
  if (lost.signal.aborted)
    throw new HivemindError(
      errorOf('HIVE_API_UNAUTHENTICATED', 'the token for this stream is no longer valid, or has lost permissions')
    )
}
