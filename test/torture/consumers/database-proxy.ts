/** A TCP proxy between the roles and PostgreSQL, which can hold a statement back and lose its answer. */
import { once } from 'node:events'
import { connect, createServer, type Socket } from 'node:net'
import { text } from 'node:stream/consumers'
import { until } from '../../rig/until.ts'

const PORT = 5_432

/** Its sender never gets an answer. Either function ends the connection. */
export interface HeldStatement {
  readonly senderIp: string
  /** Let the database run it, even if the sender has ended. @returns the raw answer */
  readonly run: () => Promise<string>
  readonly drop: () => void
}

interface Trap {
  readonly words: string
  readonly user: string
  held: HeldStatement | null
}

export class DatabaseProxy {
  readonly #server = createServer({ noDelay: true }, client => void this.#forward(client))
  readonly #traps = new Set<Trap>()
  #delay: Promise<unknown> = Promise.resolve()

  async listen(host: string): Promise<void> {
    await once(this.#server.listen(PORT, host), 'listening')
  }

  close(): void {
    this.#server.close()
  }

  /** New connections reach the database only when this work has ended. */
  async delayConnections(work: () => Promise<unknown>): Promise<void> {
    const working = work()
    this.#delay = Promise.allSettled([working])
    await working
  }

  /** Hold back the next statement of a user with these words. */
  async hold(words: string, user = 'postgres'): Promise<HeldStatement> {
    const trap: Trap = { words, user, held: null }
    this.#traps.add(trap)
    return await until(`a statement with ${words}`, () => trap.held).finally(() => this.#traps.delete(trap))
  }

  async #forward(client: Socket): Promise<void> {
    client.on('error', () => {}) // Each error is followed by `close`.
    await this.#delay
    if (client.destroyed) return
    const database = connect({ host: '127.0.0.1', port: PORT, noDelay: true })
    let withheld: Buffer[] | null = null
    let startup: Buffer | undefined
    database.on('error', () => {})
    database.on('close', () => client.destroy()).pipe(client)
    client.on('close', () => {
      if (withheld === null) database.destroy()
    })
    client.on('data', (chunk: Buffer) => {
      if (withheld !== null) return void withheld.push(chunk)
      startup ??= chunk
      const trap = [...this.#traps].find(
        ({ words, user, held }) => held === null && chunk.includes(words) && startup?.includes(`user\0${user}\0`)
      )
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
