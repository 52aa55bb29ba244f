/** An HTTPS server before a local one, which can fail every third request as servers on the internet do. */
import { once } from 'node:events'
import { type IncomingMessage, request as plainRequest, type ServerResponse } from 'node:http'
import { createServer, type Server, type ServerOptions, request as secureRequest } from 'node:https'
import type { AddressInfo } from 'node:net'
import { buffer } from 'node:stream/consumers'

const FAULTS = [429, 503, 'cut'] as const
/** A cut request is carried out, and its connection ends in the middle of the answer. */
export type Fault = (typeof FAULTS)[number]

export class Front {
  /** The faults so far. */
  readonly faults: Fault[] = []
  /** Cuts the next POST out of turn. */
  cutsNextPost = false
  readonly #server: Server
  readonly #target: URL
  readonly #fails: boolean
  #requests = 0

  constructor(target: string, tls: ServerOptions, fails: boolean) {
    this.#target = new URL(target)
    this.#fails = fails
    this.#server = createServer(tls, (asked, answer) => {
      this.#answer(asked, answer).catch(() => answer.destroy())
    })
  }

  async listen(address: string): Promise<void> {
    await once(this.#server.listen(0, address), 'listening')
  }

  get port(): number {
    return (this.#server.address() as AddressInfo).port
  }

  get host(): string {
    return `${(this.#server.address() as AddressInfo).address}:${this.port}`
  }

  close(): void {
    this.#server.close().closeAllConnections()
  }

  #faultFor(method: string | undefined): Fault | undefined {
    if (this.cutsNextPost && method === 'POST') {
      this.cutsNextPost = false
      return 'cut'
    }
    return this.#fails && this.#requests++ % 3 === 0 ? FAULTS[this.faults.length % FAULTS.length] : undefined
  }

  async #answer(asked: IncomingMessage, answer: ServerResponse): Promise<void> {
    const { url: path, method, headers } = asked
    const fault = this.#faultFor(method)
    if (fault !== undefined) this.faults.push(fault)
    if (typeof fault === 'number') return void answer.writeHead(fault, { 'retry-after': '1' }).end()
    const send = this.#target.protocol === 'http:' ? plainRequest : secureRequest
    const sent = send(this.#target, { path, method, headers, agent: false, rejectUnauthorized: false })
    const [found] = (await once(asked.pipe(sent), 'response')) as [IncomingMessage]
    const body = await buffer(found)
    answer.writeHead(found.statusCode ?? 500, found.headers)
    if (fault === undefined) answer.end(body)
    else answer.write(body.subarray(0, body.length >> 1), () => answer.destroy())
  }
}
