/**
 * Sends the role's own HTTP requests: tests of instances, probes of other clusters, copies for shadows, and load tests.
 *
 * It is built on `node:http`, which sends the headers in the given order and adds only those that HTTP needs. That
 * matters because a copied or replayed request must reach an instance as the original did.
 */
import { readFileSync } from 'node:fs'
import { Agent, type IncomingMessage, type OutgoingHttpHeaders, request as plainRequest } from 'node:http'
import { Agent as SecureAgent, request as secureRequest } from 'node:https'
import { connect } from 'node:net'
import type { Duplex } from 'node:stream'
import { type ConnectionOptions, connect as connectSecurely, createSecureContext, type SecureContext } from 'node:tls'
import type { Endpoint } from '@hivemind/system'
import { CERTIFICATES } from './files.ts'
import type { Encryption } from './routes/encryption.ts'

type Address = Endpoint | { readonly socketPath: string }
type TlsOptions = Pick<ConnectionOptions, 'servername' | 'ca' | 'secureContext' | 'rejectUnauthorized'>

/** How a request reaches its server. */
export interface Transport {
  /** Absent if the agent knows the server, as a `LoadTestAgent` does. */
  readonly address?: Address
  /** Null or absent for plain HTTP. */
  readonly tls?: TlsOptions | null
  /** Keeps connections open between requests. Without an agent, the request gets a connection of its own. */
  readonly agent?: Agent | undefined
}

export interface HttpRequest {
  readonly method: string
  readonly path: string
  readonly headers?: OutgoingHttpHeaders
  readonly body?: Buffer | string | undefined
}

export interface SendOptions {
  /** Limits each attempt, up to the end of the response's body. */
  readonly timeoutMs?: number
  /** Limits the time in which no byte is sent or received. */
  readonly idleTimeoutMs?: number
  readonly signal?: AbortSignal
  readonly headerBytesMax?: number
  /**
   * A server may close an idle connection just when it is reused (RFC 9112, 9.3.1). This is called if a reused
   * connection fails before the response. It returns the transport for another attempt, or null to give up.
   */
  readonly retry?: (error: NodeJS.ErrnoException) => Transport | null
}

export interface HttpResponse {
  readonly status: number
  /** Has the headers. The caller must read or discard its body, or call `abort`. */
  readonly message: IncomingMessage
  /** The time until the headers arrived, with and without the handshakes of a new connection. */
  readonly totalMs: number
  readonly responseMs: number
  /** Resolves when the exchange is over, so that its connection is closed or free for another request. */
  readonly ended: Promise<'complete' | 'timeout' | 'broken off'>
  readonly abort: () => void
}

export class RequestTimeout extends Error {
  constructor(limitMs: number) {
    super(`no answer in ${limitMs} ms`)
  }
}

/**
 * Send a request, and resolve as soon as the headers of the response have arrived.
 *
 * @throws {RequestTimeout}, the error of the connection, or a TypeError for a request that Node refuses to send
 */
export function sendRequest(
  transport: Transport,
  request: HttpRequest,
  options: SendOptions = {}
): Promise<HttpResponse> {
  const { address, tls = null, agent = false } = transport
  const { method, path, headers, body } = request
  const { timeoutMs, idleTimeoutMs, signal, headerBytesMax, retry } = options
  return new Promise((resolve, reject) => {
    const startedMs = performance.now()
    const outgoing = (tls === null ? plainRequest : secureRequest)({
      ...address,
      ...tls,
      agent,
      method,
      path,
      headers,
      signal,
      timeout: idleTimeoutMs,
      maxHeaderSize: headerBytesMax
    })
    let connectedMs = startedMs
    let isSettled = false
    let hasTimedOut = false
    const expire = (limitMs: number): void => {
      hasTimedOut = true
      outgoing.destroy(new RequestTimeout(limitMs))
    }
    const timer = timeoutMs === undefined ? undefined : setTimeout(expire, timeoutMs, timeoutMs)
    if (idleTimeoutMs !== undefined) outgoing.on('timeout', () => expire(idleTimeoutMs))
    outgoing.on('socket', socket => {
      if (outgoing.reusedSocket) return
      socket.once(tls === null ? 'connect' : 'secureConnect', () => {
        connectedMs = performance.now()
      })
    })
    outgoing.on('response', message => {
      isSettled = true
      const nowMs = performance.now()
      message.on('error', () => {}) // The caller learns of it from `ended` or `readBody`.
      const ended: HttpResponse['ended'] = new Promise(end => {
        outgoing.on('close', () => end(hasTimedOut ? 'timeout' : message.complete ? 'complete' : 'broken off'))
      })
      const times = { totalMs: nowMs - startedMs, responseMs: nowMs - connectedMs }
      resolve({ status: message.statusCode ?? 0, message, ...times, ended, abort: () => outgoing.destroy() })
    })
    outgoing.on('error', error => {
      if (isSettled) return
      isSettled = true
      const next = outgoing.reusedSocket ? (retry?.(error) ?? null) : null
      if (next === null) reject(error)
      else resolve(sendRequest(next, request, options))
    })
    outgoing.on('close', () => {
      clearTimeout(timer)
      // Node reports neither a response nor an error if the server switches protocols without being asked.
      if (!isSettled) reject(Object.assign(new Error('socket hang up'), { code: 'ECONNRESET' }))
    })
    outgoing.end(body)
  })
}

