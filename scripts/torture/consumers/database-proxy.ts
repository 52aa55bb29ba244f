/** A TCP proxy between the roles and PostgreSQL, which can hold a statement back and lose its answer. */
import { once } from 'node:events'
import { connect, createServer, type Socket } from 'node:net'
import { text } from 'node:stream/consumers'
import { until } from '../../../test/support/until.ts'

const PORT = 5_432

/** Its sender never gets an answer. Either function ends the connection. */
export interface HeldStatement {
  readonly senderIp: string
  /** Let the database run it, even if the sender has ended. @returns the raw answer */
  readonly run: () => Promise<string>
  readonly drop: () => void
}

interface Trap { readonly words: string, held: HeldStatement | null }

export class DatabaseProxy {
  readonly #server = createServer({ noDelay: true }, client => this.#forward(client))
  readonly #traps = new Set<Trap>()

  async listen (host: string): Promise<void> {
    await once(this.#server.listen(PORT, host), 'listening')
  }

  close (): void { this.#server.close() }

  /** Hold back the next statement with these words. */
  async hold (words: string): Promise<HeldStatement> {
    const trap: Trap = { words, held: null }
    this.#traps.add(trap)
    return await until(`a statement with ${words}`, () => trap.held).finally(() => this.#traps.delete(trap))
  }

  #forward (client: Socket): void {
    const database = connect({ host: '127.0.0.1', port: PORT, noDelay: true })
    let withheld: Buffer[] | null = null
    for (const socket of [client, database]) socket.on('error', () => {}) // Each error is followed by `close`.
    database.on('close', () => client.destroy()).pipe(client)
    client.on('close', () => { if (withheld === null) database.destroy() })
    client.on('data', (chunk: Buffer) => {
      if (withheld !== null) return void withheld.push(chunk)
      const trap = [...this.#traps].find(({ words, held }) => held === null && chunk.includes(words))
      if (trap === undefined) return void database.write(chunk)
      const chunks = [chunk]
      withheld = chunks
      database.unpipe(client)
      trap.held = {
        senderIp: client.remoteAddress ?? '',
        run: () => text(database.end(Buffer.concat(chunks))),
        drop: () => void database.destroy()
      }
    })
  }
}
