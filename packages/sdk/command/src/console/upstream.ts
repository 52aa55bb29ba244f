/** Passes requests of a browser on to an agent, with the credentials of the command. */
import type { Agent, IncomingHttpHeaders, IncomingMessage, OutgoingHttpHeaders, ServerResponse } from 'node:http'
import { pipeline } from 'node:stream/promises'
import { type Endpoint, endpointOf } from '@hivemind/api/endpoint'
import { DEADLINE_HEADER, errorOf, READ_ONLY_HEADER } from '@hivemind/api/internal'
import { HivemindError } from '@hivemind/base'
import type { Credentials } from '../discovery/credentials.ts'

/** The only headers that are forwarded. Cookies, upgrades and the token of the page never reach the agent. */
const REQUEST_HEADERS = [
  'accept',
  'accept-encoding',
  'content-length',
  'content-type',
  'if-none-match',
  'last-event-id',
  DEADLINE_HEADER
]
/**
 * A response loses its hop-by-hop headers (RFC 9110, 7.6.1), and its cookies, which the browser would send to every
 * port of this host.
 */
const UNSENT_HEADERS: ReadonlySet<string> = new Set(['connection', 'keep-alive', 'transfer-encoding', 'set-cookie'])
/** Idle connections are closed earlier than the agent would close them, so that no request races with that. */
const IDLE_MS = 30_000

/** `files` has no token, `read` the rights of a viewer, and `write` all rights of the command. */
export type Rights = 'files' | 'read' | 'write'

export class Upstream {
  readonly #endpoint: Endpoint
  readonly #agent: Agent
  readonly #token: string | undefined

  /** @throws {HivemindError} HIVE_API_ADDRESS */
  constructor(addr: string, { token, certificate, proxy }: Credentials) {
    this.#endpoint = endpointOf(addr, certificate, proxy)
    this.#agent = this.#endpoint.agent({ keepAlive: true, timeout: IDLE_MS })
    this.#token = token
  }

  /**
   * @param ended - cuts the answer off
   * @throws {HivemindError} before anything was sent to the browser
   */
  async forward(
    request: IncomingMessage,
    response: ServerResponse,
    rights: Rights,
    ended?: AbortSignal
  ): Promise<void> {
    const answer = await this.#send(request, response, rights, ended)
    const { statusCode: status = 502, headers } = answer
    const error = errorIn(status, headers, rights)
    if (error !== null) {
      answer.destroy()
      throw error
    }
    const passed = Object.entries(headers).filter(([name]) => !UNSENT_HEADERS.has(name))
    response.writeHead(status, Object.fromEntries(passed))
    await pipeline(answer, response).catch(() => {}) // Either side may leave, which ends the other.
  }

  close(): void {
    this.#agent.destroy()
  }

  #send(
    request: IncomingMessage,
    response: ServerResponse,
    rights: Rights,
    signal: AbortSignal | undefined
  ): Promise<IncomingMessage> {
    const { promise, resolve, reject } = Promise.withResolvers<IncomingMessage>()
    const { method, url: path } = request
    const { options, request: send, name } = this.#endpoint
    const headers = this.#headersFor(request.headers, rights)
    const sent = send({ ...options, agent: this.#agent, method, path, headers, signal }, resolve)
    sent.on('error', cause =>
      reject(
        new HivemindError(errorOf('HIVE_AGENT_UNREACHABLE', `no agent answers: ${name}: ${cause.message}`), { cause })
      )
    )
    response.once('close', () => {
      if (!response.writableFinished) sent.destroy()
    })
    if (headers['content-length'] === undefined) sent.end()
    else request.pipe(sent)
    return promise
  }

  #headersFor(given: IncomingHttpHeaders, rights: Rights): OutgoingHttpHeaders {
    return {
      ...Object.fromEntries(Object.entries(given).filter(([name]) => REQUEST_HEADERS.includes(name))),
      host: this.#endpoint.hostHeader,
      ...(rights === 'write' ? {} : { [READ_ONLY_HEADER]: 'true' }),
      ...(rights === 'files' || this.#token === undefined ? {} : { authorization: `Bearer ${this.#token}` })
    }
  }
}

function errorIn(status: number, headers: IncomingHttpHeaders, rights: Rights): HivemindError | null {
  const isOld =
    rights === 'files'
      ? status === 401 || headers['content-type']?.startsWith('application/problem+json') === true
      : rights === 'read' && status < 400 && headers[READ_ONLY_HEADER] === undefined
  if (isOld) return noConsole()
  // The page would take a 401 for the end of its own session.
  return status !== 401
    ? null
    : new HivemindError(
        errorOf('HIVE_API_FORBIDDEN', 'the token of "hivemind ui" is no longer valid', {
          hint: 'Sign in with: hivemind auth login; then start hivemind ui again.'
        })
      )
}

const noConsole = (): HivemindError =>
  new HivemindError(
    errorOf('HIVE_API_NO_ROUTE', 'this agent has no console', { hint: 'Upgrade it, or connect to another node.' })
  )
