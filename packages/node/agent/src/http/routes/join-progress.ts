/** The progress of this agent in joining a cluster, once or as a stream of server-sent events. */
import { API_TIMES, type Joining } from '@hivemind/api'
import { problemOf } from '../problem.ts'
import { type Handler, one, type Service, Streamed } from '../service.ts'
import { AutoResetEvent, eventText, HEARTBEAT } from './server-sent-events.ts'

export const showJoining: Handler<'joining-show'> = call => one(call, 'Joining', joinProgress(call))

export const followJoining: Handler<'joining-follow'> = call =>
  new Streamed('text/event-stream', disconnected => steps(call, disconnected))

/** The present step. A member is `ready`; a fenced node is `refused`. */
export function joinProgress ({ node }: Pick<Service, 'node'>): Joining {
  const { joining, phase, cluster, appliedIndex } = node.view()
  if (joining === null) {
    const step = phase === 'member' ? 'ready' : phase === 'fenced' ? 'refused' : 'reach'
    return {
      step,
      peer: '',
      clusterName: cluster?.name ?? '',
      request: '',
      appliedIndex,
      targetIndex: appliedIndex,
      lacks: [],
      refusal: null
    }
  }
  const { step, peer, clusterName, request, targetIndex, lacks, error } = joining
  return {
    step, peer, clusterName, request,
    appliedIndex: joining.appliedIndex,
    targetIndex,
    lacks: [...lacks],
    refusal: error && problemOf(error, '')
  }
}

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
