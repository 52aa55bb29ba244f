/** The answer of a role as text: a table, names and values, or JSON. Pure. */
import type { RoleCommands } from '@hivemind/api'
import { escapeControls } from '@hivemind/base'
import { fields } from '../output/reply.ts'
import { paint, printable, type Style } from '../terminal/style.ts'
import { renderTable } from '../terminal/table.ts'

type Command = Pick<RoleCommands['commands'][number], 'name' | 'columns' | 'format' | 'notes' | 'problems'>
type Row = Readonly<Record<string, unknown>>

/** How values are written as text. */
export interface AnswerText {
  /** A complete answer. */
  readonly whole: (answer: unknown, style: Style) => string
  /** One value of a streamed answer, on one line. */
  readonly line: (value: unknown) => string
  /** Lists that several nodes answered with, as one table. Without it, each list is one line. */
  readonly table?: (lists: readonly NodeList[], style: Style) => string
  /** Whether the text of a complete answer names a problem. */
  readonly showsProblem?: (answer: unknown) => boolean
  /** Set if the text is JSON, which programs may read: nothing is added to it. */
  readonly isJson?: true
}

/** The rows with which one node has answered. `node` is null if only one node was asked. */
export interface NodeList {
  readonly node: string | null
  readonly rows: readonly unknown[]
}

export const jsonText: AnswerText = {
  whole: answer => JSON.stringify(answer, null, 2),
  line: value => printable(typeof value === 'string' ? value : JSON.stringify(value)),
  isJson: true
}

export const isRow = (value: unknown): value is Row =>
  typeof value === 'object' && value !== null && !Array.isArray(value)

function listIn(answer: unknown, field: string | undefined): readonly unknown[] {
  const found = [answer].flat().flatMap(row => (field !== undefined && isRow(row) ? [row[field]] : []))
  return found.filter(Array.isArray).flat()
}

/** What the role has refused of a command that succeeded in part. */
export const refusedIn = ({ problems }: Command, answer: unknown): readonly unknown[] => listIn(answer, problems)

/** A line of a program's output. */
export const outputLine = (value: unknown): string =>
  escapeControls(
    isRow(value) ? `${value['text']}${value['partial'] === true ? ' [line continues]' : ''}` : String(value),
    '\t'
  )

export function answerTextOf(command: Command): AnswerText {
  const { name, columns, notes, format = name.endsWith(' show') ? 'fields' : 'json' } = command
  if (format === 'lines') return { whole: answer => [answer].flat().map(outputLine).join('\n'), line: outputLine }
  const isJson = columns.length === 0 && format === 'json'
  const body = (answer: unknown, style: Style): string => {
    if (isJson) return jsonText.whole(answer, style)
    if (columns.length === 0 || typeof answer !== 'object' || answer === null) return fieldsText(answer, style, notes)
    return tableText([{ node: null, rows: [answer].flat() }], columns, style)
  }
  return {
    whole(answer, style) {
      const refused = refusedIn(command, answer)
      const sentences = isJson ? [] : listIn(answer, notes).map(jsonText.line)
      return [
        body(answer, style),
        ...sentences,
        ...(refused.length === 0 ? [] : ['', fieldsText(refused, style)])
      ].join('\n')
    },
    line: value =>
      columns.length > 0 && isRow(value)
        ? printable(columns.map(column => cellText(value[column])).join('  '))
        : jsonText.line(value),
    showsProblem: answer =>
      refusedIn(command, answer).length > 0 ||
      (columns.includes('problem') && [answer].flat().some(row => isRow(row) && cellText(row['problem']) !== '-')),
    ...(columns.length > 0 && { table: (lists, style) => tableText(lists, columns, style) }),
    ...(isJson && { isJson })
  }
}

function cellText(value: unknown): string {
  if (value === undefined || value === null || value === '') return '-'
  if (Array.isArray(value) && value.every(one => typeof one !== 'object')) return value.join(',') || '-'
  if (isRow(value) && Object.keys(value).length === 0) return '-'
  return typeof value === 'object' ? JSON.stringify(value) : String(value)
}

/** Whether a value needs lines of its own: an object, a list of them, or a text of several lines. */
const isBlock = (value: unknown): boolean =>
  typeof value === 'string'
    ? value.includes('\n')
    : [value].flat().some(one => isRow(one) && Object.keys(one).length > 0)

const COLUMNS_MAX = 12

/** Large objects with nested ones would make a line of hundreds of characters, so they follow one another. */
function listText(rows: readonly Row[], style: Style): string {
  const columns = [...new Set(rows.flatMap(Object.keys))]
  return columns.length > COLUMNS_MAX && rows.some(row => Object.values(row).some(isBlock))
    ? rows.map(row => fieldsText(row, style)).join('\n\n')
    : tableText([{ node: null, rows }], columns, style)
}

/** Names and values. A list of objects is a table, and what is nested follows below, indented. */
function fieldsText(value: unknown, style: Style, leftOut?: string): string {
  if (Array.isArray(value) && value.length > 0 && value.every(isRow)) return listText(value, style)
  if (!isRow(value)) return cellText(value).trimEnd().split('\n').map(printable).join('\n')
  const entries = Object.entries(value).filter(([name]) => name !== leftOut)
  const plain = entries
    .filter(([, one]) => !isBlock(one))
    .map(([name, one]) => [printable(name), printable(cellText(one))] as const)
  const blocks = entries
    .filter(([, one]) => isBlock(one))
    .map(
      ([name, one]) => `${paint(style, 'bold', printable(name))}\n${fieldsText(one, style).replace(/^(?=.)/gm, '  ')}`
    )
  return [...(plain.length === 0 ? [] : [fields(style, plain)]), ...blocks].join('\n\n')
}

function tableText(lists: readonly NodeList[], columns: readonly string[], style: Style): string {
  const titles = columns.map((title, at) => ({ title: title.toUpperCase(), ...(at > 0 && { cut: true as const }) }))
  const isNamed = lists.some(({ node }) => node !== null)
  return renderTable(
    {
      columns: isNamed ? [{ title: 'NODE' }, ...titles] : titles,
      rows: lists.flatMap(({ node, rows }) =>
        rows.map(row => [
          ...(node === null ? [] : [node]),
          ...columns.map(column => cellText((row as Row | null)?.[column]))
        ])
      ),
      empty: 'none'
    },
    style
  )
}
