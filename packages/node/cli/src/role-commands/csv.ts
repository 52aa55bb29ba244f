/** `-o csv`: the answer of a role as a table for spreadsheets, quoted as in RFC 4180. */

import { type Context, globalOptions, type OptionTable, usageError } from '@hivemind/command'
import { printable } from '@hivemind/command/output'
import { type AnswerText, isRow, jsonText } from '@hivemind/command/roles'
import { warningOf } from '../warning-types.ts'

export const csvOptions: OptionTable = {
  output: {
    ...globalOptions.output,
    choices: [...globalOptions.output.choices, 'csv'],
    about: 'Output format: table, wide, json, ndjson or csv.'
  }
}

const FORMULA = /^\s*[=+\-@]/
const MONTH =
  'jan(uary)?|feb(ruary)?|mar(ch)?|apr(il)?|may|june?|july?|aug(ust)?|sep(t|tember)?|oct(ober)?|(nov|dec)(ember)?'
/** Names that a spreadsheet may turn into a number, a date or a truth value, such as `007`, `mar-1` and `true`. */
const CONVERTED = new RegExp(`^(\\d|(true|false)$|(${MONTH})[-.]?\\d[-.\\d]*$)`, 'i')

/** Quotes do not keep a spreadsheet from evaluating a cell, but an apostrophe in front does. */
function cellOf(value: unknown, isName: boolean): string {
  if (typeof value !== 'string') return String(value ?? '')
  const text = (FORMULA.test(value) || (isName && CONVERTED.test(value)) ? "'" : '') + printable(value)
  return /[",;]/.test(text) ? `"${text.replaceAll('"', '""')}"` : text
}

export const csvOf = (rows: ReadonlyArray<Readonly<Record<string, unknown>>>, columns: readonly string[]): string =>
  [columns, ...rows.map(row => columns.map((column, index) => cellOf(row[column], index === 0)))]
    .map(cells => cells.join(','))
    .join('\n')

/** @param notes - the field with sentences about the answer. They go to stderr, so that a file has only the table */
export function csvText(
  { globals, progress }: Context,
  columns: readonly string[],
  notes: string | undefined,
  on: string | undefined
): AnswerText {
  if (globals.watch || on === 'all')
    throw usageError('-o csv writes a single table', `Remove ${globals.watch ? '-w' : '--on all'}.`)
  return {
    line: jsonText.line,
    whole(answer) {
      const rows = [answer].flat().filter(isRow)
      const sentences = notes === undefined ? [] : rows.flatMap(row => row[notes] ?? [])
      for (const sentence of sentences) progress.warn(warningOf('answer-incomplete', jsonText.line(sentence)))
      return csvOf(rows, columns)
    }
  }
}
