/**
 * The `hivemind_consumers` tables of a PostgreSQL database. The store uses only the first in its search path, because
 * another may belong to production. It reads the others to tell a position that is out of sight from a deleted one.
 */
import type { ConsumerContext } from '../definition/consumers.ts'
import type { PostgresConnection } from './postgres-connection.ts'
import { MisplacedPosition } from './resume-terms.ts'
import { TABLE } from './store.ts'

export interface PositionTable {
  readonly schema: string
  /** It is the first in the search path. */
  readonly isUsed: boolean
  readonly isInPath: boolean
  readonly mayUseSchema: boolean
  readonly maySelect: boolean
  readonly hasRowSecurity: boolean
}

const CATALOG = 'pg_class c JOIN pg_namespace n ON n.oid = relnamespace'

/** The schema of the table that the store uses, or null. */
export const USED_SCHEMA = `(SELECT nspname FROM ${CATALOG} WHERE c.oid = to_regclass('${TABLE}'))`

/** The catalog also lists what the account may not use. */
const LIST_TABLES = `SELECT nspname AS schema, pg_table_is_visible(c.oid) AS "isUsed",
    nspname = ANY (current_schemas(false)) AS "isInPath", has_schema_privilege(n.oid, 'USAGE') AS "mayUseSchema",
    has_table_privilege(c.oid, 'SELECT') AS "maySelect", row_security_active(c.oid) AS "hasRowSecurity"
  FROM ${CATALOG} WHERE relname = '${TABLE}' AND relkind IN ('r', 'p', 'v', 'f') AND relpersistence <> 't'
  ORDER BY nspname`

export const quoteName = (name: string): string => `"${name.replaceAll('"', '""')}"`
export const tableIn = (schema: string): string => `${quoteName(schema)}.${TABLE}`

export const listTables = async (connection: PostgresConnection): Promise<readonly PositionTable[]> =>
  await connection.rows<PositionTable>(LIST_TABLES)

/** @returns null if the used table has the consumer's row, or if no other table can have it */
export async function findMisplaced(
  connection: PostgresConnection,
  { consumer, cluster, formerKeys = [] }: ConsumerContext,
  tables: readonly PositionTable[]
): Promise<MisplacedPosition | null> {
  const hasRow = async ({ schema, mayUseSchema, maySelect }: PositionTable): Promise<boolean> => {
    const select = `SELECT 1 FROM ${tableIn(schema)} WHERE consumer = ANY (string_to_array($1, ' ')) AND cluster = $2`
    const keys = [consumer, ...formerKeys].join(' ')
    return mayUseSchema && maySelect && (await connection.rows(select, [keys, cluster.id])).length > 0
  }
  const used = tables.find(({ isUsed }) => isUsed)
  const others = tables.filter(table => table !== used)
  if (others.length === 0 || (used !== undefined && (await hasRow(used)))) return null
  for (const table of others) {
    if (!(await hasRow(table))) continue
    const cause =
      table.isInPath && used !== undefined
        ? `${tableIn(used.schema)} comes first in the search path`
        : "that schema is not in the account's search path"
    return new MisplacedPosition(
      `the position of ${consumer} is in the schema ${quoteName(table.schema)}, but ${cause}`
    )
  }
  const unreadable = others.find(table => whyUnreadable(table) !== null)
  if (unreadable === undefined) return null
  return new MisplacedPosition(
    `the position of ${consumer} is not in the search path and may be in the schema ` +
      `${quoteName(unreadable.schema)}, but ${whyUnreadable(unreadable)}`
  )
}

function whyUnreadable({ mayUseSchema, maySelect, hasRowSecurity }: PositionTable): string | null {
  if (!mayUseSchema) return 'the account lacks the USAGE privilege on that schema'
  if (!maySelect) return `the account lacks the SELECT privilege on its ${TABLE} table`
  return hasRowSecurity ? `row-level security may hide rows of its ${TABLE} table` : null
}

/** Tables whose name occurs twice. This does not depend on privileges, which an admin may change during `setup`. */
const LIST_DUPLICATES = `SELECT oid::text AS id FROM pg_class WHERE relkind IN ('r', 'p')
  AND relname IN (SELECT relname FROM pg_class GROUP BY relname HAVING count(*) > 1)`

/** The parameter is the schema that the store used before `setup`, in case the account has lost it since. */
const HOME = `coalesce(${USED_SCHEMA}, $1::name)`

/** Tables in other schemas that have the name of one beside the store's table. */
const LIST_NAMESAKES = `SELECT c.oid::text AS id, format('%I.%I', nspname, c.relname) AS name,
    format('%I.%I', ${HOME}, c.relname) AS hidden, pg_table_is_visible(c.oid) AS "isVisible"
  FROM ${CATALOG} WHERE c.relkind IN ('r', 'p') AND relpersistence <> 't' AND nspname <> ${HOME}
    AND relname IN (SELECT relname FROM ${CATALOG} WHERE nspname = ${HOME})`

interface Namesake {
  readonly id: string
  readonly name: string
  readonly hidden: string
  readonly isVisible: boolean
}

/**
 * `CREATE TABLE IF NOT EXISTS` looks only in the first schema of the search path. If an account gains an earlier one,
 * the consumer would keep its position, and go on in empty copies of its tables.
 */
export async function refuseEmptyCopies(
  connection: PostgresConnection,
  tables: readonly PositionTable[],
  setup: () => Promise<void>
): Promise<void> {
  const before = new Set((await connection.rows<Pick<Namesake, 'id'>>(LIST_DUPLICATES)).map(({ id }) => id))
  await setup()
  const used = tables.find(({ isUsed }) => isUsed)
  const after = await connection.rows<Namesake>(LIST_NAMESAKES, [used?.schema ?? null])
  const copy = after.find(({ id, isVisible }) => isVisible && !before.has(id))
  if (copy !== undefined) throw new EmptyCopy(copy)
}

export class EmptyCopy extends Error {
  constructor({ name, hidden }: Namesake) {
    super(
      `setup would create the empty table ${name}, which hides ${hidden}. Put the schema of the existing table ` +
        "first in the account's search_path, or move the table with ALTER TABLE ... SET SCHEMA"
    )
  }
}
