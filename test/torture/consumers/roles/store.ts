/** What the roles of the run share: their events, their settings and their connections to PostgreSQL. */
import pg from 'pg'
import { z } from 'zod'

export const EVENT = 'test.numbered'
export const events = { [EVENT]: z.object({ number: z.int() }) }

/** An update of a role changes only `generation`. */
export const config = z.object({ host: z.string(), generation: z.int().default(0) })

interface Caller {
  readonly config: z.output<typeof config>
}

/** One session, which is opened again after a failure. */
export class Session {
  #client: pg.Client | null = null

  async query<Row extends pg.QueryResultRow>(caller: Caller, text: string, values: unknown[] = []): Promise<Row[]> {
    try {
      const client = this.#client ?? (await this.#open(caller))
      return (await client.query<Row>(text, values)).rows
    } catch (error) {
      await this.#client?.end()
      this.#client = null
      throw error
    }
  }

  async #open({ config: { host } }: Caller): Promise<pg.Client> {
    const client = new pg.Client({ host, port: 5_432, user: 'postgres' })
    client.on('error', () => {}) // The next query fails too.
    await client.connect()
    this.#client = client
    return client
  }
}

export const numbersOf = (batch: ReadonlyArray<{ readonly payload: { readonly number: number } }>): number[] =>
  batch.map(({ payload }) => payload.number)
