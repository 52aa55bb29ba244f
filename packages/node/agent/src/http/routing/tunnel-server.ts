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
import type { Problem, Reply } from '@hivemind/api'
import { API_LIMITS, errorOf, problemOf } from '@hivemind/api/internal'
import { HivemindError } from '@hivemind/base'
import { SILENCE_MS, type TunnelOffer } from '@hivemind/system/tunnel'
import { createWebSocketStream, type WebSocket, WebSocketServer } from 'ws'
import { connectToRole, relay } from '../../calls/tunnel-relay.ts'
import { runInSlices } from '../../os/slices.ts'
import { type Caller, claimantOf, hostOf, localTokenHolder } from '../auth/authentication.ts'
import { findMember } from '../call/lookups.ts'
import type { Admission } from '../gate/admission.ts'
import { RECHECK_MS, UNAUTHENTICATED_MS } from '../gate/gate.ts'
import { readBody } from '../gate/json-input.ts'
import { logCall, requestIdOf } from './access-log.ts'
import { auditError, detailsOf } from './failed-calls.ts'
import { endWithProblem } from './raw-problem.ts'
import { carryOut, parseDeadline, type WayIn } from './router.ts'

const ROUTE = 'role-ask'
/** The time for the first message, during which the connection holds a part of the budget for bodies. */
const FIRST_MESSAGE_MS = 10_000
const server = new WebSocketServer({
  noServer: true,
  clientTracking: false,
  maxPayload: API_LIMITS.tunnelMessageBytesMax,
  // Each piece of an unfinished message takes some hundred bytes. A message in packets of 512 bytes still fits.
  maxBufferedChunks: 512,
  maxFragments: 512
})

export class TunnelConnection {
  readonly #options: WayIn
  readonly #request: IncomingMessage
  readonly #caller: Caller
  readonly #id: string
  readonly #beganMs = performance.now()
  readonly #closed = new AbortController()
  #hasAsked = false

  constructor(options: WayIn, request: IncomingMessage) {
    this.#options = options
    this.#request = request
    this.#caller = options.gate.callerOf(request)
    this.#id = requestIdOf(request)
  }

  /** Upgrade the connection, or answer with a problem. */
  async accept(head: Buffer): Promise<void> {
    const { socket } = this.#request
    if (socket.destroyed) return
    let admission: Admission
    try {
      admission = this.#admit()
    } catch (error) {
      const problem = this.#refusal(error)
      if (problem.status === 401) await sleep(Math.max(0, UNAUTHENTICATED_MS - (performance.now() - this.#beganMs)))
      return endWithProblem(socket, problem)
    }
    this.#watch()
    server.handleUpgrade(this.#request, socket, head, client => void this.#serve(client, admission))
  }

  /** Until the tunnel is open, it also counts as a call with a body. */
  #admit(): Admission {
    const { gate } = this.#options
    const request = this.#request
    const caller = this.#caller
    const bytes = API_LIMITS.tunnelMessageBytesMax
    const admission = gate.admitCall({ caller, route: ROUTE, bytes, request })
    request.socket.once('close', () => admission.end())
    // Browsers let every site open a WebSocket, and always name that site. Not even the console needs a tunnel.
    if (request.headers.origin !== undefined) {
      const hint = 'Use the command line, or a client that sends no Origin header.'
      throw new HivemindError(errorOf('HIVE_API_FORBIDDEN', 'a web page may not open a tunnel', { hint }))
    }
    gate.admitConnection(caller, request)
    request.socket.once('close', gate.openStream(caller))
    return admission
  }

  /** Cut the connection when the gate says so, the agent stops, or the client is lost or late. */
  #watch(): void {
    const { socket } = this.#request
    const { gate, service } = this.#options
    const { tokens, tickMs, stopping } = service
    const unwatch = gate.watch(this.#holder(), this.#request, () => socket.destroy())
    let bytesRead = 0
    let silentMs = 0
    let ageMs = 0
    const timer = setInterval(() => {
      silentMs = socket.bytesRead === bytesRead ? silentMs + RECHECK_MS : 0
      bytesRead = socket.bytesRead
      ageMs += RECHECK_MS
      const isLate = this.#hasAsked ? silentMs > SILENCE_MS : ageMs >= FIRST_MESSAGE_MS
      if (isLate || tokens.hasLapsed(this.#caller, tickMs)) socket.destroy()
    }, RECHECK_MS).unref()
    stopping.addEventListener('abort', () => socket.destroy(), { signal: this.#closed.signal })
    socket.once('close', () => {
      unwatch()
      clearInterval(timer)
      this.#closed.abort()
    })
  }

  /** On the socket of a node that does not vote, it is the token that permits a tunnel to another node. */
  #holder(): Caller {
    const { node } = this.#options.service
    const { isLocal, token } = this.#caller
    const { voters, members } = node.control()
    const { self } = node.view()
    if (isLocal !== true || token === '' || voters.includes(self)) return this.#caller
    // A token that this node does not know yet is watched too.
    return { ...localTokenHolder(node, token), shown: { token, address: hostOf(members.get(self)) } }
  }

  async #serve(client: WebSocket, admission: Admission): Promise<void> {
    const { signal } = this.#closed
    let params: unknown
    client.on('error', () => client.terminate())
    try {
      const [message] = (await once(client, 'message', { signal })) as [Buffer]
      this.#hasAsked = true
      // The schema of the route checks the fields.
      const asked = Object(await admission.during(() => runInSlices(readBody(message, ROUTE, admission)))) as Partial<
        Record<string, unknown>
      >
      const { role: name, ask, input, on, deadlineMs } = asked
      params = { name, ask }
      const { node, ticket } = await admission.during(() => this.#ask(params, { input, on }, deadlineMs))
      const toRole = await this.#connect(node, ticket)
      client.send(JSON.stringify({ node }))
      relay(createWebSocketStream(client), toRole)
      if (signal.aborted) toRole.destroy()
      admission.end()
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
    return await peers.calls.tunnel(claimantOf(this.#caller), id, ticket, signal)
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
