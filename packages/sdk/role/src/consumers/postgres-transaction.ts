/**
 * A transaction of the store in PostgreSQL, which the team's code can use but not end.
 *
 * The guard is a cursor `WITH HOLD` whose query fails. PostgreSQL runs that query at a commit, so every COMMIT fails
 * and rolls back until the store closes the cursor. A ROLLBACK removes the cursor, which is how the store notices it.
 */
import type { ConsumerContext } from '../definition/consumers.ts'
import { codeOf, type PostgresClient, type PostgresConnection } from './postgres-connection.ts'
import { findMisplaced, listTables, tableIn, USED_SCHEMA } from './postgres-tables.ts'
import { type Transaction, transactionControlError } from './store.ts'

const GUARD = 'hivemind_guard'
/** `random()` keeps the planner from evaluating the cast at once. The text appears in the server's log. */
export const OPEN_GUARD = `DECLARE ${GUARD} CURSOR WITH HOLD FOR
  SELECT ('only the hivemind store may end this transaction ' || random())::int`
export const CLOSE_GUARD = `CLOSE ${GUARD}`
const FIND_GUARD = `SELECT 1 FROM pg_cursors WHERE name = '${GUARD}'`

const IN_FAILED_TRANSACTION = '25P02'
const TRANSACTION_CONTROL = /^\s*(?:begin|start\s+transaction|commit|end|abort|rollback(?!\s+(?:\w+\s+)?to\b))\b/i

type Query = Parameters<PostgresClient['query']>

interface Start {
  readonly schema: string
  /** The search path before the team's code ran, as an SQL literal. */
  readonly path: string
}

export class PostgresTransaction {
  readonly #connection: PostgresConnection
  readonly #start: Start
  /** `failed` lasts from an error until a rollback to a savepoint. */
  #state: 'open' | 'failed' | 'unknown' = 'open'
  #refusal: Error | null = null
  #isRunning = true
  #lastTurn: Promise<void> = Promise.resolve()

  /**
   * The table is looked up each time, because a pooler may give each transaction another session.
   *
   * @returns null if the search path has no table; the caller must then close the connection
   */
  static async begin(connection: PostgresConnection): Promise<PostgresTransaction | null> {
    const [start] = await connection.begin<Start | { readonly schema: null }>(
      `${OPEN_GUARD}; SELECT ${USED_SCHEMA} AS schema, quote_literal(current_setting('search_path')) AS path`
    )
    return start === undefined || start.schema === null ? null : new PostgresTransaction(connection, start)
  }

  private constructor(connection: PostgresConnection, start: Start) {
    this.#connection = connection
    this.#start = start
  }

  /** Do the work, and commit. After an error, the caller must close the connection. */
  async run<Sql, Result>(
    context: ConsumerContext,
    work: (transaction: Transaction<Sql>) => Promise<Result>
  ): Promise<Result> {
    const connection = this.#connection
    const { schema, path } = this.#start
    const rows = async (...given: Query): Promise<readonly unknown[]> =>
      await this.#inTurn(async () => {
        await this.#requireOpen()
        return await connection.rows(...given)
      })
    const result = await work({
      sql: { query: async (...given: Query) => await this.#queryForTeam(given) } as Sql,
      table: { dialect: 'postgres', schema },
      tableName: tableIn(schema),
      lock: async (select, key) => (await rows(`${select} FOR UPDATE`, [key]))[0],
      run: rows,
      requireOpen: async () => await this.#inTurn(async () => await this.#requireOpen()),
      async requireNoRowElsewhere() {
        const misplaced = await findMisplaced(connection, context, await listTables(connection))
        if (misplaced !== null) throw misplaced
      }
    })
      .catch(error => {
        throw this.#refusal ?? error
      })
      .finally(() => {
        this.#isRunning = false
      })
    // A handler's `SET search_path` would outlast the transaction, and behind a pooler even the connection. Deferred
    // triggers may rely on it, so they run first.
    await rows(`SET CONSTRAINTS ALL IMMEDIATE;
      SELECT set_config('search_path', ${path}, false) WHERE current_setting('search_path') <> ${path};
      ${CLOSE_GUARD}; COMMIT`)
    return result
  }

  /** Only an error or a rollback can have ended the transaction, so other queries cost no further round trip. */
  async #queryForTeam(given: Query): Promise<unknown> {
    if (!this.#isRunning) throw new Error('the transaction has ended; await all queries before the handler returns')
    if (TRANSACTION_CONTROL.test(Object(given[0]).text ?? given[0])) this.#refusal ??= transactionControlError()
    return await this.#inTurn(async () => {
      await this.#requireGuard()
      this.#state = 'unknown'
      let answer: unknown
      try {
        answer = await this.#connection.query(...given)
      } catch (error) {
        await this.#requireGuard().catch(() => {}) // If the connection is lost, the first error says why.
        throw this.#refusal ?? error
      }
      const commands = [answer].flat().map(result => Object(result).command)
      // A rollback to a savepoint has the same tag. A stream or a query with a callback has none, and still runs.
      if (commands.includes('ROLLBACK')) await this.#requireGuard()
      else if (commands.every(command => typeof command === 'string')) this.#state = 'open'
      return answer
    })
  }

  /** The team's code may go on in a failed transaction, to roll back to a savepoint. */
  async #requireGuard(): Promise<void> {
    if (this.#refusal === null && this.#state === 'failed') return
    try {
      await this.#requireOpen()
    } catch (error) {
      if (codeOf(error) !== IN_FAILED_TRANSACTION) throw error
      this.#state = 'failed'
    }
  }

  async #requireOpen(): Promise<void> {
    if (this.#refusal === null && this.#state !== 'open') {
      if ((await this.#connection.rows(FIND_GUARD)).length === 0) this.#refusal = transactionControlError()
      this.#state = 'open'
    }
    if (this.#refusal !== null) throw this.#refusal
  }

  /** A query that waited in the client's own queue behind a ROLLBACK would be committed by itself. */
  async #inTurn<Result>(step: () => Promise<Result>): Promise<Result> {
    const earlier = this.#lastTurn
    const { promise, resolve } = Promise.withResolvers<void>()
    this.#lastTurn = promise
    try {
      await earlier
      return await step()
    } finally {
      resolve()
    }
  }
}
