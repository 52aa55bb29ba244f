/**
 * The protocol with which a consumer applies each event exactly once to an SQL database. Its position is a row of the
 * table `hivemind_consumers`, which every transaction locks first, and changes together with the team's own work.
 *
 * The lock makes `resume` wait for a commit that is still on its way. The fence stops a former holder. The comparison
 * with the previous position notices a database that was replaced by an older copy.
 */
import { HivemindError } from '@hivemind/base'
import type { ApplyContext, ConsumedEvents, Consumer, ConsumerContext, EventOf } from '../definition/consumers.ts'
import { manifestError } from '../manifest/manifest.ts'
import type { StoreTable } from '../protocol/consumers.ts'
import type { ResumeContext } from './resume-terms.ts'

export const TABLE = 'hivemind_consumers'

export const COLUMNS =
  '(consumer text PRIMARY KEY, cluster text NOT NULL, lineage text NOT NULL, fence bigint NOT NULL, ' +
  'position text, follow_up text)'

interface Row {
  readonly cluster: string
  readonly lineage: string
  /** Drivers differ in how they return a `bigint`. */
  readonly fence: unknown
  readonly position: string | null
  readonly follow_up: string | null
}

export type SqlValue = string | number | null

/** The statements have each of their parameters once, in order. */
export interface Transaction<Sql> {
  /** What the team's code gets. */
  readonly sql: Sql
  readonly table: StoreTable
  /** The table with its schema, as SQL, so that the team's code cannot redirect the store's statements. */
  readonly tableName: string
  /** Read a row, and lock it until the transaction ends. */
  readonly lock: (select: string, key: string) => unknown
  /** @returns the rows of the statement */
  readonly run: (statement: string, values: SqlValue[]) => Promise<readonly unknown[]> | readonly unknown[]
  /** @throws {Error} if the team's code has ended the transaction, or has tried to */
  readonly requireOpen: () => Promise<void> | void
  /** @throws {MisplacedPosition} if another schema may have the consumer's row */
  readonly requireNoRowElsewhere?: () => Promise<void>
}

/**
 * Runs the work in a transaction, and commits unless it throws. The tables exist by then.
 *
 * @param expectsRow - the consumer has had a row, so no table may be created while another schema may have that row
 */
export type Transact<Sql, Config, View> = <Result>(
  context: ConsumerContext<Config, View>,
  expectsRow: boolean,
  work: (transaction: Transaction<Sql>) => Promise<Result>
) => Promise<Result>

export const transactionControlError = (): TypeError =>
  new TypeError(
    'the handler sent BEGIN, COMMIT or ROLLBACK, but only the store may end its transaction, so the batch was ' +
      'rolled back. To undo work, throw an error or use SAVEPOINT'
  )

/** Applies one event, inside the transaction that also stores its position. */
export type EventHandler<Sql, Events extends ConsumedEvents, Config = unknown, View = unknown> = (
  event: EventOf<Events>,
  sql: Sql,
  context: ApplyContext<Config, View>
) => unknown

export interface StoreOptions<Sql> extends Pick<Consumer, 'from'> {
  /** SQL that creates the team's tables. It runs on each new connection, so keep it quick, with `IF NOT EXISTS`. */
  readonly setup?: string
  /** Read the position that an earlier, hand-written `resume` has stored. It is used while the store has none. */
  readonly initialPosition?: (sql: Sql) => Promise<string | null> | string | null
}

/** It is also its handler, as an ask is. TypeScript then infers the role's settings before it checks the store. */
export interface StoredConsumer<Sql, Events extends ConsumedEvents, Config, View>
  extends Consumer<Config, Events, View> {
  (...given: Parameters<EventHandler<Sql, Events, Config, View>>): unknown
}

