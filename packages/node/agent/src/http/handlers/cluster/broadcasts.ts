/** The handlers for broadcasts, which are best-effort messages to all nodes that are not stored in the log. */
import type { Broadcast as ApiBroadcast } from '@hivemind/api'
import { API_TIMES } from '@hivemind/api/internal'
import type { Broadcast } from '../../../calls/broadcasts.ts'
import { timeText } from '../../../os/time.ts'
import { type HandlersOf, one, type Service } from '../../call/call.ts'
import { AutoResetEvent, eventText, HEARTBEAT, Streamed } from '../../streams/streamed.ts'

/** Broadcasts that wait for a slow client. Further ones are lost. */
const WAITING_MAX = { count: 1_000, characters: 1024 * 1024 } as const

export const handlers: HandlersOf<'broadcasts'> = {
  async 'broadcast-send'(call) {
    const { topic, value } = call.body
    const peers = await call.node.broadcasts.send(topic, value, call.caller.actor)
    return one(call, 'BroadcastSent', { topic, peers })
  },

  'broadcast-watch'(call) {
    return new Streamed('text/event-stream', disconnected => events(call, call.params.topic, disconnected))
  }
}

async function* events(
  { node }: Service,
  topic: string,
  disconnected: AbortSignal
): AsyncGenerator<string, void, void> {
  const arrived = new AutoResetEvent()
  const waiting: string[] = []
  let characters = 0
  const stopListening = node.broadcasts.listen(broadcast => {
    if (broadcast.topic !== topic) return
    if (waiting.length === 0) characters = 0
    if (waiting.length >= WAITING_MAX.count || characters >= WAITING_MAX.characters) return
    const text = eventText('broadcast', shown(broadcast, node.now()))
    waiting.push(text)
    characters += text.length
    arrived.set()
  })
  disconnected.addEventListener('abort', arrived.set)
  try {
    yield eventText('start', { topic })
    while (!disconnected.aborted) {
      if (waiting.length > 0) yield waiting.splice(0).join('')
      else if (!(await arrived.wait(API_TIMES.heartbeatMs))) yield HEARTBEAT
    }
  } finally {
    stopListening()
    disconnected.removeEventListener('abort', arrived.set)
  }
}

const shown = ({ topic, value, from }: Broadcast, atMs: number): ApiBroadcast => ({
  topic,
  value: value as ApiBroadcast['value'],
  from,
  at: timeText(atMs)
})
