/** The progress of this agent in joining a cluster, once or as a stream of server-sent events. */
import { API_TIMES } from '@hivemind/api'
import { type Handler, one, type Service, Streamed } from '../service.ts'
import { AutoResetEvent, eventText, HEARTBEAT } from './server-sent-events.ts'
import { joinProgress } from '../../status/status.ts'

export const showJoining: Handler<'joining-show'> = call => one(call, 'Joining', joinProgress(call))

export const followJoining: Handler<'joining-follow'> = call =>
  new Streamed('text/event-stream', disconnected => steps(call, disconnected))

async function * steps (service: Service, disconnected: AbortSignal): AsyncGenerator<string, void, void> {
  const changed = new AutoResetEvent()
  const unsubscribe = service.node.onChanged(changed.set)
  disconnected.addEventListener('abort', changed.set)
  let sent = ''
  try {
    while (!disconnected.aborted) {
      const joining = joinProgress(service)
      const text = eventText('joining', joining)
      if (text !== sent) yield text
      sent = text
      if (joining.step === 'ready' || joining.step === 'refused') return
      if (!await changed.wait(API_TIMES.heartbeatMs)) yield HEARTBEAT
    }
  } finally {
    unsubscribe()
    disconnected.removeEventListener('abort', changed.set)
  }
}
