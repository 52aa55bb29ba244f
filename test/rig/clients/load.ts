/** Clients that send one request after the other to balancers, and count the answers by their text. */
import { once } from 'node:events'
import { type IncomingMessage, request } from 'node:http'
import { text } from 'node:stream/consumers'
import { setTimeout as pause } from 'node:timers/promises'

const ANSWER_MS = 60_000

export async function get(
  address: string,
  host: string,
  path = '/',
  method = 'GET',
  auth?: string
): Promise<{ readonly status: number; readonly body: string }> {
  const signal = AbortSignal.timeout(ANSWER_MS)
  const asked = request({ host: address, path, method, auth, headers: { host }, signal })
  const [answer] = (await once(asked.end(), 'response').catch((cause: Error) => {
    throw asked.reusedSocket ? new Error(`${cause.message}, on a reused connection`, { cause }) : cause
  })) as [IncomingMessage]
  return { status: answer.statusCode ?? 0, body: await text(answer) }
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
