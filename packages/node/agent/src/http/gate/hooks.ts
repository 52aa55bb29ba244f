/** Passes the requests of plain HTTP through the gate, and then reads their bodies. */
import type { IncomingMessage, ServerResponse } from 'node:http'
import type { Socket } from 'node:net'
import { finished } from 'node:stream/promises'
import { setTimeout as sleep } from 'node:timers/promises'
import type { RouteName } from '@hivemind/api'
import { API_LIMITS, errorOf, READ_ONLY_HEADER } from '@hivemind/api/internal'
import { GrowingBuffer, HivemindError } from '@hivemind/base'
import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify'
import { runInSlices } from '../../os/slices.ts'
import { type Caller, wantsReadOnly } from '../auth/authentication.ts'
import type { Admission, Release } from './admission.ts'
import { type Gate, GRACE_MS, UNAUTHENTICATED_MS } from './gate.ts'
import { readBody } from './json-input.ts'

declare module 'fastify' {
  interface FastifyRequest {
    caller: Caller
    admission: Admission
  }
  interface FastifyContextConfig {
    route?: RouteName
  }
}

/** The value of the header Retry-After, in seconds. */
const RETRY_AFTER = '1'
/** The values of `Sec-Fetch-Site` for a request from another origin (Fetch Metadata Request Headers, 2.3). */
const OTHER_SITES: ReadonlySet<string> = new Set(['cross-site', 'same-site'])

export function addGateHooks(app: FastifyInstance, gate: Gate, stopping: AbortSignal): void {
  const isHttps = (request: IncomingMessage): boolean => gate.listenerOf(request).transport === 'https'
  const watchConnection = connectionWatcher(gate)
  app.decorateRequest('caller')
  app.decorateRequest('admission')
  app.addHook('onRequest', async (request, reply) => {
    const { raw, routeOptions } = request
    const caller = gate.callerOf(raw)
    request.caller = caller
    if (wantsReadOnly(raw)) reply.header(READ_ONLY_HEADER, 'true')
    if (caller.permission === null && isHttps(raw)) reply.header('connection', 'close')
    try {
      gate.admitConnection(caller, raw)
    } catch (error) {
      reply.header('connection', 'close')
      throw error
    }
    if (caller.shown !== undefined) watchConnection(request, reply)
    const { route } = routeOptions.config
    request.admission = gate.admitCall({ caller, route, bytes: bodyBytesOf(request), request: raw })
    reply.raw.once('close', () => request.admission.end())
    checkSite(request)
  })
  app.addHook('onSend', async ({ raw }, reply) => {
    if (reply.statusCode === 429 || reply.statusCode === 503) reply.header('retry-after', RETRY_AFTER)
    if (stopping.aborted) reply.header('connection', 'close')
    if (reply.statusCode === 401 && isHttps(raw)) await sleep(UNAUTHENTICATED_MS - reply.elapsedTime)
  })
  app.removeContentTypeParser(['text/plain', 'application/json'])
  app.addContentTypeParser('application/json', async (request: FastifyRequest) => {
    const bytes = await receiveBody(request)
    const { admission, routeOptions } = request
    return await admission.during(() => runInSlices(readBody(bytes, routeOptions.config.route, admission)))
  })
}

/**
 * A connection depends on the tokens of its requests in progress. While it is idle, it depends on that of its last
 * request only, because a proxy sends the requests of many people over one connection.
 */
function connectionWatcher(gate: Gate): (request: FastifyRequest, reply: FastifyReply) => void {
  const idleWatches = new WeakMap<Socket, Release>()
  return ({ caller, raw, raw: { socket } }, reply) => {
    idleWatches.get(socket)?.()
    const unwatch = gate.watch(caller, raw, () => endConnection(socket, reply.raw))
    reply.raw.once('close', () => {
      if (socket.destroyed) return unwatch()
      const previous = idleWatches.get(socket)
      if (previous === undefined) socket.once('close', () => idleWatches.get(socket)?.())
      previous?.()
      idleWatches.set(socket, unwatch)
    })
  }
}

/** An idle connection and a stream end at once, and a call in progress with its answer. */
function endConnection(socket: Socket, response: ServerResponse): void {
  if (response.headersSent) return void socket.destroy()
  response.setHeader('connection', 'close')
  setTimeout(() => socket.destroy(), GRACE_MS).unref()
}

/** Another site has no token, but it could make its visitors' browsers call the sign-in routes, which need none. */
function checkSite({ method, headers }: FastifyRequest): void {
  if (method === 'GET' || !OTHER_SITES.has(String(headers['sec-fetch-site']))) return
  const hint = "Open the console at the agent's own address."
  throw new HivemindError(errorOf('HIVE_API_FORBIDDEN', 'this request came from a page on another site', { hint }))
}

/** A body of unknown length counts as one of the maximum length. */
const bodyBytesOf = ({ headers }: FastifyRequest): number =>
  headers['transfer-encoding'] !== undefined
    ? API_LIMITS.bodyBytesMax
    : Math.min(Number(headers['content-length'] ?? 0) || 0, API_LIMITS.bodyBytesMax)

/** fastify would keep each chunk, which takes far more than the share has counted if the chunks are tiny. */
function receiveBody(request: FastifyRequest): Promise<Uint8Array> {
  const { raw, headers, routeOptions } = request
  const { bodyLimit } = routeOptions
  const { promise, resolve, reject } = Promise.withResolvers<Uint8Array>()
  const refuse = (): void => {
    raw.off('data', add)
    body.take()
    reject(new HivemindError(errorOf('HIVE_API_TOO_LARGE', `the body has more than ${bodyLimit} bytes`)))
  }
  const body = new GrowingBuffer(bodyBytesOf(request))
  const add = (chunk: Buffer): void => (body.length + chunk.length > bodyLimit ? refuse() : body.add(chunk))
  if (Number(headers['content-length']) > bodyLimit) refuse()
  else raw.on('data', add)
  finished(raw).then(
    () => resolve(body.take()),
    () => reject(new HivemindError(errorOf('HIVE_API_BAD_REQUEST', 'the connection ended before the body')))
  )
  return promise
}
