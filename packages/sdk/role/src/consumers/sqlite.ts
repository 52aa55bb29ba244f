/** `inSqlite`: a consumer that applies each event exactly once to an SQLite file. */
import { setTimeout as pause } from 'node:timers/promises'
import type { ConsumedEvents, ConsumerContext } from '../definition/consumers.ts'
import { guardTransaction } from './sqlite-guard.ts'
import {
  COLUMNS,
  type EventHandler,
  type SqlValue,
  type StoredConsumer,
  type StoreOptions,
  storedConsumer,
  TABLE,
  type Transact
} from './store.ts'

/** The part of `DatabaseSync` from `node:sqlite` that the store uses. */
export interface SqliteDatabase {
  exec(statements: string): unknown
  prepare(statement: string): { get(...values: SqlValue[]): unknown; run(...values: SqlValue[]): unknown }
  close(): unknown
}

const TABLE_NAME = `main.${TABLE}`
const LOCK_MS = 30_000
const RETRY_MS = 10

/**
 * @param open - returns a `new DatabaseSync(FILE)`. The store opens and closes the file for each transaction, so it
 * notices when the file is replaced.
 * @throws {HivemindError} HIVE_ROLE_MANIFEST
 */
export function inSqlite<
  Database extends SqliteDatabase,
  const Events extends ConsumedEvents,
  Config = unknown,
  View = unknown
>(
  open: (context: ConsumerContext<Config, View>) => Database | Promise<Database>,
  events: Events,
  applyEvent: EventHandler<Database, Events, Config, View>,
  options: StoreOptions<Database> = {}
): StoredConsumer<Database, Events, Config, View> {
  const transact: Transact<Database, Config, View> = async (context, _expectsRow, work) => {
    const db = await open(context)
    try {
      db.exec('PRAGMA busy_timeout = 0')
      await whenUnlocked(db, 'BEGIN IMMEDIATE', context.signal)
      if (db.prepare("SELECT 1 FROM pragma_database_list WHERE name = 'main' AND file != ''").get() === undefined)
        throw new TypeError(
          'inSqlite: expected a file-backed database, because an in-memory database loses its position'
        )
      db.exec(`CREATE TABLE IF NOT EXISTS ${TABLE_NAME} ${COLUMNS}; ${options.setup ?? ''}`)
      const firstRow = (statement: string, ...values: SqlValue[]): unknown =>
        db.prepare(withQuestionMarks(statement)).get(...values)
      const result = await guardTransaction(db, requireOpen =>
        work({
          sql: db,
          table: { dialect: 'sqlite' },
          tableName: TABLE_NAME,
          lock: firstRow,
          run: (statement, values) => [firstRow(statement, ...values)].filter(row => row !== undefined),
          requireOpen
        })
      )
      await whenUnlocked(db, 'COMMIT', context.signal)
      return result
    } finally {
      db.close() // This rolls back what was not committed.
    }
  }
  return storedConsumer(transact, events, applyEvent, options)
}

const withQuestionMarks = (statement: string): string => statement.replace(/\$\d/g, '?')

/** SQLite's own wait would block this process, in which another consumer may be holding the lock. */
async function whenUnlocked(db: SqliteDatabase, statement: string, signal: AbortSignal): Promise<void> {
  const endMs = performance.now() + LOCK_MS
  for (;;) {
    signal.throwIfAborted()
    try {
      return void db.exec(statement)
    } catch (error) {
      if (Object(error).message !== 'database is locked' || performance.now() > endMs) throw error
    }
    await pause(RETRY_MS)
  }
}
