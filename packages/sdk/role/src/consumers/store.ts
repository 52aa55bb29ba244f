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

export const TABLE = 'hivemind_consumers'

export const CREATE_TABLE = `CREATE TABLE IF NOT EXISTS ${TABLE} (
  consumer text PRIMARY KEY, cluster text NOT NULL, lineage text NOT NULL, fence bigint NOT NULL,
  position text, follow_up text)`

const SELECT = `SELECT cluster, lineage, fence, position, follow_up FROM ${TABLE} WHERE consumer = $1`
const INSERT = `INSERT INTO ${TABLE} (consumer, cluster, lineage, fence, position) VALUES ($1, $2, $3, $4, $5)`
const TAKE_OVER = `UPDATE ${TABLE} SET lineage = $1, fence = $2 WHERE consumer = $3`
const ADVANCE = `UPDATE ${TABLE} SET position = $1, follow_up = $2 WHERE consumer = $3`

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
  /** Read a row, and lock it until the transaction ends. */
  readonly lock: (select: string, key: string) => unknown
  readonly run: (statement: string, values: SqlValue[]) => unknown
}

/** Runs the work in a transaction, and commits unless it throws. The tables exist by then. */
export type Transact<Sql, Config, View> = <Result>(
  context: ConsumerContext<Config, View>,
  work: (transaction: Transaction<Sql>) => Promise<Result>
) => Promise<Result>

/** Applies one event, inside the transaction that also stores its position. */
export type EventHandler<Sql, Events extends ConsumedEvents, Config = unknown, View = unknown> = (
  event: EventOf<Events>,
  sql: Sql,
  context: ApplyContext<Config, View>
) => unknown

export interface StoreOptions<Sql> extends Pick<Consumer, 'from'> {
  /** SQL that creates the team's tables. It runs on each new connection, so write it with `IF NOT EXISTS`. */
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

    resume: async context =>
      await transact(context, async transaction => {
        const { consumer, cluster, lineage, fence } = context
        const row = await lockRow(transaction, context)
        if (row === undefined) {
          const position = initialPosition === undefined ? null : await initialPosition(transaction.sql)
          if (position === undefined) throw new TypeError('initialPosition must return a position or null')
          await transaction.run(INSERT, [consumer, cluster.id, lineage, fence, position])
          return position
        }
        if (row.lineage !== lineage || Number(row.fence) !== fence)
          await transaction.run(TAKE_OVER, [lineage, fence, consumer])
        return { position: row.position, followUp: row.follow_up }
      }),

    apply: async (batch, context) =>
      await transact(context, async transaction => {
        requirePrevious(await lockRow(transaction, context), context)
        let position = context.previous
        for (const event of batch) {
          context.signal.throwIfAborted()
          await applyEvent(event, transaction.sql, context)
          context.progress()
          position = event.position
        }
        await transaction.run(ADVANCE, [position, await context.flush(), context.consumer])
      })
  }
  return Object.assign(applyEvent.bind(null), parts)
}

/** @throws {Error} if the row belongs to another cluster or to a later holder */
async function lockRow(
  { lock }: Transaction<unknown>,
  { consumer, cluster, lineage, fence }: ConsumerContext
): Promise<Row | undefined> {
  const row = (await lock(SELECT, consumer)) as Row | undefined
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
