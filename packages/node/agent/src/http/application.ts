/**
 * The HTTP application behind the listeners: routes, authentication, limits and error answers.
 *
 * It is loaded with the first call: routes, schemas and their libraries take a quarter of an agent's memory, and many
 * agents are never called.
 */
import type { IncomingMessage, ServerResponse } from 'node:http'
import type { Duplex } from 'node:stream'
import { API_LIMITS, errorOf, problemOf, TUNNEL_PATH } from '@hivemind/api/internal'
import { HivemindError, type NodeId } from '@hivemind/base'
import fastify, { type FastifyInstance, type FastifyReply, type FastifyRequest } from 'fastify'
import { AppendBatcher } from '../events/append-batcher.ts'
import { AppendQueue } from '../events/append-queue.ts'
import type { Log } from '../os/logging.ts'
import { ANONYMOUS, callerResolver, claimantOf, type Listener } from './auth/authentication.ts'
import { TokenAuthority } from './auth/token-authority.ts'
import type { Service } from './call/call.ts'
import { type DelegatedCall, delegate } from './call/delegation.ts'
import { ForwardedReads } from './call/forwarded-reads.ts'
import { TokenUses } from './call/token-use.ts'
import { readIndexOnce } from './call/write-commands.ts'
import { Gate, LOAD_LIMITS } from './gate/gate.ts'
import { addGateHooks } from './gate/hooks.ts'
import { HANDLERS } from './handlers/index.ts'
import type { HttpsPort } from './listeners/https-port.ts'
import { ReadIndexBatcher } from './read-index-batching.ts'
import { logAccess, requestIdOf } from './routing/access-log.ts'
import { answerDelegated } from './routing/delegated-calls.ts'
import { auditError, detailsOf } from './routing/failed-calls.ts'
import { RpcServer } from './routing/ndjson-rpc.ts'
import { addRoutes, limitUnreadAnswers } from './routing/router.ts'
import type { HttpOptions } from './server.ts'
import { ChangeWatcher } from './streams/change-watcher.ts'
import { LiveFollowers } from './streams/live-followers.ts'
import { LogPages } from './streams/log-pages.ts'
import { StalledReaders } from './streams/stalled-readers.ts'

export interface Application {
  readonly gate: Pick<Gate, 'isIdle'>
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
  readonly listenerOf: (request: IncomingMessage) => Listener
}

export async function openApplication(
  { node, tcp, log, peers, audit, limits = LOAD_LIMITS }: HttpOptions,
  { https, listenerOf }: Listeners,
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
  const callerOf = callerResolver({
    uses,
    listenerOf,
    token: tcp?.token ?? null,
    control: () => node.control(),
    now: () => node.now(),
    isMonitor: address => https.isMonitor(address)
  })
  const gate = new Gate({ node, tokens: service.tokens, https, callerOf, listenerOf, limits, stopping })
  addGateHooks(app, gate, stopping)
  limitUnreadAnswers(app, service)
  addRoutes(app, service, HANDLERS, gate)
  await app.ready()
  const upgrades = { service, handlers: HANDLERS, gate, audit }
  const rpc = new RpcServer(upgrades)
  return {
    gate,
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
    answerDelegated: async (call, from) => await answerDelegated({ ...upgrades, uses }, call, from),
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
