/**
 * The HTTP application behind the listeners: routes, authentication, limits and error answers.
 *
 * It is loaded with the first call: routes, schemas and their libraries take a quarter of an agent's memory, and many
 * agents are never called.
 */
import type { IncomingMessage, ServerResponse } from 'node:http'
import type { Duplex } from 'node:stream'
import { API_LIMITS, errorOf, PATHS, problemOf, STREAM_ROUTES, TEXT_ROUTES, TUNNEL_PATH } from '@hivemind/api'
import { decodeText, HivemindError, type NodeId, parseJson } from '@hivemind/base'
import fastify, { type FastifyInstance, type FastifyReply, type FastifyRequest } from 'fastify'
import { AppendBatcher } from '../events/append-batcher.ts'
import { AppendQueue } from '../events/append-queue.ts'
import type { Log } from '../os/logging.ts'
import {
  ANONYMOUS,
  authenticate,
  type Caller,
  callerResolver,
  claimantOf,
  hostOf,
  type Transport,
  tokenHolder
} from './auth/authentication.ts'
import { authorise, checkAccess } from './auth/authorisation.ts'
import { guardRemoteCallers, hasLostRights } from './auth/remote-callers.ts'
import { TokenAuthority } from './auth/token-authority.ts'
import type { Service } from './call/call.ts'
import { type DelegatedCall, delegate } from './call/delegation.ts'
import { ForwardedReads, forwardingMember } from './call/forwarded-reads.ts'
import { TokenUses } from './call/token-use.ts'
import { readIndexOnce } from './call/write-commands.ts'
import { HANDLERS } from './handlers/index.ts'
import type { HttpsPort } from './listeners/https-port.ts'
import { ReadIndexBatcher } from './read-index-batching.ts'
import { logAccess, requestIdOf } from './routing/access-log.ts'
import { auditError, detailsOf } from './routing/failed-calls.ts'
import { checkValueCount, countValues } from './routing/json-limit.ts'
import { LOAD_LIMITS, type Load, limitLoad, limitUnreadAnswers } from './routing/load-limits.ts'
import { RpcServer } from './routing/ndjson-rpc.ts'
import { addRoutes, carryOut, parseDeadline } from './routing/router.ts'
import type { HttpOptions } from './server.ts'
import { ChangeWatcher } from './streams/change-watcher.ts'
import { whileAuthorised } from './streams/delegated-streams.ts'
import { LiveFollowers } from './streams/live-followers.ts'
import { LogPages } from './streams/log-pages.ts'
import { StalledReaders } from './streams/stalled-readers.ts'
import { Streamed } from './streams/streamed.ts'

export interface Application {
  readonly load: Load
  route(request: IncomingMessage, response: ServerResponse): void
  /** Switch a connection to NDJSON RPC, or to the WebSocket of a tunnel. */
  upgrade(request: IncomingMessage, socket: Duplex, head: Buffer): void
  /** Carry out a call of another node: a forwarded read, or one that the token of its caller permits. */
  answerDelegated(call: DelegatedCall, from: NodeId): Promise<unknown>
  /** Close all NDJSON RPC connections, even with calls in progress. */
  cut(): void
  close(): Promise<void>
}

export interface Listeners {
  readonly https: HttpsPort
  /** Which listener a request came from. */
  readonly transportOf: (request: IncomingMessage) => Transport
}

export async function openApplication(
  { node, tcp, log, peers, audit, limits = LOAD_LIMITS }: HttpOptions,
  { https, transportOf }: Listeners,
  stopping: AbortSignal
): Promise<Application> {
  const { tickMs } = node.agentStatus()
  const readIndex = new ReadIndexBatcher(deadlineMs => readIndexOnce({ node, stopping, deadlineMs }))
  const delegation: Service['delegate'] = async (caller, call, denied) => {
    if (peers === undefined) throw denied
    return await delegate(peers, claimantOf(caller), call, denied)
  }
  const logPages = new LogPages(node)
  const service: Service = {
    node,
    log,
    tickMs,
    logPages,
    readIndex,
    tokens: new TokenAuthority(node, readIndex, peers?.calls),
    liveFollowers: new LiveFollowers(node, logPages),
    changes: new ChangeWatcher(node),
    reads: new ForwardedReads(node, peers?.calls),
    delegate: delegation,
    https,
    appends: new AppendQueue(),
    batcher: new AppendBatcher((request, ms) => node.request(request, ms), tickMs),
    stalledReaders: new StalledReaders(),
    peers,
    stopping
  }
  const app = application(log, audit)
  logAccess(app, log)
  const uses = new TokenUses(node, async call => await delegation(ANONYMOUS, call, NO_VOTER))
  const authentication = {
    uses,
    transportOf,
    token: tcp?.token ?? null,
    control: () => node.control(),
    now: () => node.now(),
    isMonitor: (address: string | undefined) => https.isMonitor(address)
  }
  authenticate(app, authentication)
  const callerOf = callerResolver(authentication)
  guardRemoteCallers(app, { https, transportOf, callerOf, isRevoked: caller => service.tokens.isRevoked(caller) })
  const load = limitLoad(app, limits, stopping)
  limitUnreadAnswers(app, service.stalledReaders)
  authorise(app)
  addRoutes(app, service, HANDLERS, load)
  await app.ready()
  const upgrades = { service, handlers: HANDLERS, load, callerOf, audit }
  const rpc = new RpcServer(upgrades)
  return {
    load,
    upgrade(request, socket, head) {
      if (request.url !== TUNNEL_PATH) return rpc.upgrade(request, socket, head)
      import('./routing/tunnel-server.ts')
        .then(async ({ TunnelConnection }) => await new TunnelConnection(upgrades, request).accept(head))
        .catch(() => socket.destroy())
    },
    cut: () => rpc.cut(),
    route: (request, response) => {
      app.routing(request, response)
    },
    answerDelegated: async (call, from) => await answerDelegated(service, uses, call, from),
    close: () => app.close()
  }
}

