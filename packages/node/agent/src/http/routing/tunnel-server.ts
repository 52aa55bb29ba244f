/**
 * Accepts the WebSocket of a tunnel, and relays it to the node of a role. See packages/sdk/system/src/tunnel/README.md.
 *
 * The first message is carried out as a call of `role-ask`, so a tunnel has the permissions, the delegation and the
 * audit record of its ask. This file is loaded with the first tunnel.
 */
import { once } from 'node:events'
import type { IncomingMessage } from 'node:http'
import type { Duplex } from 'node:stream'
import { setTimeout as sleep } from 'node:timers/promises'
import { API_LIMITS, errorOf, type Problem, problemOf, type Reply } from '@hivemind/api'
import { checkParsed, HivemindError } from '@hivemind/base'
import { SILENCE_MS, type TunnelOffer } from '@hivemind/system/tunnel'
import { createWebSocketStream, type WebSocket, WebSocketServer } from 'ws'
import { connectToRole, relay } from '../../calls/tunnel-relay.ts'
import { explainRefusedTunnel } from '../../compat.ts'
import { type Caller, claimantOf, localTokenHolder } from '../auth/authentication.ts'
import { checkAccess } from '../auth/authorisation.ts'
import { ERROR_MS, hasLostRights, RECHECK_MS } from '../auth/remote-callers.ts'
import { findMember } from '../call/lookups.ts'
import { logCall, requestIdOf } from './access-log.ts'
import { auditError, detailsOf } from './failed-calls.ts'
import { checkValueCount, countValues } from './json-limit.ts'
import { admitCall, admitConnection, openStream } from './load-limits.ts'
import { type RpcServerOptions, rejectPrototypeKey } from './ndjson-rpc.ts'
import { endWithProblem } from './raw-problem.ts'
import { carryOut, parseDeadline } from './router.ts'

const ROUTE = 'role-ask'
/** The time for the first message, during which the connection holds a part of the budget for bodies. */
const FIRST_MESSAGE_MS = 10_000
const server = new WebSocketServer({
  noServer: true,
  clientTracking: false,
  maxPayload: API_LIMITS.tunnelMessageBytesMax
})

export class TunnelConnection {
  readonly #options: RpcServerOptions
  readonly #request: IncomingMessage
  readonly #caller: Caller
  readonly #id: string
  readonly #beganMs = performance.now()
  readonly #closed = new AbortController()
  /** Resolved when the tunnel is open or the connection has closed. Until then, it counts as a call with a body. */
  readonly #opening = Promise.withResolvers<void>()
  #hasAsked = false

  constructor(options: RpcServerOptions, request: IncomingMessage) {
    this.#options = options
    this.#request = request
    this.#caller = options.callerOf(request)
    this.#id = requestIdOf(request)
  }

