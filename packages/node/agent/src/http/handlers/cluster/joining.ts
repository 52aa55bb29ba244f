/** The handlers for the progress of this agent while it joins a cluster. */
import { API_TIMES } from '@hivemind/api/internal'
import { joinProgress } from '../../../status/status.ts'
import { type HandlersOf, one, type Service } from '../../call/call.ts'
import { AutoResetEvent, eventText, HEARTBEAT, Streamed } from '../../streams/streamed.ts'

export const handlers: HandlersOf<'joining'> = {
  'joining-show'(call) {
    return one(call, 'Joining', joinProgress(call))
  },

  'joining-follow'(call) {
    return new Streamed('text/event-stream', disconnected => steps(call, disconnected))
  }
}

async function* steps(service: Service, disconnected: AbortSignal): AsyncGenerator<string, void, void> {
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
      if (!(await changed.wait(API_TIMES.heartbeatMs))) yield HEARTBEAT
    }
  } finally {
    unsubscribe()
    disconnected.removeEventListener('abort', changed.set)
  }
}
