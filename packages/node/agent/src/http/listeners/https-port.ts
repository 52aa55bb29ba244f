/**
 * The HTTPS port: the API for callers on other machines, who show an access token. It is off until an admin opens it
 * on a node.
 */
import type { Server } from 'node:http'
import type { ServerOptions } from 'node:https'
import type { AddressInfo } from 'node:net'
import type { SecureContext, TLSSocket } from 'node:tls'
import { pinProtocol } from '@hivemind/api/endpoint'
import { HivemindError, parseHostPort, withPort } from '@hivemind/base'
import { AnonymousConnections } from '@hivemind/system'
import type { Log } from '../../os/logging.ts'
import { certificatesIn, type KeyPair, pinOf, readKeyPair } from './https-certificate.ts'
import {
  formerHttpsSettings,
  type HttpsSettings,
  isWithin,
  networksOf,
  readHttpsSettings,
  type SettingsDirectory,
  wasTurnedOff,
  writeHttpsSettings
} from './https-settings.ts'
import { listenHttps } from './sockets.ts'

/** The delay before the port is opened again after a failure. An address, such as that of a VPN, may appear later. */
const RETRY_MS = 10_000
/** How often renewed certificate files are noticed. */
const RENEWAL_MS = 60_000
/** How long calls in progress get to finish when the port closes. */
const GRACE_MS = 5_000

const LIMITS = {
  minVersion: 'TLSv1.2',
  handshakeTimeout: 5_000,
  maxHeaderSize: 8 * 1024
} as const satisfies ServerOptions
/** Each connection takes a socket and some 50 kB. */
const CONNECTIONS_MAX = 2_048
/** For connections on which no valid token has arrived yet. */
const ANONYMOUS_LIMITS = { connections: 256, ms: 10_000 } as const

export interface HttpsPortOptions {
  readonly directory: SettingsDirectory
  readonly log: Log
  /** Create a server that answers API calls until `closed` is aborted, and then ends its upgraded connections. */
  readonly serve: (options: ServerOptions, closed: AbortSignal) => Server
}

/** The state of the port, as `hivemind agent https` shows it. */
export interface HttpsView extends HttpsSettings {
  /** PEM; empty while the port cannot be opened. */
  readonly certificate: string
  /** SHA-256 of the certificate in base64url; empty when clients should trust an authority instead. */
  readonly pin: string
  /** Why it is not open; empty when it is. */
  readonly problem: string
}

/** The certificate that the agent has made, and the entry of ALPN by which a client asks for it. */
interface OwnCertificate {
  readonly pem: string
  readonly protocol: string
  readonly context: SecureContext
}

interface Opened {
  readonly server: Server
  readonly settings: HttpsSettings
  readonly pair: KeyPair
  /** Set while `pair` comes from the files of an admin. */
  readonly own: OwnCertificate | null
}

export class HttpsPort {
  readonly #options: HttpsPortOptions
  readonly #anonymous = new AnonymousConnections(ANONYMOUS_LIMITS)
  readonly #closers = new WeakMap<Server, AbortController>()
  #opened: Opened | null = null
  /** Set while the port should be open and is not. */
  #failed: { readonly settings: HttpsSettings; readonly problem: string } | null = null
  #monitors: ReturnType<typeof networksOf> | null = null
  #timer: NodeJS.Timeout | undefined

  constructor(options: HttpsPortOptions) {
    this.#options = options
  }

  get server(): Server | null {
    return this.#opened?.server ?? null
  }