const NO_VOTER = new HivemindError(errorOf('HIVE_TIMEOUT', 'no voter answered'))

/** Requests are checked against the API's own schemas in router.ts, so fastify's validators are not needed. */
const noSchemas = (): never => {
  throw new Error('a route has a fastify schema; requests are checked against the schemas of @hivemind/api')
}

function application(log: Log, audit: HttpOptions['audit']): FastifyInstance {
  const sendError = (error: unknown, request: FastifyRequest, reply: FastifyReply): void => {
    const details = detailsOf(error)
    if (details.code === 'HIVE_API_INTERNAL') log.error({ req: request.id, err: error }, 'api call failed')
    const {
      caller,
      id,
      params,
      raw: { socket },
      routeOptions
    } = request
    const { route } = routeOptions.config ?? {}
    auditError(audit, details, { caller, request: id, route, params, address: socket.remoteAddress })
    void reply.code(details.status).type('application/problem+json').send(problemOf(details, request.id))
  }
  const app = fastify({
    logger: false,
    bodyLimit: API_LIMITS.bodyBytesMax,
    exposeHeadRoutes: false,
    return503OnClosing: false,
    genReqId: requestIdOf,
    routerOptions: { maxParamLength: 256 },
    schemaController: { compilersFactory: { buildValidator: noSchemas, buildSerializer: noSchemas } },
    // Errors before routing run no hooks, so the caller is not authenticated.
    frameworkErrors: (error, request, reply) => {
      request.caller = ANONYMOUS
      sendError(error, request, reply)
    }
  })
  app.removeContentTypeParser(['text/plain', 'application/json'])
  parseJsonBodies(app)
  app.setErrorHandler((error, request, reply) => sendError(error, request, reply))
  app.setNotFoundHandler((request, reply) => {
    sendError(
      new HivemindError(errorOf('HIVE_API_NO_ROUTE', `there is no ${request.method} ${request.url.slice(0, 200)}`)),
      request,
      reply
    )
  })
  return app
}

const PROTOTYPE_KEY = new HivemindError(
  errorOf('HIVE_API_BAD_REQUEST', 'body: the keys __proto__ and constructor.prototype are not allowed')
)

/** Other texts need no second parse. An escape can spell any key. */
const MAY_CHANGE_PROTOTYPE = /__proto__|constructor|\\u/

/** Parse JSON bodies strictly. Invalid UTF-8, duplicate keys and numbers that would lose digits are errors. */
function parseJsonBodies(app: FastifyInstance): void {
  const parseChecked = app.getDefaultJsonParser('error', 'error') // Rejects keys that would change a prototype.
  app.addContentTypeParser('application/json', { parseAs: 'buffer' }, (request, body: Buffer, done) => {
    try {
      const text = decodeText(body) // It may be UTF-16, so the values are counted in the decoded text.
      checkValueCount(countValues(Buffer.from(text)), request.routeOptions.config.route)
      const value = text === '' ? undefined : parseJson(text)
      if (value !== undefined && !MAY_CHANGE_PROTOTYPE.test(text)) return done(null, value)
      // The text is valid JSON by now, so fastify's own message would mislead.
      void parseChecked(request, text, (error, checked) => done(error && text !== '' ? PROTOTYPE_KEY : error, checked))
    } catch (cause) {
      if (cause instanceof HivemindError) return done(cause)
      done(new HivemindError(errorOf('HIVE_API_BAD_REQUEST', `body: ${(cause as Error).message}`)))
    }
  })
}

/**
 * Authenticate and carry out a delegated call. The caller gets no token here, so the call is not delegated again.
 *
 * @throws {HivemindError} HIVE_API_UNAUTHENTICATED, HIVE_API_FORBIDDEN, HIVE_API_NO_ROUTE, or the error of the route
 */
async function answerDelegated(service: Service, uses: TokenUses, call: DelegatedCall, from: NodeId): Promise<unknown> {
  const { route, params, query, body, token, deadlineMs, accept = '' } = call
  if (!Object.hasOwn(PATHS, route) || TEXT_ROUTES.has(route) || STREAM_ROUTES.has(route))
    throw new HivemindError(errorOf('HIVE_API_NO_ROUTE', `"${route.slice(0, 60)}" has no single answer`))
  const { node, tokens } = service
  const control = node.control()
  // The other node could lie about its caller's address, so a token's networks are compared with the node's own.
  const holderNow = (): Caller => tokenHolder(token, node.control(), node.now(), hostOf(control.members.get(from)))
  const holder = holderNow()
  if (holder.permission !== null) uses.note(token, holder.actor)
  const caller = forwardingMember(control, call, from) ?? { ...holder, token: '' }
  checkAccess(caller, route)
  checkValueCount(countValues(Buffer.from(JSON.stringify(body ?? null))), route)
  const request = { id: requestIdOf({ headers: {} }), headers: { accept: accept } }
  const reply = { code: () => undefined, header: () => undefined }
  const given = { params, query, body, caller, deadlineMs: parseDeadline(deadlineMs, service.tickMs), request, reply }
  const answer = await carryOut(route, service, HANDLERS, given)
  if (!(answer instanceof Streamed) || caller.shown === undefined) return answer
  return whileAuthorised(answer, async () => hasLostRights(holder, holderNow()) || (await tokens.isRevoked(holder)))
}
