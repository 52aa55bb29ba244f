/**
 * One connection of a consumer to PostgreSQL, with time limits on both sides. Without them, a holder that loses its
 * link inside a transaction keeps its locks until TCP gives up, which takes two hours.
 */
import { CREATE_TABLE, type SqlValue, TABLE, type Transaction } from './store.ts'

/** The part of `pg.Client` that the store uses. */
export interface PostgresClient {
  connect(): Promise<unknown>
  query(text: string, values?: SqlValue[]): Promise<{ readonly rows: readonly unknown[] }>
  end(): Promise<unknown>
  on(event: 'error', listener: (error: Error) => void): unknown
  /** Since pg 8.7. */
  unref?(): void
}

/** How long the server waits for a silent holder, and so how long a successor waits for its locks. */
const SILENCE_MS = 10_000
const STATEMENT_MS = 30_000
/** The server's own error says more, so it gets the chance to come first. */
const ANSWER_MS = STATEMENT_MS + 5_000

/** `SET LOCAL` also works through a pooler that gives each transaction another connection. */
const BEGIN = `BEGIN;
  SET LOCAL idle_in_transaction_session_timeout = ${SILENCE_MS};
  SET LOCAL tcp_user_timeout = ${SILENCE_MS};
  SET LOCAL statement_timeout = ${STATEMENT_MS}`

/** Two sessions that create the same table at once would fail, in spite of `IF NOT EXISTS`. */
const LOCK_SETUP = `SELECT pg_advisory_xact_lock(hashtext('${TABLE}'))`
const FIND_TABLE = `SELECT 1 WHERE to_regclass('${TABLE}') IS NOT NULL`

const TRANSACTION_CONTROL = /^\s*(?:begin|start\s+transaction|commit|end|abort|rollback(?!\s+(?:\w+\s+)?to\b))\b/i

export class PostgresConnection<Client extends PostgresClient> {
  readonly #client: Client
  readonly #signal: AbortSignal
  /** Rejects the calls that wait for the server. */
  readonly #waiting = new Set<(error: unknown) => void>()
  #closedBy: Error | null = null

  constructor(client: Client, signal: AbortSignal) {
    // A pool would run each statement on another connection, outside the transaction.
    if (typeof client?.connect !== 'function' || 'totalCount' in client || 'release' in client)
      throw new TypeError('inPostgres: expected a function that returns a new pg.Client, which is not connected yet')
    signal.throwIfAborted()
    this.#client = client
    this.#signal = signal
    client.on('error', error => this.close(error))
    signal.addEventListener('abort', this.#abort)
  }

  get isOpen(): boolean {
    return this.#closedBy === null
  }

  /** Connect, and create the tables. An account that may not create any can use those that exist. */
  async prepare(setup: string | undefined): Promise<void> {
    await this.#call(() => this.#client.connect(), SILENCE_MS)
    this.#client.unref?.() // A test may end without stopping its role. During a call, the timer keeps Node running.
    await this.transaction(async () => {
      await this.#query(LOCK_SETUP)
      if ((await this.#query(FIND_TABLE)).length === 0) await this.#query(CREATE_TABLE)
      if (setup !== undefined) await this.#query(setup)
    })
  }

  /** After an error, the caller must close the connection. */
  async transaction<Result>(
    work: (transaction: Transaction<Pick<Client, 'query'>>) => Promise<Result>
  ): Promise<Result> {
    let isRunning = true
    const query = async (...given: Parameters<PostgresClient['query']>): Promise<unknown> => {
      if (!isRunning) throw new Error('the transaction has ended; await all queries before the handler returns')
      if (TRANSACTION_CONTROL.test(Object(given[0]).text ?? given[0]))
        throw new TypeError('the handler already runs in a transaction, which only the store may end; use SAVEPOINT')
      return await this.#call(() => this.#client.query(...given), ANSWER_MS)
    }
    await this.#call(() => this.#client.query(BEGIN), SILENCE_MS)
    const result = await work({
      sql: { query } as Pick<Client, 'query'>,
      lock: async (select, key) => (await this.#query(`${select} FOR UPDATE`, [key]))[0],
      run: async (statement, values) => await this.#query(statement, values)
    }).finally(() => {
      isRunning = false
    })
    await this.#query('COMMIT')
    return result
  }

  close(reason: Error = new Error('the connection to PostgreSQL was closed')): void {
    if (this.#closedBy !== null) return
    this.#closedBy = reason
    this.#signal.removeEventListener('abort', this.#abort)
    for (const reject of this.#waiting) reject(reason)
    this.#client.end().catch(() => {})
  }

  readonly #abort = (): void => this.close()

  async #query(text: string, values?: SqlValue[]): Promise<readonly unknown[]> {
    return (await this.#call(() => this.#client.query(text, values), ANSWER_MS)).rows
  }

  async #call<Answer>(send: () => Promise<Answer>, limitMs: number): Promise<Answer> {
    if (this.#closedBy !== null) throw this.#closedBy
    const { promise: closed, reject } = Promise.withResolvers<never>()
    const timer = setTimeout(
      () => this.close(new Error(`PostgreSQL has not answered for ${limitMs / 1_000} s`)),
      limitMs
    )
    this.#waiting.add(reject)
    try {
      return await Promise.race([send(), closed])
    } catch (error) {
      if (error instanceof Error) Error.captureStackTrace(error) // The stack should lead to the team's query.
      throw error
    } finally {
      clearTimeout(timer)
      this.#waiting.delete(reject)
    }
  }
}