  get isTurnedOff(): boolean {
    return wasTurnedOff(this.#options.directory)
  }

  /** The present settings, or those from before the port was turned off; null if it has never had any. */
  get lastSettings(): HttpsSettings | null {
    return this.view() ?? formerHttpsSettings(this.#options.directory)
  }

  /** PEM of the certificate that only those clients get which have pinned it. */
  get ownCertificate(): string | null {
    return this.#opened?.own?.pem ?? null
  }

  /** Open the port if it is on. The agent works without it, so a problem is logged, and it tries again. */
  async start(): Promise<void> {
    const { directory, log } = this.#options
    let settings: HttpsSettings | null = null
    try {
      settings = readHttpsSettings(directory)
      if (settings !== null) await this.#open(settings)
    } catch (error) {
      if (!(error instanceof HivemindError)) throw error
      if (this.#failed?.problem !== error.message)
        log.warn({ code: error.code, hint: error.details.hint }, `the HTTPS port is closed: ${error.message}`)
      if (settings === null) return
      this.#failed = { settings, problem: error.message }
      this.#timer = setTimeout(() => void this.start(), RETRY_MS).unref()
    }
  }

  /**
   * Open the port with other settings, or close it with null, and remember that for the next start.
   *
   * @throws {HivemindError} HIVE_API_LISTEN, HIVE_API_CERTIFICATE; the port stays as it was
   */
  async set(settings: HttpsSettings | null): Promise<void> {
    const before = this.#opened
    if (settings !== null) await this.#open(settings)
    else this.stop()
    // On a full disk the settings cannot be written, but the old port must not stay open unseen.
    if (before !== null && before.server !== this.#opened?.server) this.#close(before.server)
    writeHttpsSettings(this.#options.directory, this.#opened?.settings ?? null)
  }

  /** Null when the port is off. */
  view(): HttpsView | null {
    if (this.#opened !== null) {
      const { settings, pair } = this.#opened
      return { ...settings, certificate: certificatesIn(pair.certificate), pin: pinOf(pair), problem: '' }
    }
    return this.#failed && { ...this.#failed.settings, certificate: '', pin: '', problem: this.#failed.problem }
  }

  /** Whether a caller may read metrics and health without a token. */
  isMonitor(address: string | undefined): boolean {
    return this.#monitors !== null && isWithin(this.#monitors, address)
  }

  /** The caller on a connection showed a valid token. */
  recognise(peer: Parameters<AnonymousConnections['recognise']>[0]): void {
    this.#anonymous.recognise(peer)
  }

  /** Stop the timers for retries and renewals, and forget the port. Closing its server is up to the caller. */
  stop(): void {
    clearTimeout(this.#timer)
    this.#opened = this.#failed = this.#monitors = null
  }

  async #open(settings: HttpsSettings): Promise<void> {
    const monitors = networksOf(settings.monitors)
    const pair = await readKeyPair(this.#options.directory, settings.files)
    const own = settings.files === null ? null : await this.#readOwnCertificate()
    const server =
      this.#opened?.settings.listen === settings.listen ? this.#opened.server : await this.#listen(settings, pair)
    secure(server, pair)
    this.stop()
    const { port } = server.address() as AddressInfo // The system has chosen it for port 0.
    const listen = withPort(parseHostPort(settings.listen).host, port)
    this.#opened = { server, settings: { ...settings, listen }, pair, own }
    this.#monitors = monitors
    if (settings.files !== null) this.#timer = setTimeout(() => void this.#renew(), RENEWAL_MS).unref()
  }

  /** The port opens without it, for example on a full disk. */
  async #readOwnCertificate(): Promise<OwnCertificate | null> {
    try {
      const pair = await readKeyPair(this.#options.directory, null)
      const { createSecureContext } = process.getBuiltinModule('node:tls')
      const context = createSecureContext({ cert: pair.certificate, key: pair.key })
      return { pem: certificatesIn(pair.certificate), protocol: pinProtocol(pinOf(pair)), context }
    } catch (error) {
      this.#options.log.warn({ error: String(error) }, "the HTTPS port cannot serve the agent's own certificate")
      return null
    }
  }

  async #listen({ listen }: HttpsSettings, { certificate: cert, key }: KeyPair): Promise<Server> {
    const closer = new AbortController()
    const ALPNCallback = negotiator(() => this.#opened?.own)
    const server = this.#options.serve({ ...LIMITS, cert, key, ALPNCallback }, closer.signal)
    this.#closers.set(server, closer)
    server.maxConnections = CONNECTIONS_MAX
    server.on('connection', socket => this.#anonymous.add(socket))
    server.on('tlsClientError', (_error, socket) => socket.destroy())
    await this.#bind(server, listen)
    return server
  }

  /**
   * Listen on an address. It may overlap with the present address, as 0.0.0.0 does with any other on the same port. In
   * that case the present server stops listening first, and listens again if the new address still fails.
   */
  async #bind(server: Server, listen: string): Promise<void> {
    const wanted = parseHostPort(listen)
    const before = this.#opened
    try {
      return await listenHttps(server, wanted)
    } catch (error) {
      const present = before === null ? null : parseHostPort(before.settings.listen)
      if (before === null || present === null || present.port !== wanted.port) throw error
      before.server.close() // Its connections stay.
      await listenHttps(server, wanted).catch(async again => {
        await listenHttps(before.server, present)
        throw again
      })
    }
  }

  #close(server: Server): void {
    this.#closers.get(server)?.abort()
    server.close()
    setTimeout(() => server.closeAllConnections(), GRACE_MS).unref()
  }

  /** Read the certificate files again. */
  async #renew(): Promise<void> {
    if (this.#opened === null) return
    const { settings } = this.#opened
    try {
      await this.#open(settings)
    } catch (error) {
      this.#options.log.warn({ error: String(error) }, 'the HTTPS port keeps its certificate: the files cannot be used')
      this.#timer = setTimeout(() => void this.#renew(), RENEWAL_MS).unref()
    }
  }
}

/** Choose HTTP/1.1, and show the agent's own certificate to a client that has pinned it. */
const negotiator = (findOwn: () => OwnCertificate | null | undefined): ServerOptions['ALPNCallback'] =>
  function (this: TLSSocket, { protocols }) {
    const own = findOwn()
    if (own && protocols.includes(own.protocol)) this.setKeyCert(own.context)
    return protocols.find(protocol => protocol === 'http/1.1')
  }

/** Replace the certificate of a server. Existing connections are not affected. */
const secure = (server: Server, { certificate: cert, key }: KeyPair): void =>
  (server as import('node:https').Server).setSecureContext({ cert, key, minVersion: LIMITS.minVersion })
