/**
 * Loads the HTTP application with the first call, and creates the servers that answer with it.
 */
import type { IncomingMessage, Server, ServerResponse } from 'node:http'
import type { ServerOptions } from 'node:https'
import type { Duplex } from 'node:stream'
import { errorOf } from '@hivemind/api'
import { requestIdOf } from './access-log.ts'
import type { Application } from './application.ts'
import type { Transport } from './authentication.ts'
import { serveConsole } from './console-files.ts'
import { HttpsPort } from './https/port.ts'
import { problemOf } from '../status/problem-details.ts'
import type { HttpChoices } from './server.ts'
import type { Log } from '../os/logging.ts'

/** Not imported: importing reads all exports of `node:http`, which loads a WebSocket client (14 MB). */
const { createServer, STATUS_CODES } = process.getBuiltinModule('node:http')

const TIMEOUTS = {
  keepAliveTimeout: 60_000, headersTimeout: 10_000, requestTimeout: 30_000, connectionsCheckingInterval: 5_000
} as const

export class ApplicationLoader {
  readonly https: HttpsPort
  readonly #choices: HttpChoices
  readonly #stopping: AbortSignal
  readonly #transports = new WeakMap<IncomingMessage, Transport>()
  #loading: Promise<Application> | null = null
  /** Null before the first call. */
  loaded: Application | null = null

  constructor (choices: HttpChoices, stopping: AbortSignal) {
    this.#choices = choices
    this.#stopping = stopping
    const { directory, log } = choices
    this.https = new HttpsPort({ directory, log, serve: options => this.serve('https', options) })
  }

  load (): Promise<Application> {
    const transportOf = (request: IncomingMessage): Transport => this.#transports.get(request) ?? 'https'
    this.#loading ??= import('./application.ts')
      .then(one => one.openApplication(this.#choices, { https: this.https, transportOf }, this.#stopping))
      .then(opened => this.loaded = opened)
    return this.#loading
  }

  /** A server that answers with the application, and does not listen yet. */
  serve (transport: Transport, tls?: ServerOptions): Server {
    const { log } = this.#choices
    return server((request, response) => {
      if (serveConsole(request, response, { keepsConnection: transport !== 'https', log })) return
      this.#transports.set(request, transport)
      if (this.loaded !== null) return this.loaded.route(request, response)
      this.load().then(({ route }) => { route(request, response) }, error => { answerLoadError(error, response, log) })
    }, (request, socket, head) => {
      this.#transports.set(request, transport)
      this.load().then(({ upgrade }) => { upgrade(request, socket, head) }, () => { socket.destroy() })
    }, tls)
  }
}

function server (
  serve: (request: IncomingMessage, response: ServerResponse) => void,
  upgrade: (request: IncomingMessage, socket: Duplex, head: Buffer) => void,
  tls?: ServerOptions
): Server {
  const http = tls === undefined ? createServer(TIMEOUTS, serve)
    : process.getBuiltinModule('node:https').createServer({ ...TIMEOUTS, ...tls }, serve)
  http.on('clientError', answerInvalidHttp)
  http.on('upgrade', upgrade)
  return http
}

/** Answer a request that is not valid HTTP, if the connection is still open. */
function answerInvalidHttp (error: NodeJS.ErrnoException, socket: Duplex): void {
  if (!socket.writable || error.code === 'ECONNRESET') return void socket.destroy()
  const status = error.code === 'HPE_HEADER_OVERFLOW' ? 431 : error.code === 'ERR_HTTP_REQUEST_TIMEOUT' ? 408 : 400
  const details = {
    ...errorOf('HIVE_API_BAD_REQUEST', `the request is not valid HTTP: ${error.code ?? error.message}`),
    status
  }
  const body = JSON.stringify(problemOf(details, requestIdOf({ headers: {} })))
  const head = [
    `HTTP/1.1 ${status} ${STATUS_CODES[status]}`,
    'content-type: application/problem+json',
    `content-length: ${Buffer.byteLength(body)}`,
    'connection: close'
  ]
  socket.end(`${head.join('\r\n')}\r\n\r\n${body}`, () => socket.destroy())
}

/** Answer when the application cannot be loaded: the agent's files were replaced on disk while it runs. */
function answerLoadError (error: unknown, response: ServerResponse, log: Log): void {
  log.error({ error: String(error) }, 'the API cannot be loaded; restart the agent')
  const details = errorOf('HIVE_API_INTERNAL', `the API cannot be loaded: ${String(error)}`)
  response.writeHead(details.status, { 'content-type': 'application/problem+json', 'connection': 'close' })
  response.end(JSON.stringify(problemOf(details, requestIdOf({ headers: {} }))))
}
