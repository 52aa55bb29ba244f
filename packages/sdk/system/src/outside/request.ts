/**
 * One HTTP request to the outside, with the deadlines and the proxy that all of them share. Nothing here follows a
 * redirect or repeats a request, because only the caller knows whether that is safe.
 *
 * Node's `fetch` takes a proxy only for the whole process, which would include calls between nodes.
 */
import { once } from 'node:events'
import type { Agent, IncomingMessage } from 'node:http'
import type { AgentOptions } from 'node:https'
import type { Socket } from 'node:net'
import { buffer } from 'node:stream/consumers'
import { limitBytes } from '../transfer.ts'
import { namingProxy, proxyFor } from './proxy.ts'

/** A server or a proxy that sends nothing for so long has stopped. */
const IDLE_MS = 60_000
const ANSWER_MIB_MAX = 32

type Trust = Pick<AgentOptions, 'ca' | 'secureContext'>

export interface OutsideRequest extends Trust {
  readonly method?: string
  readonly headers?: Readonly<Record<string, string>>
  readonly body?: string | undefined
  readonly signal?: AbortSignal | undefined
}

/** An import would evaluate all exports of node:http, including a WebSocket client (14 MB). */
const moduleFor = ({ protocol }: URL): typeof import('node:http') | typeof import('node:https') =>
  protocol === 'http:' ? process.getBuiltinModule('node:http') : process.getBuiltinModule('node:https')

/** The connection settings for a URL, for a library that sends its own requests. */
export function agentFor(url: URL, trust: Trust = {}): Agent {
  const proxy = proxyFor(url)
  const { Agent } = moduleFor(url)
  return new Agent({ ...trust, timeout: IDLE_MS, proxyEnv: { HTTP_PROXY: proxy, HTTPS_PROXY: proxy } })
}

/** @returns the response as soon as its headers have come. The caller reads or destroys it. */
export async function requestOutside(url: URL, request: OutsideRequest): Promise<IncomingMessage> {
  const proxy = proxyFor(url)
  return await send(url, request).catch((error: Error & { readonly code?: unknown; readonly statusCode?: number }) => {
    const isCancelled = request.signal?.aborted === true && error.name !== 'TimeoutError'
    if (proxy === undefined || isCancelled) throw error
    const { message, code, statusCode } = error
    throw Object.assign(new Error(namingProxy(proxy, message)), { code, statusCode })
  })
}

async function send(
  url: URL,
  { method = 'GET', headers, body, signal, ...trust }: OutsideRequest
): Promise<IncomingMessage> {
  const request = moduleFor(url).request(url, {
    method,
    headers: { 'user-agent': 'hivemind', ...headers },
    signal,
    agent: agentFor(url, trust)
  })
  request.on('error', () => {}) // Once the response has begun, it reports the same error.
  // While a request waits for the tunnel of a proxy, it reports neither its signal nor a timeout.
  const waiting = AbortSignal.any([AbortSignal.timeout(IDLE_MS), ...(signal === undefined ? [] : [signal])])
  try {
    const [response] = (await once(request.end(body), 'response', { signal: waiting })) as [IncomingMessage]
    request.on('timeout', () => response.destroy(silence()))
    return response
  } catch (error) {
    request.destroy()
    signal?.throwIfAborted()
    if (waiting.aborted) throw silence()
    // With several addresses, only the error of each has a message.
    if (error instanceof AggregateError) error.message = error.errors.map(({ message }: Error) => message).join(', ')
    throw error
  }
}

/**
 * Ask a proxy for a connection (RFC 9110, section 9.3.6).
 *
 * @param target - `HOST:PORT`
 * @throws with a `statusCode` if the proxy refuses
 */
export async function openTunnel(proxy: string, target: string, signal: AbortSignal): Promise<Socket> {
  const url = new URL(proxy)
  const login = Buffer.from(decodeURIComponent(`${url.username}:${url.password}`)).toString('base64')
  const headers = { host: target, ...(url.username !== '' && { 'proxy-authorization': `Basic ${login}` }) }
  // Without a name of its own, the certificate of the proxy would be compared with the header Host.
  const host = url.hostname.replace(/^\[|\]$/g, '')
  const servername = process.getBuiltinModule('node:net').isIP(host) === 0 ? host : ''
  const options = { method: 'CONNECT', path: target, headers, servername, signal, agent: false }
  const request = moduleFor(url).request(url.origin, options)
  const [{ statusCode = 0 }, socket] = (await once(request.end(), 'connect')) as [IncomingMessage, Socket]
  if (statusCode >= 200 && statusCode <= 299) return socket
  socket.destroy()
  const meaning = statusCode === 401 || statusCode === 407 ? ', so check its user and password' : ''
  throw Object.assign(new Error(`the proxy answered ${statusCode}${meaning}`), { statusCode })
}

const silence = (): Error =>
  Object.assign(new Error(`the server has sent nothing for ${IDLE_MS / 1_000} seconds`), { code: 'ETIMEDOUT' })

/** Like `fetch`, for the answer of an API, which is read whole. */
export async function fetchOutside(url: string, request: OutsideRequest): Promise<Response> {
  const response = await requestOutside(new URL(url), request)
  const tooLong = (): Error => new Error(`it is larger than ${ANSWER_MIB_MAX} MiB`)
  const body = await buffer(limitBytes(response, ANSWER_MIB_MAX * 1_048_576, tooLong)).catch((error: Error) => {
    throw new Error(`the response is incomplete: ${error.message}`)
  })
  const headers = Object.fromEntries(Object.entries(response.headers).map(([name, value]) => [name, String(value)]))
  return new Response(body.length === 0 ? null : body, { status: response.statusCode ?? 0, headers })
}
