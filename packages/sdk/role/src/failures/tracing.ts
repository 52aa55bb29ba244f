/** Makes errors name the role's own lines where Node would not: below deep libraries, and after a failed connection. */
import { subscribe } from 'node:diagnostics_channel'
import { type EventEmitter, errorMonitor } from 'node:events'

/** Node keeps ten frames, which a database client uses up by itself. */
const FRAMES = 30

let isTracing = false

/** Call it before the role works. It affects the whole process. */
export function traceErrors (): void {
  if (isTracing) return
  isTracing = true
  Error.stackTraceLimit = Math.max(Error.stackTraceLimit, FRAMES)
  subscribe('net.client.socket', message => rememberCaller((message as { readonly socket: EventEmitter }).socket))
}

/** The error of a refused connection is made by the event loop, so it gets the frames of the call that began it. */
function rememberCaller (socket: EventEmitter): void {
  const caller: { stack?: string } = {}
  Error.captureStackTrace(caller, rememberCaller)
  const addFrames = (error: unknown): void => {
    if (error instanceof Error) error.stack += (caller.stack ?? '').replace(/^.*/, '')
  }
  socket.once(errorMonitor, addFrames)
  socket.once('connect', () => socket.off(errorMonitor, addFrames))
}

/** Wait for an answer of the agent. Its refusal is made when a message is read, so it gets the frames that wait. */
export async function traced<Answer> (answer: Promise<Answer>): Promise<Answer> {
  try {
    return await answer
  } catch (error) {
    if (error instanceof Error) Error.captureStackTrace(error)
    throw error
  }
}
