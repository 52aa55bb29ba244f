/**
 * Load limits: how many calls, bytes of request bodies and streams the server accepts at once. Beyond them it answers
 * HIVE_BUSY with Retry-After. One token may use half of each limit.
 */
import { API_LIMITS, errorOf, PATHS } from '@hivemind/api'
import { HivemindError, LIMITS } from '@hivemind/base'
import type { FastifyInstance } from 'fastify'
import { TokenBudget } from '../../calls/token-budget.ts'

/** The calls, the bytes of request bodies and the streams that are in progress. */
export interface Load {
  calls: number
  bodyBytes: number
  streams: number
  readonly byToken: Readonly<Record<keyof LoadLimits, TokenBudget>>
}

export interface LoadLimits { readonly calls: number, readonly bodyBytes: number, readonly streams: number }
export const LOAD_LIMITS: LoadLimits = {
  calls: LIMITS.requestsPendingMax,
  bodyBytes: API_LIMITS.bodyBytesPendingMax,
  streams: API_LIMITS.streamsMax
}

/** The value of the header Retry-After, in seconds. */
const RETRY_AFTER = '1'
const HERE = 'this agent'

/**
 * Refuse calls beyond the limits, and calls that arrive while the server stops.
 *
 * @returns the present load, kept up to date
 */
export function limitLoad (app: FastifyInstance, limits: LoadLimits, stopping: AbortSignal): Load {
  const byToken = {
    calls: new TokenBudget(limits.calls / 2, 'calls in progress'),
    bodyBytes: new TokenBudget(limits.bodyBytes / 2, 'bytes of request bodies'),
    streams: new TokenBudget(limits.streams / 2, 'open streams')
  }
  const load: Load = { calls: 0, bodyBytes: 0, streams: 0, byToken }
  app.addHook('onRequest', async (request, reply) => {
    const { route } = request.routeOptions.config
    if (route !== undefined && PATHS[route].access === 'probe') return
    if (stopping.aborted) {
      reply.header('connection', 'close').header('retry-after', RETRY_AFTER)
      throw new HivemindError(errorOf('HIVE_AGENT_STOPPING', 'the agent is shutting down'))
    }
    // Anonymous callers must not use up the limits of others. They need no limit of their own: they are either refused
    // before their body is read, or sign in with a small body.
    if (request.caller.permission === null) return
    const bytes = bodyBytesOf(request.headers['content-length'], request.headers['transfer-encoding'])
    reply.raw.once('close', admitCall(load, limits, request.caller.actor, bytes))
  })
  app.addHook('onSend', async (_request, reply) => {
    if (reply.statusCode === 429 || reply.statusCode === 503) reply.header('retry-after', RETRY_AFTER)
    if (stopping.aborted) reply.header('connection', 'close')
  })
  return load
}

/**
 * Count a call and its body as in progress.
 *
 * @returns a function that ends it
 * @throws {HivemindError} HIVE_BUSY
 */
export function admitCall (load: Load, limits: LoadLimits, actor: string, bytes: number): () => void {
  if (load.calls >= limits.calls) throw busy(`${load.calls} calls are in progress, at most ${limits.calls} are allowed`)
  if (bytes > 0 && load.bodyBytes + bytes > limits.bodyBytes) {
    throw busy(`request bodies of ${load.bodyBytes} bytes are in progress, at most ${limits.bodyBytes} are allowed`)
  }
  const endCall = load.byToken.calls.take(actor, HERE)
  let endBody: () => void
  try {
    endBody = load.byToken.bodyBytes.take(actor, HERE, bytes)
  } catch (error) {
    endCall()
    throw error
  }
  load.calls++
  load.bodyBytes += bytes
  return () => {
    endCall()
    endBody()
    load.calls--
    load.bodyBytes -= bytes
  }
}

/** Count a stream as open. @returns a function that ends it. @throws {HivemindError} HIVE_BUSY */
export function openStream (load: Load, limits: LoadLimits, actor: string): () => void {
  if (load.streams >= limits.streams) {
    throw busy(`${load.streams} streams are open, at most ${limits.streams} are allowed`)
  }
  const end = load.byToken.streams.take(actor, HERE)
  load.streams++
  return () => {
    end()
    load.streams--
  }
}

/** A body of unknown length counts as one of the maximum length. */
const bodyBytesOf = (length: string | undefined, encoding: string | undefined): number =>
  encoding !== undefined ? API_LIMITS.bodyBytesMax : Math.min(Number(length ?? 0) || 0, API_LIMITS.bodyBytesMax)

const busy = (message: string): HivemindError => new HivemindError(errorOf('HIVE_BUSY', message))
