/**
 * The HTTP server of the API: opens the listeners, passes their requests to the application, and shuts down gracefully.
 *
 * The application is loaded with the first call, so this file must not import fastify, zod or any handler. A call then
 * passes through `gate/` and `routing/` to its handler in `handlers/`, which works with `call/`.
 */
import type { IncomingMessage, Server, ServerResponse } from 'node:http'
import type { ServerOptions } from 'node:https'
import type { Duplex } from 'node:stream'
import { API_TIMES, errorOf, problemOf } from '@hivemind/api/internal'
import type { AuditLog } from '../audit/audit-log.ts'
import type { VoterAccess } from '../calls/peer-calls.ts'
import type { Handlers } from '../calls/table.ts'
import type { Log } from '../os/logging.ts'
import type { LocalNode } from '../status/local-node.ts'
import type { Application } from './application.ts'
import type { Listener } from './auth/authentication.ts'
import { valuesOf } from './call/delegation.ts'
import type { LoadLimits } from './gate/gate.ts'
import { serveConsole } from './listeners/console-files.ts'
import { HttpsPort } from './listeners/https-port.ts'
import type { SettingsDirectory } from './listeners/https-settings.ts'
import { PipelinedRequests } from './listeners/pipelining.ts'
import { isDeleted, listenTcp, listenUnix } from './listeners/sockets.ts'
import { requestIdOf } from './routing/access-log.ts'
import { endWithProblem } from './routing/raw-problem.ts'

export interface HttpOptions {
  readonly node: LocalNode
  /** In the data directory by default. */
  readonly socketPath?: string
  /** The data directory, which has the settings and the certificate of the HTTPS port. */
  readonly directory: SettingsDirectory
  /** Loopback only. Callers must send the token. For port 0 the system chooses a port. */
  readonly tcp?: { readonly host: string; readonly port: number; readonly token: string }
  readonly log: Log
  /** The audit log, which records refused calls. Tests may omit it. */
  readonly audit?: Pick<AuditLog, 'record'>
  /** Reaches the voters, which carry out the writes that this node may not make. Tests of a single node omit it. */
  readonly peers?: VoterAccess
  readonly limits?: LoadLimits
}

export interface HttpServer {
  readonly socketPath: string
  /** Null without TCP. */
  readonly tcpPort: number | null
  readonly https: Pick<HttpsPort, 'view'>
  readonly handlers: Handlers<'api' | 'https-port'>
  /** Listen again if the unix socket was deleted. Calls in progress go on. @throws {HivemindError} HIVE_API_LISTEN */
  restoreSocket(): Promise<void>
  /** Refuse new calls, end streams, wait up to `graceMs` for calls in progress, then close. */
  stop(graceMs?: number): Promise<void>
  /** Refuse new calls and close all connections, without touching the disk: the listener stays open. */
  cut(): void
}

/**
 * Serve the API.
 *
 * @throws {HivemindError} HIVE_API_LISTEN when a listener cannot be opened; then none stays open
 */
export async function startHttp(options: HttpOptions): Promise<HttpServer> {
  const { directory, socketPath = directory.file('agent.sock'), tcp } = options
  const stopping = new AbortController()
  const application = new ApplicationLoader(options, stopping.signal)
  const { https } = application
  const unix = application.serve({ transport: 'unix' })
  await listenUnix(unix, socketPath)
  const fixed = [unix]
  let tcpPort: number | null = null
  if (tcp !== undefined) {
    const second = application.serve({ transport: 'tcp' })
    fixed.push(second)
    tcpPort = await listenTcp(second, tcp.host, tcp.port).catch(async error => {
      await close(unix)
      throw error
    })
  }
  await https.start()
  const servers = (): readonly Server[] => (https.server === null ? fixed : [...fixed, https.server])
  let stopped: Promise<void> | null = null
  const stop = (graceMs = 5_000): Promise<void> => {
    stopped ??= stopAll(servers(), stopping, () => application.loaded, graceMs).finally(() =>
      application.loaded?.close()
    )
    https.stop()
    return stopped
  }
  const cut = (): void => {
    stopping.abort()
    for (const one of servers()) one.closeAllConnections()
    application.loaded?.cut()
  }
  const restoreSocket = async (): Promise<void> => {
    if (!stopping.signal.aborted && isDeleted(socketPath)) await listenUnix(unix.close(), socketPath)
  }
  const handlers: HttpServer['handlers'] = {
    api: (call, from, signal) =>
      valuesOf(
        application.load().then(app => app.answerDelegated(call, from)),
        signal
      ),
    'https-port': async () => (await import('./handlers/access/https.ts')).ownPort({ node: options.node, https })
  }
  return { socketPath, tcpPort, https, handlers, restoreSocket, stop, cut }
}

