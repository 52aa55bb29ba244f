/**
 * The console on a loopback port, before the socket of an agent or a cluster elsewhere.
 *
 * Every account of this machine and every site in its browser can reach that port, and the socket behind it is an
 * admin. So each call needs a session that began with the secret of the link, a loopback name as its host (against DNS
 * rebinding), and no other origin.
 */
import { once } from 'node:events'
import type { IncomingMessage, Server, ServerResponse } from 'node:http'
import type { AddressInfo, Server as Listener } from 'node:net'
import { json } from 'node:stream/consumers'
import { errorOf, PATHS } from '@hivemind/api/internal'
import { type ErrorDetails, HivemindError } from '@hivemind/base'
import type { Credentials } from '../discovery/credentials.ts'
import { Sessions } from './sessions.ts'
import { Upstream } from './upstream.ts'

/** The allowed `Host` headers. Any port is accepted, because the browser may come through a tunnel. */
const LOOPBACK_HOST = /^(127\.0\.0\.1|localhost|\[::1\])(:\d{1,5})?$/
const FILE = /^\/(ui(\/([\w-]+\.\w+)?)?)?$/
const LOGIN_BYTES_MAX = 1_024
const CONNECTIONS_MAX = 512

export interface ProxyOptions {
  readonly addr: string
  readonly credentials: Credentials
  /** Whether the page gets all rights of the command, and not those of a viewer. */
  readonly writes: boolean
  /** A port of 127.0.0.1, where 0 chooses a free one; or a socket that listens there. */
  readonly listen: number | Listener
  /** With `writes`, a link works only once. This function then receives the next link. */
  readonly onLink?: (link: string) => void
}

export class ConsoleProxy {
  readonly #sessions = new Sessions()
  readonly #upstream: Upstream
  readonly #writes: boolean
  readonly #onLink: ProxyOptions['onLink']
  readonly #server: Server

  private constructor({ addr, credentials, writes, onLink }: ProxyOptions) {
    this.#upstream = new Upstream(addr, credentials)
    this.#writes = writes
    this.#onLink = onLink
    // Not imported: that would load a WebSocket client (14 MB).
    this.#server = process.getBuiltinModule('node:http').createServer((request, response) => {
      this.#answer(request, response).catch((error: unknown) => sendError(response, error))
    })
    this.#server.maxConnections = CONNECTIONS_MAX
  }

  /** @throws {HivemindError} HIVE_API_LISTEN, HIVE_API_ADDRESS */
  static async open(choices: ProxyOptions): Promise<ConsoleProxy> {
    const proxy = new ConsoleProxy(choices)
    const { listen } = choices
    proxy.#server.listen(typeof listen === 'number' ? { host: '127.0.0.1', port: listen } : listen)
    await once(proxy.#server, 'listening').catch((cause: Error) => {
      const hint = 'Choose another --port, or leave it out.'
      throw new HivemindError(errorOf('HIVE_API_LISTEN', cause.message, { hint }), { cause })
    })
    return proxy
  }

  /** The link to the console. Its secret is in the fragment, which a browser never sends. */
  get link(): string {
    return `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}/#${this.#sessions.login}`
  }

  close(): void {
    this.#server.close()
    this.#server.closeAllConnections()
    this.#upstream.close()
  }

  async #answer(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const { method, url = '', headers } = request
    const [path = ''] = url.split('?', 1)
    response.setHeader('x-content-type-options', 'nosniff')
    if (!LOOPBACK_HOST.test(headers.host ?? '')) throw forbidden('the host of the request is not a loopback address')
    if (method === 'GET' && FILE.test(path)) return await this.#upstream.forward(request, response, 'files')
    if (isFromOtherSite(request)) throw forbidden('this request came from a page on another site')
    if (method === 'POST' && path === PATHS.login.path) return await this.#signIn(request, response)
    const token = /^Bearer (\S+)$/.exec(headers.authorization ?? '')?.[1] ?? ''
    const session = this.#sessions.find(token)
    if (session === undefined) throw unauthenticated('this console needs the link printed by "hivemind ui"')
    if (method === 'POST' && path === PATHS.logout.path) {
      this.#sessions.end(token)
      return sendDone(response)
    }
    // The agent decides what a viewer may do. A write does not even reach it.
    if (method !== 'GET' && !this.#writes)
      throw forbidden('this console is read-only', 'For a console that can change the cluster: hivemind ui --write.')
    // Only a body with a length is passed on, and a call without its body would mean something else.
    if (headers['transfer-encoding'] !== undefined)
      throw new HivemindError(errorOf('HIVE_API_BAD_REQUEST', 'a body needs the header content-length'))
    await this.#upstream.forward(request, response, this.#writes ? 'write' : 'read', session)
  }

  async #signIn(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const isSmall = Number(request.headers['content-length']) <= LOGIN_BYTES_MAX
    const { login, hash } = Object(isSmall ? await json(request).catch(() => null) : null) as Record<string, unknown>
    const isWhole = typeof login === 'string' && typeof hash === 'string' && /^[0-9a-f]{64}$/.test(hash)
    if (!isWhole || !this.#sessions.begin(login, hash))
      throw unauthenticated('the link was already used, or belongs to another console')
    // A link that allows writes works only once. It stays in the history of the browser, and after a click it is also
    // in the browser's arguments, which every account can read.
    if (this.#writes) {
      this.#sessions.renewLogin()
      this.#onLink?.(this.link)
    }
    sendDone(response)
  }
}

/** Whether a page of another origin, even another local port, has sent the request. Only browsers say so. */
function isFromOtherSite({ headers: { host, origin, 'sec-fetch-site': site } }: IncomingMessage): boolean {
  return (origin !== undefined && origin !== `http://${host}`) || site === 'cross-site' || site === 'same-site'
}

const USE_LINK = 'Open the last link printed by "hivemind ui".'

const forbidden = (message: string, hint = USE_LINK): HivemindError =>
  new HivemindError(errorOf('HIVE_API_FORBIDDEN', message, { hint }))

const unauthenticated = (message: string): HivemindError =>
  new HivemindError(errorOf('HIVE_API_UNAUTHENTICATED', message, { hint: USE_LINK }))

/** The page expects JSON, as from an agent, and needs none of its fields. */
function sendDone(response: ServerResponse): void {
  response.writeHead(200, { 'content-type': 'application/json' }).end('{}')
}

function sendError(response: ServerResponse, error: unknown): void {
  if (response.headersSent) return void response.destroy()
  const {
    status,
    code,
    message: detail,
    hint
  }: ErrorDetails = error instanceof HivemindError
    ? error.details
    : errorOf('HIVE_API_BAD_REQUEST', (error as Error).message)
  response.writeHead(status, { 'content-type': 'application/problem+json', connection: 'close' })
  response.end(JSON.stringify({ status, code, detail, hint }))
}
