/** The router: registers every route with fastify, validates a request against its definition, and runs its handler. */
import { Readable } from 'node:stream'
import type { Reply, RouteName } from '@hivemind/api'
import { DEADLINE_HEADER, errorOf, PATHS, permissionOf, STREAM_ROUTES, TEXT_ROUTES } from '@hivemind/api/internal'
import { type RouteRequest, requestOf } from '@hivemind/api/requests'
import { HivemindError } from '@hivemind/base'
import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify'
import type { AuditLog } from '../../audit/audit-log.ts'
import { appendError, appendStatus } from '../call/appends/event-appends.ts'
import { type Call, defaultDeadlineMs, type Handlers, type Service } from '../call/call.ts'
import type { Gate } from '../gate/gate.ts'
import { writeDirectly } from '../streams/direct-write.ts'
import type { Pieces } from '../streams/stalled-readers.ts'
import { type Connection, Streamed } from '../streams/streamed.ts'
import { EncodedAnswer, encodedIfLarge } from './large-answers.ts'
import { readWithAge } from './stale-reads.ts'

/** The longest deadline that a caller may set. */
const DEADLINE_MS_MAX = 600_000
/** The largest body for a route that needs no token. */
const OPEN_BODY_BYTES_MAX = 4_096

/** What the ways in beside plain HTTP work with. */
export interface WayIn {
  readonly service: Service
  readonly handlers: Handlers
  readonly gate: Gate
  readonly audit: Pick<AuditLog, 'record'> | undefined
}

/** Whether a route has one answer, in JSON. */
export const hasOneAnswer = (name: RouteName): boolean => !TEXT_ROUTES.has(name) && !STREAM_ROUTES.has(name)

export function addRoutes(app: FastifyInstance, service: Service, handlers: Handlers, gate: Gate): void {
  for (const name of Object.keys(PATHS) as RouteName[]) {
    const { method, path } = PATHS[name]
    const url = path.replace(/\{(\w+)\}/g, ':$1')
    app.route({
      method,
      url,
      config: { route: name },
      ...(permissionOf(name) === 'none' ? { bodyLimit: OPEN_BODY_BYTES_MAX } : {}),
      handler: async (request, reply) => {
        const deadlineMs = parseDeadline(request.headers[DEADLINE_HEADER], service.tickMs)
        const { caller } = request
        const given = { ...partsOf(request), caller, deadlineMs, request, reply }
        const asker = { route: name, caller, isWaiting: () => !reply.raw.destroyed }
        const answer = await request.admission.during(() =>
          encodedIfLarge(asker, () => carryOut(name, service, handlers, given))
        )
        if (answer instanceof EncodedAnswer) return await sendLarge(answer, service, reply)
        if (!(answer instanceof Streamed)) return answer
        try {
          return await send(answer, service, reply, gate.openStream(caller))
        } catch (error) {
          answer.pieces(AbortSignal.abort()) // Tell its source, such as a role, that nobody will read the stream.
          throw error
        }
      }
    })
  }
}

/** Smaller answers fit into the buffers of a connection. */
const LARGE_ANSWER_CHARACTERS = 256 * 1024

/** Count the large answers to reads until their clients have taken them. A read can be repeated. */
export function limitUnreadAnswers(app: FastifyInstance, service: Service): void {
  app.addHook('onSend', (request, reply, payload, done) => {
    if (request.method !== 'GET' || typeof payload !== 'string' || payload.length < LARGE_ANSWER_CHARACTERS)
      return done()
    done(null, bodyOf(Buffer.from(payload), service, reply))
  })
}

/** The length is sent first, so that every client takes a cut answer for an error. */
function bodyOf(bytes: Uint8Array | Pieces, { stalledReaders }: Service, reply: FastifyReply): Readable {
  reply.header('content-length', bytes.length)
  return Readable.from(
    stalledReaders.slices(bytes, () => reply.raw.destroy()),
    { objectMode: false }
  )
}

async function sendLarge(encoded: Pieces, service: Service, reply: FastifyReply): Promise<FastifyReply> {
  const isCounted = reply.request.method === 'GET' && encoded.length >= LARGE_ANSWER_CHARACTERS
  reply.type('application/json; charset=utf-8')
  return await reply.send(isCounted ? bodyOf(encoded, service, reply) : Buffer.concat(encoded.pieces))
}

const partsOf = ({ params, query, body }: FastifyRequest): Parts => ({ params, query, body })

/** Parts of a request, unchecked. */
interface Parts {
  readonly params?: unknown
  readonly query?: unknown
  readonly body?: unknown
}

type RawCall = Parts & Pick<Call<RouteName>, 'caller' | 'deadlineMs' | 'request' | 'reply'>

/**
 * Validate a call and run its handler. If this node may not make the write, the call is delegated to a voter, provided
 * that the voter can authorise it: the caller has an access token, or the route needs none.
 *
 * @throws {HivemindError} the error of the route
 */
