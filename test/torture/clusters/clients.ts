/** Clients that come at random times whatever the answers do, half of them with a POST. */
import { once } from 'node:events'
import { Agent, type IncomingMessage, request } from 'node:http'
import { text } from 'node:stream/consumers'
import { setTimeout as delay } from 'node:timers/promises'
import { isDeepStrictEqual } from 'node:util'
import { draw, type RandomSource } from '@hivemind/base'
import { HOST, type Shop } from './shop.ts'

/** No balancer has this address. */
const CLIENT = '127.0.0.77'
const STEPS = 1_000_000

export interface Outcome {
  readonly method: string
  readonly path: string
  /** In which second of its load it began, and how long it took. */
  readonly second: number
  readonly ms: number
  readonly startedAt: number
  readonly isAway: boolean
  /** What is wrong with its answer; empty for nothing. */
  readonly error: string
}

export class Clients {
  readonly #chance: RandomSource
  #count = 0

  constructor(chance: RandomSource) {
    this.#chance = chance
  }

  /** @param goesOn - is told the seconds since the start */
  async load(shop: Shop, perSecond: number, goesOn: (seconds: number) => boolean): Promise<readonly Outcome[]> {
    const agent = new Agent({ keepAlive: true })
    const startedAt = performance.now()
    const sent = [] as Array<Promise<Outcome>>
    for (let at = 0; goesOn(at); at -= Math.log((1 + draw(this.#chance, STEPS)) / STEPS) / perSecond) {
      const waitMs = startedAt + at * 1_000 - performance.now()
      if (waitMs > 0) await delay(waitMs)
      sent.push(this.#send(shop, agent, Math.floor(at)))
    }
    return await Promise.all(sent).finally(() => agent.destroy())
  }

  async #send({ name, port }: Shop, agent: Agent, second: number): Promise<Outcome> {
    const path = `/orders/${++this.#count}`
    const startedAt = performance.now()
    const [method, body] = this.#count % 2 === 0 ? ['POST', path.repeat(100)] : ['GET', '']
    const outcome = (error: string, isAway = false): Outcome => ({
      method,
      path,
      second,
      startedAt,
      ms: performance.now() - startedAt,
      isAway,
      error
    })
    try {
      const sent = request({
        host: '127.0.0.1',
        port,
        localAddress: CLIENT,
        method,
        path,
        headers: { host: HOST },
        agent
      })
      const [answer] = (await once(sent.end(body), 'response')) as [IncomingMessage]
      const content = await text(answer)
      if (answer.statusCode !== 200) return outcome(`status ${answer.statusCode}`)
      const { cluster, ...seen } = JSON.parse(content) as { readonly cluster: string }
      const expected = { url: path, body, balancers: cluster === name ? 1 : 2, host: HOST, client: CLIENT }
      return outcome(
        isDeepStrictEqual(seen, expected) ? '' : `the instance got ${content.slice(-200)}`,
        cluster !== name
      )
    } catch (error) {
      return outcome((error as Error).message)
    }
  }
}
