/** Raw connections to an agent's API, for what `@hivemind/api` would never send. */
import { once } from 'node:events'
import { connect as dial, type Socket } from 'node:net'
import { createInterface } from 'node:readline'
import { connect as dialTls } from 'node:tls'
import { CALLS_PATH, CALLS_PROTOCOL } from '@hivemind/api/internal'
import { freePort, type Node } from '../rig/index.ts'

export interface Port {
  readonly addr: string
  readonly certificate: string
}
export type Target = Port | { readonly socketPath: string }

export async function openPort({ client }: Node): Promise<Port> {
  const { item } = await client.call('https-set', { body: { on: true, listen: `127.0.0.1:${await freePort()}` } })
  return { addr: item.url, certificate: item.certificate }
}

export class Connection {
  readonly socket: Socket
  readonly #lines: AsyncIterator<string>

  constructor(target: Target) {
    this.socket =
      'socketPath' in target
        ? dial(target.socketPath)
        : dialTls({
            host: '127.0.0.1',
            port: Number(new URL(target.addr).port),
            ca: target.certificate,
            checkServerIdentity: () => undefined
          })
    this.socket.on('error', () => {})
    this.#lines = createInterface({ input: this.socket })
      .on('error', () => {})
      [Symbol.asyncIterator]()
  }

  get isOpen(): boolean {
    return !this.socket.closed
  }

  /** Send the head of a request. */
  begin(line: string, token: string, headers: Readonly<Record<string, string | number>> = {}): this {
    const all = Object.entries({ host: 'agent', authorization: `Bearer ${token}`, ...headers })
    this.socket.write(`${line} HTTP/1.1\r\n${all.map(([name, value]) => `${name}: ${value}\r\n`).join('')}\r\n`)
    return this
  }

  /** Announce an append of this size, and send nothing of it. */
  beginAppend(token: string, bytes: number, headers = {}): this {
    return this.begin('POST /v1/log', token, {
      'content-type': 'application/json',
      'content-length': bytes,
      ...headers
    })
  }

  /** Resolves when the system has taken the text, or the connection has closed. */
  async write(text: string | Buffer): Promise<void> {
    await new Promise(resolve => this.socket.write(text, resolve))
  }

  async line(): Promise<string> {
    const { value, done } = await this.#lines.next()
    if (done === true) throw new Error('the connection has closed')
    return value
  }

  /** Read the head of a response. */
  async status(): Promise<number> {
    const status = Number((await this.line()).split(' ')[1])
    while ((await this.line()) !== '');
    return status
  }

  async close(): Promise<void> {
    if (this.isOpen) await once(this.socket.destroy(), 'close')
  }
}

export const beginUpgrade = (target: Target, token: string): Connection =>
  new Connection(target).begin(`GET ${CALLS_PATH}`, token, { connection: 'Upgrade', upgrade: CALLS_PROTOCOL })

/** A connection of NDJSON RPC. */
export async function upgraded(target: Target, token: string): Promise<Connection> {
  const connection = beginUpgrade(target, token)
  const status = await connection.status()
  if (status !== 101) throw new Error(`the upgrade got the status ${status}`)
  return connection
}
