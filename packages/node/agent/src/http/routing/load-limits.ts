/**
 * Load limits: how many connections, calls, bytes of request bodies and streams the server accepts at once, in all and
 * from one token. Beyond them it answers HIVE_BUSY with Retry-After.
 */
import type { Socket } from 'node:net'
import { Readable } from 'node:stream'
import { API_LIMITS, errorOf, PATHS } from '@hivemind/api'
import { HivemindError, isTokenActor, LIMITS, SharedLimit } from '@hivemind/base'
import type { FastifyInstance } from 'fastify'
import { type Caller, claimantOf } from '../auth/authentication.ts'
import type { StalledReaders } from '../streams/stalled-readers.ts'

/** What is in progress. */
export interface Load extends Readonly<Record<keyof LoadLimits | 'connections', SharedLimit>> {
  readonly countedSockets: WeakSet<Socket>
}

type Who = Pick<Caller, 'actor' | 'permission'>

export interface LoadLimits {
  readonly calls: number
  readonly bodyBytes: number
  readonly streams: number
}
export const LOAD_LIMITS: LoadLimits = {
  calls: LIMITS.requestsPendingMax,
  bodyBytes: API_LIMITS.bodyBytesPendingMax,
  streams: API_LIMITS.streamsMax
}

/** What the HTTPS port has left beside the connections of strangers. */
const TOKEN_CONNECTIONS_MAX = 1_792

/** The value of the header Retry-After, in seconds. */
const RETRY_AFTER = '1'
const HERE = 'this agent'

/**
 * Refuse calls beyond the limits, and calls that arrive while the server stops.
 *
 * @returns the present load, kept up to date
 */
export function limitLoad(app: FastifyInstance, limits: LoadLimits, stopping: AbortSignal): Load {
  const halved = (all: number, unit: string): SharedLimit => new SharedLimit({ unit, all, each: all / 2 })
  const load: Load = {
    calls: halved(limits.calls, 'calls in progress'),
    bodyBytes: halved(limits.bodyBytes, 'bytes of request bodies'),
    streams: halved(limits.streams, 'open streams'),
    connections: halved(TOKEN_CONNECTIONS_MAX, 'connections'),
    countedSockets: new WeakSet()
  }
  app.addHook('onRequest', async (request, reply) => {
    try {
      admitConnection(load, request.caller, request.socket)
    } catch (error) {
      reply.header('connection', 'close')
      throw error
    }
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
    reply.raw.once('close', admitCall(load, request.caller, bytes))
  })
  app.addHook('onSend', async (_request, reply) => {
    if (reply.statusCode === 429 || reply.statusCode === 503) reply.header('retry-after', RETRY_AFTER)
    if (stopping.aborted) reply.header('connection', 'close')
  })
  return load
}

/** Smaller answers fit into the buffers of a connection. */
const LARGE_ANSWER_CHARACTERS = 256 * 1024

/** Count the large answers to reads until their clients have taken them. A read can be repeated. */
export function limitUnreadAnswers(app: FastifyInstance, stalledReaders: StalledReaders): void {
  app.addHook('onSend', (request, reply, payload, done) => {
    if (request.method !== 'GET' || typeof payload !== 'string' || payload.length < LARGE_ANSWER_CHARACTERS)
      return done()
    const bytes = Buffer.from(payload)
    reply.header('content-length', bytes.length)
    done(
      null,
      Readable.from(
        stalledReaders.slices(bytes, () => reply.raw.destroy()),
        { objectMode: false }
      )
    )
  })
}

/** Count a connection, until it closes, for the first token that uses it. @throws {HivemindError} HIVE_BUSY */
export function admitConnection({ connections, countedSockets }: Load, caller: Who, socket: Socket): void {
  if (!isTokenActor(caller.actor) || socket.destroyed || countedSockets.has(socket)) return
  socket.once('close', connections.take(claimantOf(caller), HERE))
  countedSockets.add(socket)
}

/**
 * Count a call and its body as in progress.
 *
 * @returns a function that ends it
 * @throws {HivemindError} HIVE_BUSY
 */
export function admitCall({ calls, bodyBytes }: Load, caller: Who, bytes: number): () => void {
  const claimant = claimantOf(caller)
  const endCall = calls.take(claimant, HERE)
  try {
    const endBody = bodyBytes.take(claimant, HERE, bytes)
    return () => {
      endCall()
      endBody()
    }
  } catch (error) {
    endCall()
    throw error
  }
}

/** Count a stream as open. @returns a function that ends it. @throws {HivemindError} HIVE_BUSY */
export const openStream = ({ streams }: Load, caller: Who): (() => void) => streams.take(claimantOf(caller), HERE)

/** A body of unknown length counts as one of the maximum length. */
const bodyBytesOf = (length: string | undefined, encoding: string | undefined): number =>
  encoding !== undefined ? API_LIMITS.bodyBytesMax : Math.min(Number(length ?? 0) || 0, API_LIMITS.bodyBytesMax)
