/**
 * A server to which services tell what happens to them, so that events have one order, and are known after their
 * container is gone. Services also wait for events here, which spares the suite from guessing how long a step takes.
 */
import { EventEmitter, once } from 'node:events'
import { createServer, type Socket } from 'node:net'
import { createInterface } from 'node:readline'
import { until } from '../rig/until.ts'

const PORT = 7000

export class Witness {
  readonly #events: string[] = []
  readonly #news = new EventEmitter()

  /** On all addresses of the test's network namespace. It keeps no process alive. */
  async listen(): Promise<void> {
    const server = createServer({ allowHalfOpen: true }, socket => this.#serve(socket.unref()))
    await once(server.listen(PORT, '0.0.0.0').unref(), 'listening')
  }

  /** @returns how often it has happened now */
  tell(event: string): number {
    this.#events.push(event)
    this.#news.emit(event)
    return this.count(event)
  }

  count(event: string): number {
    return this.#events.filter(one => one === event).length
  }

  /** The events that match, in their order. */
  story(pattern: RegExp): string {
    return this.#events.filter(event => pattern.test(event)).join(', ')
  }

  async heard(event: string): Promise<void> {
    await until(event, async () => this.count(event) > 0)
  }

  /** A request is the line `tell EVENT` or `await EVENT`. */
  #serve(socket: Socket): void {
    socket.on('error', () => {}) // Its container was killed.
    createInterface(socket)
      .on('error', () => {})
      .once('line', line => {
        const event = line.slice(line.indexOf(' ') + 1)
        if (line.startsWith('tell ')) socket.end(`${this.tell(event)}\n`)
        else if (this.count(event) > 0) socket.end()
        else this.#news.once(event, () => socket.end())
      })
  }
}
