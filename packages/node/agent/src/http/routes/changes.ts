/** The stream that tells what to read again. It carries no data, so a slow client only gets fewer events. */
import { API_TIMES, type Changes } from '@hivemind/api'
import { type Handler, type Service, Streamed } from '../service.ts'
import { metaOf } from '../../status/status.ts'
import { AutoResetEvent, eventText } from './server-sent-events.ts'

export const followChanges: Handler<'change-follow'> = call =>
  new Streamed('text/event-stream', disconnected => events(call, disconnected))

async function * events (service: Service, disconnected: AbortSignal): AsyncGenerator<string, void, void> {
  const changed = new AutoResetEvent()
  const waiting = new Set<string>()
  const stopListening = service.changes.listen(topics => {
    for (const topic of topics) waiting.add(topic)
    changed.set()
  })
  disconnected.addEventListener('abort', changed.set)
  try {
    while (!disconnected.aborted) {
      const topics = [...waiting]
      waiting.clear()
      yield eventText('changes', { topics, meta: metaOf(service) } satisfies Changes)
      await changed.wait(API_TIMES.heartbeatMs)
    }
  } finally {
    stopListening()
    disconnected.removeEventListener('abort', changed.set)
  }
}
