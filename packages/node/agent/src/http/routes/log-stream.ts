/** The log as a stream of server-sent events, which resumes after the last index that the client received. */
import { API_TIMES, errorOf } from '@hivemind/api'
import { HivemindError } from '@hivemind/base'
import { type Call, type Handler, type Service, Streamed } from '../service.ts'
import { checkKept } from './log.ts'
import { AutoResetEvent, eventText, HEARTBEAT } from './server-sent-events.ts'

export const followLog: Handler<'log-follow'> = call => {
  const { node } = call
  const from = lastEventId(call) ?? call.query.from ?? node.readableIndex() + 1
  checkKept(node, from)
  return new Streamed('text/event-stream', disconnected => rows(call, from, disconnected))
}

/** The last id that a reconnecting client received. It has priority over `from`. */
function lastEventId ({ request }: Call<'log-follow'>): number | null {
  const given = request.headers['last-event-id']
  if (given === undefined) return null
  if (typeof given === 'string' && /^[0-9]{1,15}$/.test(given)) return Number(given) + 1
  throw new HivemindError(
    errorOf('HIVE_API_BAD_REQUEST', `header last-event-id is "${String(given).slice(0, 40)}"; expected an index`)
  )
}

async function * rows (
  { node, logPages }: Service, from: number, disconnected: AbortSignal
): AsyncGenerator<string | Uint8Array, void, void> {
  const newEntries = new AutoResetEvent()
  const unsubscribe = node.onApplied(newEntries.set)
  disconnected.addEventListener('abort', newEntries.set)
  try {
    yield eventText('start', { next: from })
    let next = from
    while (!disconnected.aborted) {
      const end = node.readableIndex()
      while (next <= end && !disconnected.aborted) {
        const page = await logPages.from(next, end)
        if (page.next === next) break
        yield page.bytes
        next = page.next
      }
      if (!await newEntries.wait(API_TIMES.heartbeatMs)) yield HEARTBEAT
    }
  } finally {
    unsubscribe()
    disconnected.removeEventListener('abort', newEntries.set)
  }
}