/** @returns null for a body of more than `bytesMax` @throws when the body breaks off */
export async function readBody({ message }: HttpResponse, bytesMax = Infinity): Promise<Buffer | null> {
  const parts: Buffer[] = []
  let bytes = 0
  for await (const part of message as AsyncIterable<Buffer>) {
    bytes += part.length
    if (bytes > bytesMax) return null
    parts.push(part)
  }
  return Buffer.concat(parts)
}

/**
 * The options that check the certificate of an instance as nginx does; null for plain HTTP.
 *
 * @param trust - gives the trusted authorities; by default they are read from the system's file
 */
export function tlsOptionsOf(
  encryption: Encryption | null,
  trust = (): TlsOptions => ({ ca: readFileSync(CERTIFICATES) })
): TlsOptions | null {
  if (encryption === null) return null
  return encryption.name === null ? { rejectUnauthorized: false } : { servername: encryption.name, ...trust() }
}

/** Keeps connections to any number of servers open between requests. */
export class ConnectionPool {
  readonly #plain: Agent
  readonly #secure: SecureAgent
  readonly #authorities: string
  /** Parsing the authorities takes time and memory, so that is done once, and only for a checked connection. */
  #trusted: SecureContext | undefined

  /** `idleMs` closes unused connections, and `authorities` is the file with the trusted certificates. */
  constructor({ idleMs, authorities = CERTIFICATES }: { idleMs?: number; authorities?: string | undefined }) {
    const options = { keepAlive: true, ...(idleMs !== undefined && { timeout: idleMs }) }
    this.#plain = new Agent(options)
    this.#secure = new SecureAgent(options)
    this.#authorities = authorities
  }

  transportTo(address: Address, encryption: Encryption | null): Transport {
    const tls = tlsOptionsOf(encryption, () => {
      this.#trusted ??= createSecureContext({ ca: readFileSync(this.#authorities) })
      return { secureContext: this.#trusted }
    })
    return { address, tls, agent: tls === null ? this.#plain : this.#secure }
  }

  close(): void {
    this.#plain.destroy()
    this.#secure.destroy()
  }
}

/** The one server of a load test. */
export interface Destination extends Endpoint {
  /** Null for plain HTTP. */
  readonly tls: TlsOptions | null
  /** Whether a connection must begin with the PROXY protocol. */
  readonly proxyProtocol?: boolean
}

/** Keeps many connections to one server. It opens them itself, because the PROXY line must come before TLS. */
export class LoadTestAgent extends Agent {
  readonly #destination: Destination

  constructor(destination: Destination) {
    super({ keepAlive: true, maxFreeSockets: 1_024 })
    this.#destination = destination
  }

  override createConnection(): Duplex {
    const { host, port, tls, proxyProtocol } = this.#destination
    const socket = connect({ host, port, noDelay: true })
    if (proxyProtocol === true) socket.write('PROXY UNKNOWN\r\n')
    return tls === null ? socket : connectSecurely({ ...tls, host, socket })
  }
}