async function stopAll(
  servers: readonly Server[],
  stopping: AbortController,
  loaded: () => Application | null,
  graceMs: number
): Promise<void> {
  stopping.abort()
  const all = Promise.all(servers.map(close))
  // Idle connections are closed at once, the others when their calls are answered or the grace period is over.
  const sweep = setInterval(() => {
    if (loaded()?.gate.isIdle ?? true) for (const one of servers) one.closeIdleConnections()
  }, 10)
  const cut = setTimeout(() => {
    for (const one of servers) one.closeAllConnections()
    loaded()?.cut()
  }, graceMs)
  await all
  clearInterval(sweep)
  clearTimeout(cut)
}

const close = (one: Server): Promise<void> =>
  new Promise(resolve => {
    one.close(() => resolve())
  })

/** Not imported: importing reads all exports of `node:http`, which loads a WebSocket client (14 MB). */
const { createServer } = process.getBuiltinModule('node:http')

const TIMEOUTS = {
  keepAliveTimeout: 60_000,
  headersTimeout: 10_000,
  requestTimeout: API_TIMES.requestMs,
  connectionsCheckingInterval: 5_000,
  // TCP probes find a lost client whose stream is silent. Node sends ten of them, one in each second.
  keepAlive: true,
  keepAliveInitialDelay: 40_000
} as const

/** Creates the servers of all listeners, and loads the application when the first of them gets a call. */
class ApplicationLoader {
  readonly https: HttpsPort
  readonly #options: HttpOptions
  readonly #stopping: AbortSignal
  readonly #listeners = new WeakMap<IncomingMessage, Listener>()
  #loading: Promise<Application> | null = null
  /** Null before the first call. */
  loaded: Application | null = null

  constructor(options: HttpOptions, stopping: AbortSignal) {
    this.#options = options
    this.#stopping = stopping
    const { directory, log } = options
    this.https = new HttpsPort({
      directory,
      log,
      serve: (tls, closed) => this.serve({ transport: 'https', closed }, tls)
    })
  }

  load(): Promise<Application> {
    const listenerOf = (request: IncomingMessage): Listener => this.#listeners.get(request) ?? { transport: 'https' }
    this.#loading ??= import('./application.ts')
      .then(one => one.openApplication(this.#options, { https: this.https, listenerOf }, this.#stopping))
      .then(opened => (this.loaded = opened))
    return this.#loading
  }

  /** A server that answers with the application, and does not listen yet. */
  serve(listener: Listener, tls?: ServerOptions): Server {
    const { log } = this.#options
    const pipelined = new PipelinedRequests()
    return server(
      (request, response) => {
        if (!pipelined.admit(request, response)) return
        if (serveConsole(request, response, { keepsConnection: listener.transport !== 'https', log })) return
        this.#listeners.set(request, listener)
        if (this.loaded !== null) return this.loaded.route(request, response)
        this.load().then(
          ({ route }) => {
            route(request, response)
          },
          error => {
            answerLoadError(error, response, log)
          }
        )
      },
      (request, socket, head) => {
        this.#listeners.set(request, listener)
        socket.on('error', () => undefined) // Its `close` follows.
        this.load().then(
          ({ upgrade }) => {
            upgrade(request, socket, head)
          },
          () => {
            socket.destroy()
          }
        )
      },
      tls
    )
  }
}

function server(
  serve: (request: IncomingMessage, response: ServerResponse) => void,
  upgrade: (request: IncomingMessage, socket: Duplex, head: Buffer) => void,
  tls?: ServerOptions
): Server {
  const http =
    tls === undefined
      ? createServer(TIMEOUTS, serve)
      : process.getBuiltinModule('node:https').createServer({ ...TIMEOUTS, ...tls }, serve)
  http.on('clientError', answerInvalidHttp)
  http.on('upgrade', upgrade)
  return http
}

/** Answer a request that is not valid HTTP, if the connection is still open. */
function answerInvalidHttp(error: NodeJS.ErrnoException, socket: Duplex): void {
  if (!socket.writable || error.code === 'ECONNRESET') return void socket.destroy()
  const status = error.code === 'HPE_HEADER_OVERFLOW' ? 431 : error.code === 'ERR_HTTP_REQUEST_TIMEOUT' ? 408 : 400
  const details = {
    ...errorOf('HIVE_API_BAD_REQUEST', `the request is not valid HTTP: ${error.code ?? error.message}`),
    status
  }
  endWithProblem(socket, problemOf(details, requestIdOf({ headers: {} })))
}

/** Answer when the application cannot be loaded: the agent's files were replaced on disk while it runs. */
function answerLoadError(error: unknown, response: ServerResponse, log: Log): void {
  log.error({ error: String(error) }, 'the API cannot be loaded; restart the agent')
  const details = errorOf('HIVE_API_INTERNAL', `the API cannot be loaded: ${String(error)}`)
  response.writeHead(details.status, { 'content-type': 'application/problem+json', connection: 'close' })
  response.end(JSON.stringify(problemOf(details, requestIdOf({ headers: {} }))))
}
