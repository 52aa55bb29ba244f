/**
 * The handler for the stream of changes, which tells a live view what to read again. An event has only the names of
 * topics, so the changes for a slow client are merged and need no queue.
 */
import type { Changes } from '@hivemind/api'
import { API_TIMES } from '@hivemind/api/internal'
import { metaOf } from '../../../status/status.ts'
import type { Call, HandlersOf } from '../../call/call.ts'
import { AutoResetEvent, eventText, Streamed } from '../../streams/streamed.ts'

export const handlers: HandlersOf<'changes'> = {
  'change-follow'(call) {
    return new Streamed('text/event-stream', disconnected => events(call, disconnected))
  }
}

async function* events(call: Call<'change-follow'>, disconnected: AbortSignal): AsyncGenerator<string, void, void> {
  const changed = new AutoResetEvent()
  const waiting = new Set<string>()
  const stopListening = call.changes.within(call.caller.scope).listen(topics => {
    for (const topic of topics) waiting.add(topic)
    changed.set()
  })
  disconnected.addEventListener('abort', changed.set)
  try {
    while (!disconnected.aborted) {
      const topics = [...waiting]
      waiting.clear()
      yield eventText('changes', { topics, meta: metaOf(call) } satisfies Changes)
      await changed.wait(API_TIMES.heartbeatMs)
    }
  } finally {
    stopListening()
    disconnected.removeEventListener('abort', changed.set)
  }
}
