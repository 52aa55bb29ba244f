/** Passes TCP connections on, and counts their bytes in both directions. */
import { once } from 'node:events'
import { type AddressInfo, connect, createServer } from 'node:net'
import { pipeline } from 'node:stream'

export class CountingProxy {
  #bytes = 0
  readonly #server

  constructor (target: () => number) {
    this.#server = createServer(client => {
      const server = connect(target(), '127.0.0.1')
      for (const socket of [client, server]) socket.unref().on('data', chunk => { this.#bytes += chunk.length })
      pipeline(client, server, client, () => {})
    }).unref()
  }

  get port (): number { return (this.#server.address() as AddressInfo).port }

  async listen (): Promise<this> {
    await once(this.#server.listen(0, '127.0.0.1'), 'listening')
    return this
  }

  /** @returns the bytes that have passed during some work */
  async during (work: () => Promise<unknown>): Promise<number> {
    const before = this.#bytes
    await work()
    return this.#bytes - before
  }
}