  /** Upgrade the connection, or answer with a problem. */
  async accept(head: Buffer): Promise<void> {
    const { socket } = this.#request
    if (socket.destroyed) return
    try {
      this.#admit()
    } catch (error) {
      const problem = this.#refusal(error)
      if (problem.status === 401) await sleep(Math.max(0, ERROR_MS - (performance.now() - this.#beganMs)))
      return endWithProblem(socket, problem)
    }
    this.#watch()
    server.handleUpgrade(this.#request, socket, head, client => void this.#serve(client))
  }

  #admit(): void {
    const {
      load,
      service: { https, stopping }
    } = this.#options
    const { socket, headers } = this.#request
    checkAccess(this.#caller, ROUTE)
    // Browsers let every site open a WebSocket, and always name that site. Not even the console needs a tunnel.
    if (headers.origin !== undefined) {
      const hint = 'Use the command line, or a client that sends no Origin header.'
      throw new HivemindError(errorOf('HIVE_API_FORBIDDEN', 'a web page may not open a tunnel', { hint }))
    }
    if (stopping.aborted) throw new HivemindError(errorOf('HIVE_AGENT_STOPPING', 'the agent is shutting down'))
    admitConnection(load, this.#caller, socket)
    https.recognise(socket)
    socket.once('close', openStream(load, this.#caller))
    void this.#opening.promise.then(admitCall(load, this.#caller, API_LIMITS.tunnelMessageBytesMax))
  }

  /** Cut the connection when the agent stops, the caller loses its rights, or the client is lost or late. */
  #watch(): void {
    const { socket } = this.#request
    const { tokens, tickMs, stopping } = this.#options.service
    let before = this.#holder()
    let bytesRead = 0
    let silentMs = 0
    let ageMs = 0
    const timer = setInterval(() => {
      silentMs = socket.bytesRead === bytesRead ? silentMs + RECHECK_MS : 0
      bytesRead = socket.bytesRead
      ageMs += RECHECK_MS
      const isLate = this.#hasAsked ? silentMs > SILENCE_MS : ageMs >= FIRST_MESSAGE_MS
      const now = this.#holder()
      if (isLate || hasLostRights(before, now) || tokens.hasLapsed(this.#caller, tickMs)) socket.destroy()
      void tokens.isRevoked(now).then(isRevoked => isRevoked && socket.destroy())
      before = now // This node may learn of a new token later than the voter that has accepted it.
    }, RECHECK_MS).unref()
    stopping.addEventListener('abort', () => socket.destroy(), { signal: this.#closed.signal })
    socket.once('close', () => {
      clearInterval(timer)
      this.#opening.resolve()
      this.#closed.abort()
    })
  }

  /** On the socket of a node that does not vote, it is the token that permits a tunnel to another node. */
  #holder(): Caller {
    const {
      callerOf,
      service: { node }
    } = this.#options
    const { isLocal, token } = this.#caller
    if (isLocal !== true || node.control().voters.includes(node.view().self)) return callerOf(this.#request)
    return localTokenHolder(node, token)
  }

  async #serve(client: WebSocket): Promise<void> {
    const { signal } = this.#closed
    let params: unknown
    client.on('error', () => client.terminate())
    try {
      const [message] = (await once(client, 'message', { signal })) as [Buffer]
      this.#hasAsked = true
      const { role: name, ask, input, on, deadlineMs } = parseRequest(message)
      params = { name, ask }
      const { node, ticket } = await this.#ask(params, { input, on }, deadlineMs)
      const toRole = await this.#connect(node, ticket)
      client.send(JSON.stringify({ node }))
      relay(createWebSocketStream(client), toRole)
      if (signal.aborted) toRole.destroy()
      this.#opening.resolve()
      this.#log(101)
    } catch (error) {
      if (client.readyState !== client.OPEN && !(error instanceof HivemindError)) return
      client.send(JSON.stringify({ problem: this.#refusal(error, params) }))
      client.close()
    }
  }

  async #ask(params: unknown, body: unknown, deadlineMs: unknown): Promise<TunnelOffer & { readonly node: string }> {
    const { service, handlers } = this.#options
    const {
      item: { node, answer, ask }
    } = (await carryOut(ROUTE, service, handlers, {
      params,
      body,
      caller: this.#caller,
      deadlineMs: parseDeadline(deadlineMs, service.tickMs),
      request: { id: this.#id, headers: {} },
      reply: { code: () => undefined, header: () => undefined }
    })) as Reply<typeof ROUTE>
    const { ticket } = Object(answer) as Partial<TunnelOffer>
    if (node !== undefined && typeof ticket === 'string') return { node, ticket }
    throw new HivemindError(errorOf('HIVE_API_BAD_REQUEST', `"${ask}" has offered no tunnel`, { changed: 'unknown' }))
  }

  async #connect(name: string, ticket: string): Promise<Duplex> {
    const {
      service: { node, peers }
    } = this.#options
    const { signal } = this.#closed
    signal.throwIfAborted()
    const id = findMember({ node }, name)?.id
    if (id === undefined) throw new HivemindError(errorOf('HIVE_API_NOT_KNOWN', `this agent does not know ${name} yet`))
    if (id === node.view().self || peers === undefined) return connectToRole(ticket)
    return await peers.calls.tunnel(claimantOf(this.#caller), id, ticket, signal).catch(error => {
      throw explainRefusedTunnel(error, name)
    })
  }

  /** Record an error, and return what the client is told. */
  #refusal(error: unknown, params?: unknown): Problem {
    const {
      audit,
      service: { log }
    } = this.#options
    const details = detailsOf(error)
    const request = this.#id
    const address = this.#request.socket.remoteAddress
    if (details.code === 'HIVE_API_INTERNAL') log.error({ req: request, err: error }, 'api call failed')
    auditError(audit, details, { caller: this.#caller, request, route: ROUTE, params, address })
    this.#log(details.status)
    return problemOf(details, request)
  }

  #log(status: number): void {
    const ms = Math.round(performance.now() - this.#beganMs)
    const who = this.#caller.name
    logCall(this.#options.service.log, { req: this.#id, method: 'GET', route: ROUTE, status, ms, who }, true)
  }
}

/** The schema of the route checks the fields. */
function parseRequest(message: Buffer): Partial<Record<string, unknown>> {
  checkValueCount(countValues(message), ROUTE)
  try {
    const text = message.toString()
    const request: unknown = JSON.parse(text, rejectPrototypeKey)
    checkParsed(request, text)
    return Object(request) as Partial<Record<string, unknown>>
  } catch (cause) {
    throw new HivemindError(errorOf('HIVE_API_BAD_REQUEST', `first message: ${(cause as Error).message}`))
  }
}
