/**
 * The CA pebble behind a proxy of ours, which counts its orders, and can hold back or fail requests, be away, or add
 * ARI (RFC 9773), which Debian's pebble lacks. By default, everything listens on 127.0.0.1.
 */
import { type ChildProcess, execFileSync, spawn, spawnSync } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import type { IncomingMessage, ServerResponse } from 'node:http'
import { createServer, request, type Server } from 'node:https'
import { join } from 'node:path'
import { buffer, json } from 'node:stream/consumers'
import { freePort } from '../ports.ts'
import { until } from '../until.ts'

export const hasPebble = spawnSync('pebble', ['-version']).error === undefined

const RENEWAL_INFO = '/renewal-info/'

export interface RenewalAnswer {
  readonly status?: number
  readonly retryAfter?: string
  readonly body: unknown
}

/** An answer in place of pebble's, or a cut of the connection before pebble gets the request, or within its answer. */
export type Fault = RenewalAnswer | 'cut' | 'cut-answer'

/** For nodes on other hosts of a test's own network. */
export interface RemoteUse {
  /** Where the proxy and the name server listen. */
  readonly address: string
  /** The address to which all names lead. */
  readonly balancer: string
  /** The proxy's key and certificate, in PEM. */
  readonly credentials: { readonly key: string; readonly cert: string }
  /** Makes the chain that a client gets in place of pebble's. */
  readonly reissue: (chain: string) => string
}

export class Pebble {
  readonly caFile: string
  /** The one that the CA asks, as ADDRESS:PORT. */
  nameServer = ''
  /** Orders that were placed. */
  orders = 0
  /** Answers requests for renewal information; null for a CA without ARI. */
  renewalInfo: ((id: string) => RenewalAnswer) | null = null
  fault: (path: string) => Fault | null = () => null
  /** The field `replaces` of the orders that had it. One that is here already is refused. */
  readonly replaced: string[] = []
  readonly #keyFile: string
  readonly #directory: string
  readonly #remote: RemoteUse | undefined
  readonly #address: string
  readonly #children: ChildProcess[] = []
  #proxy: Server | null = null
  #port = 0
  #pebblePort = 0
  #management = 0
  /** Requests for such paths wait until `release`. */
  #held: RegExp | null = null
  #waiting: Array<() => void> = []

  constructor(directory: string, remote?: RemoteUse) {
    this.#remote = remote
    this.#address = remote?.address ?? '127.0.0.1'
    this.#directory = directory
    this.caFile = join(directory, 'ca.crt')
    this.#keyFile = join(directory, 'ca.key')
  }

  get url(): string {
    return `https://${this.#address}:${this.#port}/dir`
  }

  /** Requests that are held back. */
  get waiting(): number {
    return this.#waiting.length
  }

