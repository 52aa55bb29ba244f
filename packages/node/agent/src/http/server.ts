/** The HTTP server of the API: opens the listeners, and shuts down gracefully. */
import type { Server } from 'node:http'
import type { AuditLog } from '../audit/audit-log.ts'
import type { Application } from './application.ts'
import { ApplicationLoader } from './application-loader.ts'
import { answerDelegated } from './delegation.ts'
import type { VoterAccess } from '../calls/peer-calls.ts'
import type { HttpsPort } from './https/port.ts'
import type { SettingsDirectory } from './https/settings.ts'
import { listenTcp, listenUnix } from './listeners.ts'
import type { LoadLimits } from './load-limits.ts'
import type { LocalNode } from '../status/local-node.ts'
import type { Log } from '../os/logging.ts'

export interface HttpChoices {
  readonly node: LocalNode
  /** In the data directory by default. */
  readonly socketPath?: string
  /** The data directory, which has the settings and the certificate of the HTTPS port. */
  readonly directory: SettingsDirectory
  /** Loopback only. Callers must send the token. For port 0 the system chooses a port. */
  readonly tcp?: { readonly host: string, readonly port: number, readonly token: string }
  readonly log: Log
  /** For refused calls; absent in tests without one. */
  readonly audit?: Pick<AuditLog, 'record'>
  /** Other agents; absent in tests without any. */
  readonly peers?: VoterAccess
  readonly limits?: LoadLimits
}

export interface HttpServer {
  readonly socketPath: string
  /** Null without TCP. */
  readonly tcpPort: number | null
  readonly https: Pick<HttpsPort, 'view'>
  /** Refuse new calls, end streams, wait up to `graceMs` for calls in progress, then close. */
  stop (graceMs?: number): Promise<void>
  /** Refuse new calls and close all connections, without touching the disk: the listener stays open. */
  cut (): void
}

/**
 * Serve the API.
 *
 * @throws {HivemindError} HIVE_API_LISTEN when a listener cannot be opened; then none stays open
 */
export async function startHttp (choices: HttpChoices): Promise<HttpServer> {
  const { directory, socketPath = directory.file('agent.sock'), tcp } = choices
  const stopping = new AbortController()
  const application = new ApplicationLoader(choices, stopping.signal)
  const { https } = application
  answerDelegated(choices.peers, async (call, from) =>
    await (await application.load()).answerDelegated(call, from))
  const unix = application.serve('unix')
  await listenUnix(unix, socketPath)
  const fixed = [unix]
  let tcpPort: number | null = null
  if (tcp !== undefined) {
    const second = application.serve('tcp')
    fixed.push(second)
    tcpPort = await listenTcp(second, tcp.host, tcp.port).catch(async error => {
      await close(unix)
      throw error
    })
  }
  await https.start()
  const servers = (): readonly Server[] => https.server === null ? fixed : [...fixed, https.server]
  let stopped: Promise<void> | null = null
  const stop = (graceMs = 5_000): Promise<void> => {
    stopped ??= stopAll(servers(), stopping, () => application.loaded, graceMs)
      .finally(() => application.loaded?.close())
    https.stop()
    return stopped
  }
  const cut = (): void => {
    stopping.abort()
    for (const one of servers()) one.closeAllConnections()
    application.loaded?.cut()
  }
  return { socketPath, tcpPort, https, stop, cut }
}

async function stopAll (
  servers: readonly Server[],
  stopping: AbortController,
  loaded: () => Application | null,
  graceMs: number
): Promise<void> {
  stopping.abort()
  const all = Promise.all(servers.map(close))
  // Idle connections are closed at once, the others when their calls are answered or the grace period is over.
  const sweep = setInterval(() => {
    if ((loaded()?.load.calls ?? 0) === 0) for (const one of servers) one.closeIdleConnections()
  }, 10)
  const cut = setTimeout(() => {
    for (const one of servers) one.closeAllConnections()
    loaded()?.cut()
  }, graceMs)
  await all
  clearInterval(sweep)
  clearTimeout(cut)
}

const close = (one: Server): Promise<void> => new Promise(resolve => { one.close(() => resolve()) })
