/**
 * `each`: a consumer for effects that cannot be undone, such as mail. The agent delivers one entry at a time, so a
 * failure repeats no earlier event.
 */
import { addAbortListener } from 'node:events'
import { EACH_GRACE_MS } from '../protocol/consumers.ts'
import type { FollowUps } from './follow-ups.ts'

interface Attempt {
  readonly consumer: string
  readonly position: string
  /** @returns the follow-ups that the handler has queued */
  readonly runHandler: () => Promise<FollowUps>
  readonly send: (followUps: FollowUps) => Promise<void>
}

/** An entry whose handler has returned, and whose follow-ups are not all in the log yet. */
interface Unfinished {
  readonly position: string
  readonly followUps: FollowUps
}

/** By the process of a role, and then by consumer. */
const unfinished = new WeakMap<object, Map<string, Unfinished>>()

/**
 * The log may refuse follow-ups for hours, as when its disks are full. The retries then send only those, because the
 * handler would repeat its effect each time.
 *
 * @param process - identifies this run of the role
 */
export async function handleOnce(process: object, { consumer, position, runHandler, send }: Attempt): Promise<void> {
  const byConsumer = unfinished.get(process) ?? new Map<string, Unfinished>()
  unfinished.set(process, byConsumer)
  const earlier = byConsumer.get(consumer)
  const followUps = earlier?.position === position ? earlier.followUps : await runHandler()
  byConsumer.set(consumer, { position, followUps })
  await send(followUps)
  byConsumer.delete(consumer)
}

/**
 * The signal for a call of `each`, which follows that of the role a little later. The handler can then finish the event
 * in hand when its role is updated or disabled, because an interrupted event is delivered again.
 */
export function withGrace(roleSignal: AbortSignal): Disposable & { readonly signal: AbortSignal } {
  const late = new AbortController()
  let timer: NodeJS.Timeout | undefined
  const listener = addAbortListener(roleSignal, () => {
    timer = setTimeout(() => late.abort(roleSignal.reason), EACH_GRACE_MS)
  })
  return {
    signal: late.signal,
    [Symbol.dispose](): void {
      listener[Symbol.dispose]()
      clearTimeout(timer)
      if (roleSignal.aborted) late.abort(roleSignal.reason)
    }
  }
}