  /**
   * @param httpPort - where the CA looks for answers to its challenges
   * @param nameServer - that it asks, as ADDRESS:PORT; by default all names lead to 127.0.0.1
   */
  async start(httpPort: number, nameServer?: string): Promise<void> {
    const words = ['req', '-x509', '-newkey', 'rsa:2048', '-nodes', '-days', '2', '-subj', '/CN=127.0.0.1']
    const name = ['-addext', 'subjectAltName=IP:127.0.0.1', '-keyout', this.#keyFile, '-out', this.caFile]
    execFileSync('openssl', [...words, ...name], { stdio: 'ignore' })
    this.#port = await freePort()
    this.#pebblePort = await freePort()
    this.#management = await freePort()
    const config = {
      listenAddress: `127.0.0.1:${this.#pebblePort}`,
      managementListenAddress: `127.0.0.1:${this.#management}`,
      certificate: this.caFile,
      privateKey: this.#keyFile,
      httpPort,
      tlsPort: httpPort
    }
    const file = join(this.#directory, 'pebble.json')
    writeFileSync(file, JSON.stringify({ pebble: config }))
    this.nameServer = nameServer ?? (await this.#startNameServer())
    this.#spawn('pebble', ['-config', file, '-dnsserver', this.nameServer])
    await this.open()
    await until('pebble', async () => (await this.root()).includes('BEGIN CERTIFICATE'))
  }

  async #startNameServer(): Promise<string> {
    const address = `${this.#address}:${await freePort()}`
    const management = `127.0.0.1:${await freePort()}`
    const off = ['-http01', '', '-https01', '', '-tlsalpn01', '', '-defaultIPv6', '']
    const target = ['-defaultIPv4', this.#remote?.balancer ?? '127.0.0.1']
    this.#spawn('pebble-challtestsrv', [...off, ...target, '-dns01', address, '-management', management])
    return address
  }

  #spawn(command: string, words: readonly string[]): void {
    const env = { ...process.env, PEBBLE_VA_NOSLEEP: '1', PEBBLE_AUTHZREUSE: '0' }
    this.#children.push(spawn(command, words, { stdio: 'ignore', env }))
  }

  /** Answer requests again. */
  async open(): Promise<void> {
    const key = readFileSync(this.#keyFile)
    const cert = readFileSync(this.caFile)
    this.#proxy = createServer(this.#remote?.credentials ?? { key, cert }, (asked, answer) => {
      this.#answer(asked, answer).catch(() => answer.destroy())
    })
    await new Promise<void>(resolve => this.#proxy?.listen(this.#port, this.#address, resolve))
  }

  async #answer(asked: IncomingMessage, answer: ServerResponse): Promise<void> {
    const { url = '', method, headers } = asked
    const body = await buffer(asked)
    if (this.#held?.test(url) === true) await new Promise<void>(resolve => this.#waiting.push(resolve))
    const fault = this.fault(url)
    if (fault === 'cut') return void answer.destroy()
    if (fault !== null && fault !== 'cut-answer') return send(answer, fault)
    const replaces = url.startsWith('/order-plz') ? replacesIn(body) : undefined
    if (replaces !== undefined && this.replaced.includes(replaces))
      return send(answer, {
        status: 409,
        body: { type: 'urn:ietf:params:acme:error:alreadyReplaced', detail: 'again' }
      })
    if (url.startsWith(RENEWAL_INFO) && this.renewalInfo !== null)
      return send(answer, this.renewalInfo(url.slice(RENEWAL_INFO.length)))
    // pebble builds its addresses from the host of the request, which is ours.
    const target = { host: '127.0.0.1', port: this.#pebblePort, path: url, method, headers, rejectUnauthorized: false }
    const found = await new Promise<IncomingMessage>((resolve, reject) =>
      request(target, resolve).on('error', reject).end(body)
    )
    if (url === '/dir' && this.renewalInfo !== null)
      return send(answer, {
        body: { ...((await json(found)) as object), renewalInfo: new URL(RENEWAL_INFO, this.url) }
      })
    if (url.startsWith('/order-plz') && found.statusCode === 201) {
      // It refuses some nonces on purpose.
      this.orders++
      if (replaces !== undefined) this.replaced.push(replaces)
    }
    if (this.#remote !== undefined && url.startsWith('/certZ/') && found.statusCode === 200) {
      const { 'content-length': _length, ...kept } = found.headers
      return void answer.writeHead(200, kept).end(this.#remote.reissue(String(await buffer(found))))
    }
    answer.writeHead(found.statusCode ?? 500, found.headers)
    if (fault === 'cut-answer') answer.write((await buffer(found)).subarray(0, 10), () => answer.destroy())
    else found.pipe(answer)
  }

  /** Refuse connections. */
  async close(): Promise<void> {
    const closed = new Promise(resolve => this.#proxy?.close(resolve))
    this.#proxy?.closeAllConnections()
    await closed
  }

  /** Hold back requests. @returns resolves when one waits */
  async hold(path: RegExp): Promise<void> {
    this.#held = path
    await until(`a request for ${path}`, async () => this.#waiting.length > 0)
  }

  release(): void {
    this.#held = null
    for (const resolve of this.#waiting.splice(0)) resolve()
  }

  /** The root certificate, by which clients check those of the CA. */
  async root(): Promise<string> {
    return await new Promise((resolve, reject) => {
      const target = { host: '127.0.0.1', port: this.#management, path: '/roots/0', rejectUnauthorized: false }
      request(target, answer => {
        let text = ''
        answer
          .setEncoding('utf8')
          .on('data', part => {
            text += part
          })
          .on('end', () => resolve(text))
      })
        .on('error', reject)
        .end()
    })
  }

  async stop(): Promise<void> {
    this.release()
    if (this.#proxy?.listening === true) await this.close()
    await Promise.all(
      this.#children.map(async child => {
        if (child.exitCode !== null) return
        const ended = new Promise(resolve => child.on('exit', resolve))
        child.kill('SIGKILL')
        await ended
      })
    )
  }
}

function replacesIn(body: Buffer): string | undefined {
  const { payload } = JSON.parse(String(body)) as { readonly payload: string }
  return (JSON.parse(String(Buffer.from(payload, 'base64url'))) as { readonly replaces?: string }).replaces
}

function send(answer: ServerResponse, { status = 200, retryAfter, body }: RenewalAnswer): void {
  const wait = retryAfter === undefined ? {} : { 'retry-after': retryAfter }
  answer.writeHead(status, { 'content-type': 'application/json', ...wait }).end(JSON.stringify(body))
}
