/**
 * The protocol with which a consumer applies each event exactly once to an SQL database. Its position is a row of the
 * table `hivemind_consumers`, which every transaction locks first, and changes together with the team's own work.
 *
 * The lock makes `resume` wait for a commit that is still on its way. The fence stops a former holder. The comparison
 * with the previous position notices a database that was replaced by an older copy.
 *
 * A renamed consumer moves the row of its predecessor to its own key, so that a piece of work never has two positions.
 */
import { HivemindError } from '@hivemind/base'
import type {
  ApplyContext,
  ConsumedEvents,
  Consumer,
  ConsumerContext,
  EventOf,
  Stored
} from '../definition/consumers.ts'
import { manifestError } from '../manifest/manifest.ts'
import type { StoreTable } from '../protocol/consumers.ts'
import { MissingPosition, type ResumeContext } from './resume-terms.ts'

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

export interface StoreOptions<Sql> extends Pick<Consumer, 'from' | 'formerly'> {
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
  { from, formerly, initialPosition, setup: _setup, ...others }: StoreOptions<Sql>
): StoredConsumer<Sql, Events, Config, View> {
  if (typeof applyEvent !== 'function' || Object.keys(others).length > 0)
    throw new HivemindError(
      manifestError('consumes: a store takes a handler, and the options setup, from, formerly and initialPosition')
    )
  const parts: Consumer<Config, Events, View> = {
    events,
    ...(from && { from }),
    ...(formerly !== undefined && { formerly }),
    recheck: true,
    startsEmpty: initialPosition === undefined,

    resume: async (context: ResumeContext<Config, View>) =>
      await transact(context, context.hasApplied === true, async transaction => {
        context.reportStore?.({ table: transaction.table })
        return await resumeIn(transaction, context, initialPosition)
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

const indexOf = (position: string | null | undefined): number => Number.parseInt(position ?? '0', 10)

async function resumeIn<Sql>(
  transaction: Transaction<Sql>,
  context: ResumeContext,
  initialPosition: StoreOptions<Sql>['initialPosition']
): Promise<Stored> {
  const { consumer, lineage, fence, formerKeys = [], position: given } = context
  const { tableName } = transaction
  const own = await lockRow(transaction, context)
  const former = new Map<string, Row>()
  for (const key of formerKeys) {
    const row = await lockRowOf(transaction, context, key)
    if (row !== undefined) former.set(key, row)
  }
  const initial = async (): Promise<string | null> => await readInitial(transaction, initialPosition)
  if (context.onlyReads) {
    context.reportStore?.({ rows: Object.fromEntries([...former].map(([key, row]) => [key, row.position])) })
    return own === undefined ? await initial() : own.position
  }
  // Several rows exist only if one was left behind, by a merge or by a release before 0.1.9. That one is older.
  const [latest] = [...(own === undefined ? [] : [own]), ...former.values()].sort(
    (one, other) => indexOf(other.position) - indexOf(one.position)
  )
  const isGiven = given !== undefined && (latest === undefined || context.overwrites === true)
  const { position, follow_up: followUp } = isGiven
    ? { position: given, follow_up: null }
    : (latest ?? { position: await firstPosition(transaction, context, initial), follow_up: null })
  // A rename changes the key of a row, so that it also works for an account that may not delete.
  const [key = consumer] = own === undefined ? ([...former].find(([, row]) => row === latest) ?? []) : []
  if (latest === undefined) await insertRow(transaction, context, position)
  if (own?.position !== position || own.lineage !== lineage || Number(own.fence) !== fence) {
    const takeOver = `UPDATE ${tableName} SET consumer = $1, lineage = $2, fence = $3, position = $4, follow_up = $5
      WHERE consumer = $6`
    await writeRow(transaction, takeOver, [consumer, lineage, fence, position, followUp, key], position)
  }
  former.delete(key)
  for (const [leftOver, row] of former)
    await writeRow(transaction, `DELETE FROM ${tableName} WHERE consumer = $1`, [leftOver], row.position)
  return latest === undefined ? position : { position, followUp }
}

async function readInitial<Sql>(
  transaction: Transaction<Sql>,
  initialPosition: StoreOptions<Sql>['initialPosition']
): Promise<string | null> {
  const position = initialPosition === undefined ? null : await initialPosition(transaction.sql)
  if (position === undefined) throw new TypeError('initialPosition must return a position or null')
  await transaction.requireOpen()
  return position
}

/** Where a store without a row starts. @throws {MissingPosition} if that would apply events again */
async function firstPosition(
  transaction: Transaction<unknown>,
  { consumer, hasApplied, applied }: ResumeContext,
  initial: () => Promise<string | null>
): Promise<string | null> {
  if (hasApplied) await transaction.requireNoRowElsewhere?.()
  const position = await initial()
  if (hasApplied && (position === null || indexOf(position) < indexOf(applied)))
    throw missingRow(consumer, transaction.table)
  return position
}

function missingRow(consumer: string, table?: StoreTable): MissingPosition {
  const otherwise = table?.dialect === 'postgres' ? ', or row-level security hides it' : ''
  return new MissingPosition(`${TABLE} has no row for ${consumer}${otherwise}`)
}

async function insertRow(
  transaction: Transaction<unknown>,
  { consumer, cluster, lineage, fence }: ConsumerContext,
  position: string | null
): Promise<void> {
  // A conflict usually means that the row is hidden from this account, which `writeRow` explains.
  const insert = `INSERT INTO ${transaction.tableName} (consumer, cluster, lineage, fence, position)
    VALUES ($1, $2, $3, $4, $5) ON CONFLICT DO NOTHING`
  await writeRow(transaction, insert, [consumer, cluster.id, lineage, fence, position], position)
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
async function lockRow(transaction: Transaction<unknown>, context: ConsumerContext): Promise<Row | undefined> {
  const { consumer, lineage, fence } = context
  const row = await lockRowOf(transaction, context, consumer)
  if (row?.lineage === lineage && Number(row.fence) > fence) throw new Error('a newer holder has taken over the store')
  return row
}

/** The fences of different roles cannot be compared, so this leaves them out. */
async function lockRowOf(
  { lock, tableName }: Transaction<unknown>,
  { cluster }: ConsumerContext,
  consumer: string
): Promise<Row | undefined> {
  const select = `SELECT cluster, lineage, fence, position, follow_up FROM ${tableName} WHERE consumer = $1`
  const row = (await lock(select, consumer)) as Row | undefined
  if (row !== undefined && row.cluster !== cluster.id) {
    throw new Error(
      `another cluster (${row.cluster}) keeps the position of ${consumer} in this database. ` +
        `Use a separate database, or delete that row from ${TABLE} if the other cluster is gone`
    )
  }
  return row
}

function requirePrevious(row: Row | undefined, { consumer, previous, lineage }: ApplyContext): void {
  if (row === undefined) throw missingRow(consumer)
  if (row.position !== previous)
    throw new Error(`the store is at position ${row.position ?? 'none'}, expected ${previous ?? 'none'}`)
  if (row.lineage !== lineage) throw new Error('a restored copy of this cluster has taken over the store')
}
