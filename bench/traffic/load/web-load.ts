/** Sends web requests at given moments, whether earlier ones are answered or not, and measures them. */
import { Agent, request } from 'node:http'
import { setTimeout as delay } from 'node:timers/promises'

/** If this process gets no CPU for longer, later requests are postponed rather than sent together. */
const PAUSE_MS = 20

export const agent = new Agent({ keepAlive: true, maxSockets: Number.POSITIVE_INFINITY })

/** @returns milliseconds */
export async function measure(socketPath: string, host: string, path: string): Promise<number> {
  const startedAt = performance.now()
  return await new Promise((resolve, reject) => {
    request({ socketPath, path, agent, headers: { host } }, answer => {
      answer.resume().on('end', () => {
        if (answer.statusCode === 200) resolve(performance.now() - startedAt)
        else reject(new Error(`${path} was answered with ${answer.statusCode}`))
      })
    })
      .on('error', reject)
      .end()
  })
}

/** Yields each arrival at its moment. */
export async function* paced<Arrival extends { readonly atMs: number }>(
  arrivals: readonly Arrival[]
): AsyncGenerator<Arrival> {
  let startedAt = performance.now()
  for (const arrival of arrivals) {
    const waitMs = startedAt + arrival.atMs - performance.now()
    if (waitMs > 0) await delay(waitMs)
    else if (waitMs < -PAUSE_MS) startedAt -= waitMs
    yield arrival
  }
}
