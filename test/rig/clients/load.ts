/** Clients that send one request after the other to balancers, and count the answers by their text. */
import { globalAgent } from 'node:http'
import { setTimeout as pause } from 'node:timers/promises'
import { type Answer, send } from './http.ts'

const ANSWER_MS = 60_000

/** It reuses connections, as a browser does. */
export async function get(address: string, host: string, path = '/', method = 'GET', auth?: string): Promise<Answer> {
  const signal = AbortSignal.timeout(ANSWER_MS)
  return await send({ host: address, path, method, auth, headers: { host }, signal, agent: globalAgent })
}

export class Load {
  /** How often each text was the answer, whatever its status. */
  readonly answers = new Map<string, number>()
  readonly failures: string[] = []
  slowestMs = 0
  readonly #clients: ReadonlyArray<Promise<void>>
  #isStopped = false

  /** Half of the requests are POSTs, whose failures no balancer hides by a retry. */
  constructor(addresses: readonly string[], host: string, clientsEach = 1) {
    this.#clients = addresses.flatMap(address =>
      Array.from({ length: clientsEach }, async () => {
        for (let nth = 0; !this.#isStopped; nth++) await this.#send(address, host, nth % 2 === 0 ? 'GET' : 'POST')
      })
    )
  }

  get answered(): number {
    return [...this.answers.values()].reduce((sum, count) => sum + count, 0)
  }

  async #send(address: string, host: string, method: string): Promise<void> {
    const startMs = performance.now()
    const { status, body } = await get(address, host, '/', method).catch(error => ({ status: 0, body: String(error) }))
    this.slowestMs = Math.max(this.slowestMs, performance.now() - startMs)
    this.answers.set(body, (this.answers.get(body) ?? 0) + 1)
    if (status === 200) return
    this.failures.push(`${new Date().toISOString()} ${method} at ${address}: ${status} ${body.slice(0, 80)}`)
    await pause(100)
  }

  async stop(): Promise<void> {
    this.#isStopped = true
    await Promise.all(this.#clients)
  }
}
