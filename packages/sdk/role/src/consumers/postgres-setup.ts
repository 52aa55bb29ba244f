/** What the store does first on each new connection to PostgreSQL: create its own table, and run the team's `setup`. */
import type { ConsumerContext } from '../definition/consumers.ts'
import { messageOf } from '../source-location.ts'
import { codeOf, type PostgresConnection, QUERY_CANCELED, STATEMENT_MS } from './postgres-connection.ts'
import { EmptyCopy, findMisplaced, listTables, quoteName, refuseEmptyCopies, tableIn } from './postgres-tables.ts'
import { CLOSE_GUARD, OPEN_GUARD } from './postgres-transaction.ts'
import { COLUMNS, TABLE } from './store.ts'

/** Readers queue behind a statement that waits for a lock. Autovacuum gives way only after a second. */
const BLOCKING_MS = 2_000

/** Two sessions that create the same table at once would fail, in spite of `IF NOT EXISTS`. */
const LOCK_SETUP = `SELECT pg_advisory_xact_lock(hashtext('${TABLE}'));
  SET LOCAL lock_timeout = ${BLOCKING_MS};
  SELECT current_user AS name, current_schema() AS schema,
    has_schema_privilege(current_schema(), 'CREATE') AS "mayCreate"`

const ADVICE = 'Run migrations outside the role, and keep only quick, repeatable statements in setup'
const INSUFFICIENT_PRIVILEGE = '42501'

interface Account {
  readonly name: string
  /** Where it would create tables; null if it may use no schema of its search path. */
  readonly schema: string | null
  readonly mayCreate: boolean | null
}

export class PostgresSetup {
  readonly #statements: string | undefined
  /** A slow migration gets its full time only once. Short tries still notice when somebody has run it elsewhere. */
  #wasCancelled = false

  constructor(statements: string | undefined) {
    this.#statements = statements
  }

  /** After an error, the caller must close the connection. @throws {MisplacedPosition} only with `expectsRow` */
  async run(connection: PostgresConnection, context: ConsumerContext, expectsRow: boolean): Promise<void> {
    await connection.begin()
    const [account] = (await connection.rows(LOCK_SETUP)) as [Account]
    const tables = await listTables(connection)
    const misplaced = expectsRow ? await findMisplaced(connection, context, tables) : null
    if (misplaced !== null) {
      // The row also appears if an admin restores access meanwhile, and `setup` has then run in the wrong schema.
      await refuseEmptyCopies(connection, tables, async () => {
        if (!(await this.#revealsRow(connection, context))) throw misplaced
      })
    } else {
      if (!tables.some(({ isUsed }) => isUsed)) await createTable(connection, account)
      const setUp = async (): Promise<void> => await this.#runStatements(connection, context)
      const isChecked = expectsRow && this.#statements !== undefined
      await (isChecked ? refuseEmptyCopies(connection, tables, setUp) : setUp()).catch(error =>
        skipOrThrow(error, account, context)
      )
    }
    await connection.query('COMMIT') // After a skipped `setup`, this rolls back.
  }

  /** `setup` may set the search path or the role. The guard keeps it from committing anything until that is known. */
  async #revealsRow(connection: PostgresConnection, context: ConsumerContext): Promise<boolean> {
    await connection.query(OPEN_GUARD)
    try {
      await this.#runStatements(connection, context)
    } catch {
      return false // Statements for the wrong schema may well fail, which would hide the cause.
    }
    await connection.query(CLOSE_GUARD)
    return (await findMisplaced(connection, context, await listTables(connection))) === null
  }

  async #runStatements(connection: PostgresConnection, context: ConsumerContext): Promise<void> {
    if (this.#statements === undefined) return
    if (this.#wasCancelled) await connection.query(`SET LOCAL statement_timeout = ${BLOCKING_MS}`)
    const startMs = performance.now()
    try {
      await connection.query(this.#statements)
    } catch (error) {
      this.#wasCancelled ||= codeOf(error) === QUERY_CANCELED
      throw error
    }
    this.#wasCancelled = false
    const tookMs = performance.now() - startMs
    if (tookMs < BLOCKING_MS) return
    const took = `setup took ${Math.round(tookMs / 1_000)} s, and runs again on each new connection`
    context.log('warn', `${context.consumer}: ${took}. ${ADVICE}`)
  }
}

async function createTable(connection: PostgresConnection, { name, schema }: Account): Promise<void> {
  try {
    await connection.query(`CREATE TABLE IF NOT EXISTS ${TABLE} ${COLUMNS}`)
  } catch (cause) {
    const table = schema === null ? `SCHEMA.${TABLE}` : tableIn(schema)
    const access = schema === null ? "grant USAGE on a schema in the account's search path, and " : ''
    throw new Error(
      `the store cannot create ${TABLE}: ${messageOf(cause)}. A database admin can ${access}run: ` +
        `CREATE TABLE ${table} ${COLUMNS}; GRANT SELECT, INSERT, UPDATE, DELETE ON ${table} TO ${quoteName(name)}`,
      { cause }
    )
  }
}

/**
 * PostgreSQL demands the CREATE privilege even where `IF NOT EXISTS` finds the table. An account without it relies on
 * an admin for its tables, and the handler's own error names any that is missing.
 */
function skipOrThrow(cause: unknown, { mayCreate }: Account, context: ConsumerContext): void {
  if (cause instanceof EmptyCopy) throw cause
  if (codeOf(cause) === INSUFFICIENT_PRIVILEGE && !mayCreate) {
    context.log(
      'warn',
      `${context.consumer}: all of setup was skipped, because the account may not create tables ` +
        `(${messageOf(cause)}). Create and migrate your tables outside the role`
    )
    return
  }
  const limits =
    codeOf(cause) === QUERY_CANCELED
      ? ` It is allowed ${STATEMENT_MS / 1_000} s on the first attempt, and then ${BLOCKING_MS / 1_000} s, because ` +
        'its locks block others.'
      : ''
  throw new Error(`setup failed: ${messageOf(cause)}.${limits} ${ADVICE}`, { cause })
}
