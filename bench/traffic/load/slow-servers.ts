/**
 * Web servers that take as long as the path of a request says (`/20` for 20 ms) and handle a number of requests at
 * once. They need no CPU time for that, so many of them run on one machine.
 */
import { createServer, type Server, type ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'

export class SlowServer {
  readonly #slots: number[]
  readonly #speed: number
  /** By the time when they are done. */
  readonly #running: Array<{ readonly doneAt: number; readonly answer: ServerResponse }> = []
  readonly #server: Server

  /** @param speed - 2 needs half the time */
  constructor(slots: number, speed: number) {
    this.#slots = Array.from({ length: slots }, () => 0)
    this.#speed = speed
    this.#server = createServer((asked, answer) => this.#handle(Number(asked.url?.split('/').at(-1)), answer))
  }

  async listen(): Promise<number> {
    await new Promise<void>(resolve => this.#server.listen(0, '127.0.0.1', resolve))
    return (this.#server.address() as AddressInfo).port
  }

  close(): void {
    this.#server.close().closeAllConnections()
  }

  /** In the slot that is free first. A late timer delays an answer, and not those after it. */
  #handle(ms: number, answer: ServerResponse): void {
    const freeAt = Math.min(...this.#slots)
    const doneAt = Math.max(performance.now(), freeAt) + ms / this.#speed
    this.#slots[this.#slots.indexOf(freeAt)] = doneAt
    const at = this.#running.findLastIndex(other => other.doneAt <= doneAt)
    this.#running.splice(at + 1, 0, { doneAt, answer })
    setTimeout(() => this.#answerUntil(doneAt), Math.max(1, doneAt - performance.now()))
  }

  /** In the order in which they are done, which timers do not keep when they are late. */
  #answerUntil(ms: number): void {
    while ((this.#running[0]?.doneAt ?? Number.POSITIVE_INFINITY) <= ms) this.#running.shift()?.answer.end()
  }
}