/** @throws {HivemindError} HIVE_ROLE_MANIFEST */
export function storedConsumer<Sql, Events extends ConsumedEvents, Config, View>(
  transact: Transact<Sql, Config, View>,
  events: Events,
  applyEvent: EventHandler<Sql, Events, Config, View>,
  { from, initialPosition, setup: _setup, ...others }: StoreOptions<Sql>
): StoredConsumer<Sql, Events, Config, View> {
  if (typeof applyEvent !== 'function' || Object.keys(others).length > 0)
    throw new HivemindError(
      manifestError('consumes: a store takes a handler, and the options setup, from and initialPosition')
    )
  const parts: Consumer<Config, Events, View> = {
    events,
    ...(from && { from }),
    recheck: true,
    startsEmpty: initialPosition === undefined,

    resume: async (context: ResumeContext<Config, View>) =>
      await transact(context, context.hasApplied === true, async transaction => {
        const { consumer, lineage, fence } = context
        context.reportTable?.(transaction.table)
        const row = await lockRow(transaction, context)
        if (row === undefined) return await insertRow(transaction, context, initialPosition)
        if (row.lineage !== lineage || Number(row.fence) !== fence) {
          const takeOver = `UPDATE ${transaction.tableName} SET lineage = $1, fence = $2 WHERE consumer = $3`
          await writeRow(transaction, takeOver, [lineage, fence, consumer], row.position)
        }
        return { position: row.position, followUp: row.follow_up }
      }),

    apply: async (batch, context) =>
      await transact(context, true, async transaction => {
        requirePrevious(await lockRow(transaction, context), context)
        let position = context.previous
        for (const event of batch) {
          context.signal.throwIfAborted()
          await applyEvent(event, transaction.sql, context)
          await transaction.requireOpen()
          context.progress()
          position = event.position
        }
        const advance = `UPDATE ${transaction.tableName} SET position = $1, follow_up = $2 WHERE consumer = $3`
        await writeRow(transaction, advance, [position, await context.flush(), context.consumer], position)
      })
  }
  return Object.assign(applyEvent.bind(null), parts)
}

/** @returns the position at which the consumer starts */
async function insertRow<Sql>(
  transaction: Transaction<Sql>,
  { consumer, cluster, lineage, fence, hasApplied }: ResumeContext,
  initialPosition: StoreOptions<Sql>['initialPosition']
): Promise<string | null> {
  if (hasApplied) await transaction.requireNoRowElsewhere?.()
  const position = initialPosition === undefined ? null : await initialPosition(transaction.sql)
  if (position === undefined) throw new TypeError('initialPosition must return a position or null')
  await transaction.requireOpen()
  // A conflict usually means that the row is hidden from this account, which `writeRow` explains.
  const insert = `INSERT INTO ${transaction.tableName} (consumer, cluster, lineage, fence, position)
    VALUES ($1, $2, $3, $4, $5) ON CONFLICT DO NOTHING`
  await writeRow(transaction, insert, [consumer, cluster.id, lineage, fence, position], position)
  return position
}

/** Row-level security or a trigger can discard a write without an error. The work would then be applied again. */
async function writeRow(
  { run, tableName }: Transaction<unknown>,
  statement: string,
  values: SqlValue[],
  position: string | null
): Promise<void> {
  const rows = (await run(`${statement} RETURNING position`, values)) as ReadonlyArray<Pick<Row, 'position'>>
  if (rows.length === 1 && rows[0]?.position === position) return
  const found = rows.length === 1 ? 'stored another position' : `changed ${rows.length} rows instead of one`
  throw new Error(
    `the store's write to ${tableName} ${found}, so the transaction was rolled back. ` +
      'Check that table for row-level security, triggers and duplicate rows'
  )
}

/** @throws {Error} if the row belongs to another cluster or to a later holder */
async function lockRow(
  { lock, tableName }: Transaction<unknown>,
  { consumer, cluster, lineage, fence }: ConsumerContext
): Promise<Row | undefined> {
  const select = `SELECT cluster, lineage, fence, position, follow_up FROM ${tableName} WHERE consumer = $1`
  const row = (await lock(select, consumer)) as Row | undefined
  if (row !== undefined && row.cluster !== cluster.id) {
    throw new Error(
      `another cluster (${row.cluster}) keeps the position of ${consumer} in this database. ` +
        `Use a separate database, or delete that row from ${TABLE} if the other cluster is gone`
    )
  }
  if (row?.lineage === lineage && Number(row.fence) > fence) throw new Error('a newer holder has taken over the store')
  return row
}

function requirePrevious(row: Row | undefined, { previous, lineage }: ApplyContext): void {
  if (row === undefined || row.position !== previous)
    throw new Error(`the store is at position ${row?.position ?? 'none'}, expected ${previous ?? 'none'}`)
  if (row.lineage !== lineage) throw new Error('a restored copy of this cluster has taken over the store')
}
