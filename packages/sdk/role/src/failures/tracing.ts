/** Makes errors name the role's own lines where Node would not: below deep libraries, and after a failed connection. */
import { subscribe } from 'node:diagnostics_channel'
import { type EventEmitter, errorMonitor } from 'node:events'
import { sourceLocation } from '../source-location.ts'

/** Node keeps ten frames, which a database client uses up by itself. */
const FRAMES = 40

let isTracing = false

/** Call it before the role works. It affects the whole process. */
export function traceErrors(): void {
  if (isTracing) return
  isTracing = true
  Error.stackTraceLimit = Math.max(Error.stackTraceLimit, FRAMES)
  subscribe('net.client.socket', message => traceSocket((message as { readonly socket: EventEmitter }).socket))
  traceFetches()
}

interface Caller {
  stack?: string
}

function presentCaller(): Caller {
  const caller: Caller = {}
  Error.captureStackTrace(caller, presentCaller)
  return caller
}

/** The error of a refused connection is made by the event loop, so it gets the frames of the call that began it. */
function addFrames(error: unknown, caller: Caller | undefined): void {
  if (error instanceof Error && sourceLocation(error) === null) error.stack += (caller?.stack ?? '').replace(/^.*/, '')
}

function traceSocket(socket: EventEmitter): void {
  const caller = presentCaller()
  const failed = (error: unknown): void => addFrames(error, caller)
  socket.once(errorMonitor, failed)
  socket.once('connect', () => socket.off(errorMonitor, failed))
}

/** The error of `fetch` may have no frames at all, and its socket may be opened later. Its cause gets them. */
function traceFetches(): void {
  interface Message {
    readonly request: object
    readonly error?: unknown
  }
  const callers = new WeakMap<object, Caller>()
  subscribe('undici:request:create', message => callers.set((message as Message).request, presentCaller()))
  subscribe('undici:request:error', message => {
    const { request, error } = message as Message
    addFrames(error, callers.get(request))
  })
}

/** Wait for an answer of the agent. Its refusal is made when a message is read, so it gets the frames that wait. */
export async function traced<Answer>(answer: Promise<Answer>): Promise<Answer> {
  try {
    return await answer
  } catch (error) {
    if (error instanceof Error) Error.captureStackTrace(error)
    throw error
  }
}
