/** Passes TCP connections on, and counts their bytes in both directions. */
import { once } from 'node:events'
import { type AddressInfo, connect, createServer } from 'node:net'

export class CountingProxy {
  #bytes = 0
  readonly #server

  constructor(target: () => number) {
    // When one end closes, the other still gets all that is on its way.
    this.#server = createServer({ allowHalfOpen: true }, client => {
      const server = connect({ port: target(), host: '127.0.0.1', allowHalfOpen: true })
      for (const socket of [client, server])
        socket.unref().on('data', chunk => {
          this.#bytes += chunk.length
        })
      client.on('error', () => server.destroy()).pipe(server)
      server.on('error', () => client.destroy()).pipe(client)
    }).unref()
  }

  get port(): number {
    return (this.#server.address() as AddressInfo).port
  }

  async listen(): Promise<this> {
    await once(this.#server.listen(0, '127.0.0.1'), 'listening')
    return this
  }

  /** @returns the bytes that have passed during some work */
  async during(work: () => Promise<unknown>): Promise<number> {
    const before = this.#bytes
    await work()
    return this.#bytes - before
  }
}
