/** A program's access token must always work, while a person replaces it and a join token. Others must end in time. */
import { get } from '../../../rig/clients/steady-clients.ts'
import { API_PORT } from '../../mixed/clients.ts'
import { NODES } from '../../mixed/steps.ts'
import { DAY_MS } from '../dates.ts'
import { ANSWER_MS, type Subject, type, type World } from '../world.ts'
import type { Expiring, Person } from './person.ts'

/** A token for a week is meant to expire, and raises no alert. */
const USUAL_DAYS = 90
const SHORT_DAYS = 7

export class Tokens implements Subject {
  readonly #world: World
  readonly #person: Person
  readonly #tokens = new Map<string, { readonly secret: string; readonly expiresMs: number }>()

  constructor(world: World, person: Person) {
    this.#world = world
    this.#person = person
  }

  async setUp(): Promise<void> {
    await type(this.#world, 'agent https on')
    await this.#create('visitor', SHORT_DAYS)
    this.#person.owns(await this.#createAccessToken(1))
    this.#person.owns(await this.#createJoinToken())
  }

  async *complaints(): AsyncIterable<string> {
    for (const [name, { secret, expiresMs }] of this.#tokens) {
      const answer = await get({
        host: this.#world.site.network.ip(NODES[0]),
        port: API_PORT,
        path: '/v1/epoch',
        ca: [],
        rejectUnauthorized: false,
        headers: { authorization: `Bearer ${secret}` },
        signal: AbortSignal.timeout(ANSWER_MS)
      })
      const expected = this.#world.now < expiresMs ? '200' : '401'
      if (!answer.startsWith(expected)) yield `the token ${name} gets ${answer.slice(0, 3)}, and not ${expected}`
    }
  }

  /** @returns when it expires */
  async #create(name: string, days: number): Promise<number> {
    const secret = (await type(this.#world, `access-token create ${name} --ttl ${days}d`)).trim()
    const expiresMs = this.#world.now + days * DAY_MS
    this.#tokens.set(name, { secret, expiresMs })
    return expiresMs
  }

  async #createAccessToken(number: number): Promise<Expiring> {
    const name = `program-${number}`
    const renew = async (): Promise<Expiring> => {
      await type(this.#world, `access-token revoke ${name}`)
      this.#tokens.delete(name)
      return await this.#createAccessToken(number + 1)
    }
    return { name, expiresMs: await this.#create(name, USUAL_DAYS), renew }
  }

  async #createJoinToken(): Promise<Expiring> {
    const { id } = JSON.parse(await type(this.#world, `join-token create --ttl ${USUAL_DAYS}d -o json`)).item
    const renew = async (): Promise<Expiring> => {
      await type(this.#world, `join-token revoke ${id} --yes`)
      return await this.#createJoinToken()
    }
    return { name: id, expiresMs: this.#world.now + USUAL_DAYS * DAY_MS, renew }
  }
}