export async function carryOut(
  name: RouteName,
  service: Service,
  handlers: Handlers,
  given: RawCall
): Promise<unknown> {
  if (name !== 'log-append') return await runOrDelegate(name, service, handlers, given)
  try {
    const answer = (await runOrDelegate(name, service, handlers, given)) as Reply<'log-append'>
    given.reply.code(appendStatus(answer.items))
    return answer
  } catch (error) {
    if (!(error instanceof HivemindError)) throw error
    throw new HivemindError(appendError(given.caller, Object(given.body).session, error.details), { cause: error })
  }
}

async function runOrDelegate(name: RouteName, service: Service, handlers: Handlers, given: RawCall): Promise<unknown> {
  const parsed = parseCall(name, service, given)
  const { caller, deadlineMs } = given
  const hasToken = caller.token !== '' || caller.shown !== undefined
  const call = hasToken ? { ...parsed, caller: await service.tokens.callerOf(caller, name, deadlineMs) } : parsed
  const runHandler = (): unknown => (handlers[name] as (call: Call<RouteName>) => unknown)(call)
  try {
    return await (PATHS[name].method === 'GET' ? readWithAge(service, runHandler) : runHandler())
  } catch (error) {
    const {
      caller: { token },
      params,
      query,
      body
    } = given
    const mayDelegate = token !== '' || permissionOf(name) === 'none'
    if (!(error instanceof HivemindError) || error.code !== 'HIVE_WRITE_DENIED' || !mayDelegate) throw error
    if (error.details.changed !== 'no') throw error // The voter would do the same again.
    const { accept = '' } = given.request.headers
    return await service.delegate(call.caller, { route: name, params, query, body, token, deadlineMs, accept }, error)
  }
}

/** Check a request against the schema of its route. @throws {HivemindError} HIVE_API_BAD_REQUEST */
function parseCall<Name extends RouteName>(
  name: Name,
  service: Service,
  given: Parts & Pick<Call<Name>, 'caller' | 'deadlineMs' | 'request' | 'reply'>
): Call<Name> {
  const route = requestOf(name)
  const checked = {
    params: parsePart('path', route.params, given.params),
    query: parsePart('query', route.query, given.query),
    body: parsePart('body', route.body, given.body ?? {})
  } as Pick<Call<Name>, 'params' | 'query' | 'body'>
  const { caller, deadlineMs, request, reply } = given
  return { ...service, ...checked, caller, deadlineMs, request, reply }
}

/** @throws {HivemindError} HIVE_API_BAD_REQUEST with the first problems and their paths */
function parsePart(part: string, schema: RouteRequest['params'] | undefined, given: unknown): unknown {
  if (schema === undefined) return undefined
  const result = schema.safeParse(given)
  if (result.success) return result.data
  const problems = result.error.issues
    .slice(0, 4)
    .map(({ path, message }) => `${[part, ...path.map(String)].join('.')}: ${message}`)
  throw new HivemindError(errorOf('HIVE_API_BAD_REQUEST', problems.join('; ').slice(0, 1_000)))
}

/** @throws {HivemindError} HIVE_API_BAD_REQUEST */
export function parseDeadline(given: unknown, tickMs: number): number {
  if (given === undefined) return defaultDeadlineMs(tickMs)
  const scalar = typeof given === 'object' ? Number.NaN : given // Converting an object from JSON can throw.
  const ms = Number(scalar)
  if (Number.isInteger(ms) && ms >= 1 && ms <= DEADLINE_MS_MAX) return ms
  throw new HivemindError(
    errorOf(
      'HIVE_API_BAD_REQUEST',
      `header ${DEADLINE_HEADER} is "${String(scalar).slice(0, 40)}"; expected 1 to ${DEADLINE_MS_MAX}`
    )
  )
}

/** Send a stream as fast as the client reads it, and end it when the client disconnects or the server stops. */
async function send(
  { media, pieces }: Streamed,
  { stopping }: Service,
  reply: FastifyReply,
  close: () => void
): Promise<FastifyReply> {
  const disconnected = new AbortController()
  const end = (): void => disconnected.abort()
  stopping.addEventListener('abort', end)
  if (stopping.aborted) end()
  const closed = (): void => {
    stopping.removeEventListener('abort', end)
    end()
    close()
  }
  if (reply.raw.destroyed)
    closed() // The client left while the handler worked.
  else reply.raw.once('close', closed)
  // nginx would otherwise keep the pieces until its buffer is full.
  reply.type(media).header('cache-control', 'no-store').header('x-accel-buffering', 'no')
  const connection: Connection = {
    close: () => reply.raw.destroy(),
    write: bytes => writeDirectly(reply.raw, body, bytes)
  }
  const body = Readable.from(pieces(disconnected.signal, connection), { objectMode: false })
  return await reply.send(body)
}
