/**
 * The sockets on which every account of this machine can see how the cluster is. The agent writes one line of JSON to
 * each connection and closes it. It reads nothing, so no request can reach the API or a parser.
 */
import { chmodSync, mkdirSync } from 'node:fs'
import { createServer, type Socket } from 'node:net'
import { dirname } from 'node:path'
import { LITE_SOCKET_VARIABLE, SYSTEM_DATA_DIRECTORY, SYSTEM_LITE_SOCKET, servicesSocketOf } from '@hivemind/base'
import { settingOf } from '@hivemind/control'
import { AnonymousConnections } from '@hivemind/system'
import { isDeleted, listenUnix } from '../http/listeners/sockets.ts'
import type { Logger } from '../os/logging.ts'
import type { LocalNode } from '../status/local-node.ts'

/** A new connection closes the oldest one, so that an account cannot hold all places. */
const LIMITS = { connections: 64, ms: 3_000 } as const
/** However often accounts ask, the voters are asked only once in this time. */
const FRESH_MS = 1_000

/** @returns null for an agent that is not the machine's own, such as one of a lab */
export const liteSocketOf = (dataDirectory: string): string | null =>
  process.env[LITE_SOCKET_VARIABLE] || (dataDirectory === SYSTEM_DATA_DIRECTORY ? SYSTEM_LITE_SOCKET : null)

/** The list of instances can be long, so it has its own socket, and other commands neither fetch nor wait for it. */
export class LiteSockets {
  readonly #summary: LiteSocket
  readonly #services: LiteSocket

  constructor(node: LocalNode, log: Pick<Logger, 'warn'>) {
    this.#summary = new LiteSocket(node, log, async () => await (await import('./lite-summary.ts')).liteSummary(node))
    this.#services = new LiteSocket(node, log, async () => await (await import('./lite-summary.ts')).liteServices(node))
  }

  /** Never rejects: the agent also works without these sockets. */
  async start(path: string | null): Promise<void> {
    if (path !== null) await Promise.all([this.#summary.start(path), this.#services.start(servicesSocketOf(path))])
  }

  /** Listen again on a socket that was deleted. */
  async restore(): Promise<void> {
    await Promise.all([this.#summary.restore(), this.#services.restore()])
  }

  stop(): void {
    this.#summary.stop()
    this.#services.stop()
  }
}

class LiteSocket {
  readonly #node: LocalNode
  readonly #log: Pick<Logger, 'warn'>
  readonly #read: () => Promise<object>
  readonly #server = createServer({ pauseOnConnect: true }, socket => this.#answer(socket))
  readonly #connections = new AnonymousConnections(LIMITS)
  /** Null unless this agent has opened the socket, and still wants it. */
  #path: string | null = null
  #last: { readonly atMs: number; readonly json: Promise<string> } | null = null

  constructor(node: LocalNode, log: Pick<Logger, 'warn'>, read: () => Promise<object>) {
    this.#node = node
    this.#log = log
    this.#read = read
  }

  async start(path: string): Promise<void> {
    const warn = (error: unknown): void =>
      this.#log.warn({ path, error: String(error) }, 'other accounts cannot use hivemind-lite')
    try {
      if (mkdirSync(dirname(path), { recursive: true }) !== undefined) chmodSync(dirname(path), 0o755)
      await listenUnix(this.#server, path)
      if (this.#path === null) this.#server.on('error', warn).unref()
      this.#path = path
      chmodSync(path, 0o666)
    } catch (error) {
      warn(error)
    }
  }

  async restore(): Promise<void> {
    if (this.#path === null || !isDeleted(this.#path)) return
    this.#server.close()
    await this.start(this.#path)
  }

  stop(): void {
    this.#path = null
    this.#server.close()
  }

  #answer(socket: Socket): void {
    const close = (): void => void socket.destroy()
    this.#connections.add(socket.on('error', close))
    this.#json().then(json => socket.end(`${json}\n`, close), close)
  }

  /** While the setting is off the answer is `null`, so that the client can tell that from an agent that is down. */
  async #json(): Promise<string> {
    if (settingOf(this.#node.control(), 'lite.access') !== 'everyone') return 'null'
    const atMs = performance.now()
    if (this.#last === null || atMs - this.#last.atMs >= FRESH_MS)
      this.#last = { atMs, json: this.#read().then(made => JSON.stringify(made)) }
    return await this.#last.json
  }
}
