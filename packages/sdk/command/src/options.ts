/** Global options, and the parser that reads a command line by a table of options. */
import { type ParseArgsOptionsConfig, parseArgs } from 'node:util'
import { didYouMean, HivemindError, parseCount, parseDuration } from '@hivemind/base'
import type { OptionRow, OptionTable, Values } from './command.ts'
import { errorOf } from './errors.ts'
import { formatDuration } from './terminal/units.ts'

export const globalOptions = {
  'data-dir': {
    kind: 'text',
    value: 'DIR',
    about: 'Data directory of the agent [HIVEMIND_DATA_DIR].'
  },
  addr: {
    kind: 'text',
    value: 'ADDR',
    about: 'API address of the agent, such as unix:///run/hivemind/agent.sock [HIVEMIND_ADDR].'
  },
  context: {
    kind: 'text',
    value: 'NAME',
    about: 'Remote cluster, as named with "hivemind context add" [HIVEMIND_CONTEXT].'
  },
  output: {
    kind: 'text',
    short: 'o',
    value: 'FORMAT',
    choices: ['table', 'wide', 'json', 'ndjson'],
    about: 'Output format: table, wide (more columns), json or ndjson [HIVEMIND_OUTPUT].'
  },
  json: { kind: 'flag', about: 'Same as -o json.' },
  'no-color': { kind: 'flag', about: 'Disable colors [NO_COLOR].' },
  ascii: { kind: 'flag', about: 'Use ASCII characters only.' },
  timeout: { kind: 'duration', value: 'TIME', default: '10s', about: 'Timeout for each request to the agent.' },
  accept: {
    kind: 'text',
    value: 'LOSSES',
    repeats: ',',
    about: 'Allow the losses for which the command was refused, such as opens:shop.example.com.'
  },
  watch: { kind: 'flag', short: 'w', about: 'Keep running and show changes.' },
  help: { kind: 'flag', short: 'h', about: 'Show help for a command.' },
  version: { kind: 'flag', about: 'Show the version.' }
} as const satisfies OptionTable
export type GlobalValues = Values<typeof globalOptions>

const OUTPUT_FORMATS = globalOptions.output.choices

/** The output format by the options and the environment. @throws {HivemindError} HIVE_CLI_USAGE */
export function outputFormat(
  { json, output }: { readonly json: boolean; readonly output: string | undefined },
  { HIVEMIND_OUTPUT: byDefault }: Readonly<Record<string, string | undefined>>
): (typeof OUTPUT_FORMATS)[number] {
  if (json) return 'json'
  // A command may have formats of its own, which are text.
  if (output !== undefined) return OUTPUT_FORMATS.find(format => format === output) ?? 'table'
  return byDefault === undefined || byDefault.trim() === ''
    ? 'table'
    : chosen('HIVEMIND_OUTPUT', byDefault, OUTPUT_FORMATS)
}

/** An error about an invalid command line. */
export const usageError = (message: string, hint?: string): HivemindError =>
  new HivemindError(errorOf('HIVE_CLI_USAGE', message, hint === undefined ? {} : { hint }))

/**
 * Parse a command line by a table of options.
 *
 * @param unlisted - more options, which an error does not suggest
 * @returns the options by their long names, with defaults; the positional arguments in order; and the options that
 *   take one value and got different ones
 * @throws {HivemindError} HIVE_CLI_USAGE with the invalid word and what was expected
 */
export function readOptions<Table extends OptionTable>(
  table: Table,
  words: readonly string[],
  unlisted: OptionTable = {}
): { options: Values<Table>; operands: string[]; overridden: string[] } {
  const rows = Object.entries({ ...unlisted, ...table })
  rejectSingleDash(table, words)
  const { values, positionals } = parsed(
    table,
    words.map(protect),
    Object.fromEntries(
      rows.map(([name, row]) => [
        name,
        { type: row.kind === 'flag' ? 'boolean' : 'string', multiple: true, ...(row.short && { short: row.short }) }
      ])
    )
  )
  const given = (name: string): string[] => [values[name] ?? []].flat().map(value => restore(String(value)))
  const textsOf = (name: string, { defaultWith = {} }: OptionRow): string[] =>
    given(name).length > 0
      ? given(name)
      : Object.entries(defaultWith).flatMap(([other, text]) => (given(other).length > 0 ? text : []))
  return {
    options: Object.fromEntries(
      rows.map(([name, row]) => [name, valueFor(name, row, textsOf(name, row))])
    ) as Values<Table>,
    operands: positionals.map(restore),
    overridden: rows.flatMap(([name, { repeats }]) =>
      repeats === undefined && new Set(given(name)).size > 1 ? [name] : []
    )
  }
}

