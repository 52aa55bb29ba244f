/**
 * The SQL with which a team moves the position in one of the SDK's stores back, to replay events. It fails unless it
 * moves exactly one row, so that the team's deletions in the same transaction are never committed without it. Pure.
 */
import type { Place } from '../../history/position.ts'
import type { ConsumerStatus } from '../process/local-status.ts'

export interface Rewind {
  readonly table: NonNullable<ConsumerStatus['table']>
  /** The key of the row, and the cluster that owns it. */
  readonly consumer: string
  readonly cluster: string
  /** The place after which the replay begins. */
  readonly place: Place
  /** Whether the stored position may be earlier than that place, because a predecessor has applied those events. */
  readonly isInherited: boolean
}

const TABLE = 'hivemind_consumers'

const literal = (text: string): string => `'${text.replaceAll("'", "''")}'`

/** The name comes from another node. With Unicode escapes, it can end neither its quotes nor the `DO` block. */
function identifier(name: string): string {
  const escaped = name.replace(
    /["$\\\p{C}]/gu,
    letter => `\\+${(letter.codePointAt(0) ?? 0).toString(16).padStart(6, '0')}`
  )
  return escaped === name ? `"${name}"` : `U&"${escaped}"`
}

export function rewindSql({ table, consumer, cluster, place, isInherited }: Rewind): string {
  const isPostgres = table.dialect === 'postgres'
  const storedIndex = isPostgres ? "split_part(position, '-', 1)::bigint" : 'CAST(position AS INTEGER)'
  const isAhead = isInherited ? `coalesce(${storedIndex}, -1) <> ${place.index}` : `${storedIndex} > ${place.index}`
  const name = isPostgres && table.schema !== undefined ? `${identifier(table.schema)}.${TABLE}` : TABLE
  const update = [
    `UPDATE ${name} SET position = ${literal(place.position)}`,
    `  WHERE consumer = ${literal(consumer)} AND cluster = ${literal(cluster)}`,
    `  AND ${isAhead};`
  ]
  const failure = `${consumer} is not past entry ${place.index} in this database`
  return (isPostgres ? checkedInPostgres : checkedInSqlite)(update, failure).join('\n')
}

const checkedInPostgres = (update: readonly string[], failure: string): string[] => [
  'DO $$ BEGIN',
  ...update.map(line => `  ${line}`),
  `  IF NOT FOUND THEN RAISE EXCEPTION USING MESSAGE = ${literal(failure)}; END IF;`,
  'END $$;'
]

/** Outside triggers, SQLite can raise an error of our own only as the name of a constraint. */
const checkedInSqlite = (update: readonly string[], failure: string): string[] => [
  `CREATE TEMP TABLE hivemind_moved (n CONSTRAINT ${literal(failure)} CHECK (n = 1));`,
  ...update,
  'INSERT INTO hivemind_moved VALUES (changes());',
  'DROP TABLE hivemind_moved;'
]
