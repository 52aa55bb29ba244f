/**
 * Reads tables as people and spreadsheets save them: CSV (RFC 4180), with any usual separator, the columns in any order
 * under the names that people give them, and titles above the header.
 *
 * Pure.
 */

export interface TableRow<Column extends string> {
  /** Where the row begins, from 1. */
  readonly line: number
  /** Values without surrounding spaces; empty for a column that is not in the table. */
  readonly fields: Readonly<Record<Column, string>>
  /** All values in their order, also those of other columns. */
  readonly cells: readonly string[]
}

export interface Table<Column extends string> {
  /** Columns that the header names; null when there is no header. */
  readonly header: readonly Column[] | null
  /** The header as it is written, so that a caller can say which columns it does not read; empty without one. */
  readonly headings: readonly string[]
  readonly rows: ReadonlyArray<TableRow<Column>>
}

/** The names of each column, in the order of a table without a header. */
export type ColumnNames<Column extends string> = Readonly<Record<Column, RegExp>>

interface Row {
  readonly line: number
  readonly fields: readonly string[]
}

const SEPARATORS = [',', ';', '\t', '|']
/** Rows in which the header may be. */
const HEADER_ROWS_MAX = 10

/** @param required - columns without which a row is no header */
export function parseTable<Column extends string>(
  text: string,
  names: ColumnNames<Column>,
  required: readonly NoInfer<Column>[]
): Table<Column> {
  const plain = text.replace(/\r\n?/g, '\n')
  const columns = Object.keys(names) as Column[]
  for (const separator of SEPARATORS) {
    const rows = rowsOf(plain, separator)
    for (const [at, { fields }] of firstOf(rows).entries()) {
      const found = columns.map(column => fields.findIndex(field => names[column].test(field)))
      if (!required.every(column => found[columns.indexOf(column)] !== -1)) continue
      const header = columns.filter((_, column) => found[column] !== -1)
      const below = [...rowsOf(plain, separator)].slice(at + 1)
      return { header, headings: fields, rows: below.map(row => named(row, columns, found)) }
    }
  }
  const separator = /^[^#,;\t|\n][^,;\t|\n]*([,;\t|])/m.exec(plain)?.[1] ?? ','
  const rows = [...rowsOf(plain, separator)].map(row => named(row, columns, [...columns.keys()]))
  return { header: null, headings: [], rows }
}

function firstOf(rows: Generator<Row>): readonly Row[] {
  const first: Row[] = []
  for (const row of rows) if (first.push(row) === HEADER_ROWS_MAX) break
  return first
}

const named = <Column extends string>(
  { line, fields }: Row,
  columns: readonly Column[],
  places: readonly number[]
): TableRow<Column> => ({
  line,
  cells: fields,
  fields: Object.fromEntries(columns.map((column, at) => [column, fields[places[at] ?? -1] ?? ''])) as Record<
    Column,
    string
  >
})

/** The rows with a value. A value in quotes may contain separators, line ends, and quotes that are written twice. */
function* rowsOf(text: string, separator: string): Generator<Row, void, void> {
  const field = new RegExp(` *"((?:[^"]|"")*)" *(?=[${separator}\n]|$)|[^${separator}\n]*`, 'y')
  let at = 0
  let line = 1
  while (at < text.length) {
    const fields: string[] = []
    const first = line
    do {
      field.lastIndex = at
      const [whole = '', quoted] = field.exec(text) ?? []
      fields.push((quoted?.replaceAll('""', '"') ?? whole).trim())
      line += whole.split('\n').length - 1
      at += whole.length + 1
    } while (text[at - 1] === separator)
    line++
    if (fields.some(value => value !== '') && !fields[0]?.startsWith('#')) yield { line: first, fields }
  }
}