/**
 * A pasted PEM key begins with dashes, so `parseArgs` would take it for an option. A NUL in front hides it from the
 * parser. The mark is unambiguous, because no argument of a program can contain a NUL.
 */
const protect = (word: string): string => (word.startsWith('---') ? `\0${word}` : word)
const restore = (word: string): string => (word.startsWith('\0') ? word.slice(1) : word)

function parsed(table: OptionTable, words: readonly string[], options: ParseArgsOptionsConfig) {
  try {
    return parseArgs({ args: [...words], options, allowPositionals: true, strict: true })
  } catch (cause) {
    if (!(cause instanceof TypeError)) throw cause
    const unknown = /Unknown option '(-{1,2}[^'\s]*)/.exec(cause.message)?.[1]
    if (unknown === undefined) throw usageError((cause.message.split('. ')[0] ?? cause.message).replace(/\.$/, ''))
    const known = Object.keys(table).map(name => `--${name}`)
    throw usageError(`unknown option ${unknown}${didYouMean(unknown, known)}`)
  }
}

function valueFor(name: string, row: OptionRow, given: readonly string[]): unknown {
  if (row.kind === 'flag') return given.length > 0
  if (given.length === 0 && (row.repeats === true || row.isDefaultRemote === true)) return undefined
  if (row.repeats === true) return given
  const text = row.repeats === ',' && given.length > 0 ? given.join() : (given.at(-1) ?? row.default)
  if (text === undefined) return undefined
  if (row.choices !== undefined) return chosen(`--${name}`, text, row.choices)
  if (row.kind === 'duration') {
    const ms = parsedBy(`--${name}`, () => parseDuration(text, row.plain))
    if (ms < (row.minimum ?? 0))
      throw usageError(`--${name} must be at least ${formatDuration(row.minimum ?? 0)}; ` + `found "${text}"`)
    return ms
  }
  if (row.kind === 'count') {
    const count = parsedBy(`--${name}`, () => parseCount(text))
    if (count < (row.minimum ?? 0))
      throw usageError(`--${name} must be a whole number, at least ${row.minimum}; found "${text}"`)
    return count
  }
  return text
}

/** Find the choice that a text names, ignoring case. @throws {HivemindError} HIVE_CLI_USAGE */
export function chosen<Word extends string>(what: string, text: string, choices: readonly Word[]): Word {
  const word = text.trim().toLowerCase()
  const found = choices.find(choice => choice.toLowerCase() === word)
  if (found !== undefined) return found
  throw usageError(`${what} must be ${alternatives(choices)}; found "${text}"${didYouMean(word, choices)}`)
}

/** Run a parser, and turn its SyntaxError into a usage error that reads "WHAT must be MESSAGE". */
export function parsedBy<Value>(what: string, parse: () => Value): Value {
  try {
    return parse()
  } catch (cause) {
    if (cause instanceof SyntaxError) throw usageError(`${what} must be ${cause.message}`)
    throw cause
  }
}

/** An age or a time, in milliseconds since 1970. @throws {HivemindError} HIVE_CLI_USAGE */
export function timeIn(option: string, text: string): number {
  if (!/^\d{4}-/.test(text.trim())) return Date.now() - parsedBy(option, () => parseDuration(text))
  const time = Date.parse(text)
  if (!Number.isNaN(time)) return time
  throw usageError(`${option} must be an age such as 2h, or a time such as 2026-12-24T08:00:00Z`)
}

/** `a, b or c`. */
export const alternatives = (words: readonly string[]): string =>
  words.length < 2 ? words.join('') : `${words.slice(0, -1).join(', ')} or ${words.at(-1)}`

/** Reject `-type`, which would be parsed as `-t -y -p -e` and reported as an unknown `-t`. */
export function rejectSingleDash(table: OptionTable, words: readonly string[]): void {
  for (const word of words) {
    if (word === '--') return
    const long = /^-([a-z][a-z-]{1,})(=.*)?$/i.exec(word)?.[1]
    if (long !== undefined && long in table)
      throw usageError(`${word} has one dash; long options need two`, `Use -${word}.`)
  }
}
