/**
 * The fields of an ask's input as options: `rateBy` is `--rate-by`, and `idleSeconds` is `--idle 90s`. The name of the
 * field works as well, unlisted.
 */

import { existsSync } from 'node:fs'
import { resolve } from 'node:path'
import type { RoleCommands } from '@hivemind/api'
import { HivemindError, parseDuration, parseSize, warningLine } from '@hivemind/base'
import { globalOptions, type OptionRow, type OptionTable, parsedBy, usageError } from '@hivemind/command'
import { jsonArgument, parsePairs, readText, splitWords } from '@hivemind/command/input'
import type { Sink } from '@hivemind/command/output'
import { warningOf } from '../warning-types.ts'

export type Field = RoleCommands['commands'][number]['fields'][number]
type Given = Readonly<Record<string, unknown>>
/** Where warnings go. */
type Warnings = Pick<Sink, 'write'>

/** A unit at the end of a field's name, as in `idleSeconds`. `one` is its size in milliseconds or bytes. */
interface Unit {
  readonly word: string
  readonly sign: string
  readonly value: 'TIME' | 'SIZE'
  readonly one: number
}
const UNITS: readonly Unit[] = (
  [
    ['ms', 'ms', 'TIME', 1],
    ['seconds', 's', 'TIME', 1e3],
    ['minutes', 'm', 'TIME', 6e4],
    ['hours', 'h', 'TIME', 36e5],
    ['days', 'd', 'TIME', 864e5],
    ['bytes', 'B', 'SIZE', 1],
    ['kib', 'KiB', 'SIZE', 2 ** 10],
    ['mib', 'MiB', 'SIZE', 2 ** 20],
    ['gib', 'GiB', 'SIZE', 2 ** 30]
  ] as const
).map(([word, sign, value, one]) => ({ word, sign, value, one }))

const kebabCase = (name: string): string =>
  name
    .replace(/([KMG])iB/g, '$1ib')
    .replace(/([a-z0-9])([A-Z])/g, '$1-$2')
    .toLowerCase()

const unitOf = ({ name, kind }: Pick<Field, 'name' | 'kind'>): Unit | undefined =>
  kind === 'number' ? UNITS.find(({ word }) => kebabCase(name).split('-').at(-1) === word) : undefined

/** A field with the names of its option; the help lists the first. */
interface FieldOption {
  readonly field: Field
  readonly names: readonly [string, ...string[]]
}

export function nameOptions(fields: readonly Field[]): readonly FieldOption[] {
  const taken = new Set(['on', ...Object.keys(globalOptions), ...fields.map(({ name }) => name)])
  return fields.map(field => {
    const whole = kebabCase(field.name)
    const short = unitOf(field) === undefined ? whole : whole.replace(/-[a-z]+$/, '')
    const free = [field.option ?? short, whole].filter(name => name === field.name || !taken.has(name))
    for (const name of free) taken.add(name)
    return { field, names: [...new Set([...free, field.name])] as [string, ...string[]] }
  })
}

const VALUES: Readonly<Partial<Record<Field['kind'], string>>> = {
  number: 'N',
  json: 'JSON',
  file: 'FILE',
  path: 'FILE',
  list: 'LIST'
}

const repeats = ({ kind, pairs, numbers, join }: Field): boolean =>
  kind === 'list' || pairs === true || numbers === true || join !== undefined

/** The option that turns off a flag which is on by default. */
const negationOf = ({ field, names }: FieldOption): string | undefined =>
  field.kind === 'flag' && field.default === 'true' ? `no-${names[0]}` : undefined

function rowOf(field: Field): OptionRow {
  const { name, about, kind, required, choices, pairs, numbers, split } = field
  if (kind === 'flag') return { kind: 'flag', about: about || name }
  const byDefault = defaultOf(field)
  return {
    kind: 'text',
    about: `${about || name}${required ? ' (required)' : ''}`,
    value:
      unitOf(field)?.value ??
      (pairs === true || split === false ? 'KEY=VALUE' : (VALUES[numbers ? 'list' : kind] ?? 'TEXT')),
    ...(choices !== undefined && { choices }),
    ...(byDefault !== undefined && { default: byDefault, isDefaultRemote: true }),
    ...(repeats(field) && { repeats: true })
  }
}

/** The default of a field as a user would type it; undefined if the default is empty. */
const defaultOf = (field: Field): string | undefined =>
  ['', '[]', '{}', 'null'].includes(field.default ?? '') ? undefined : `${field.default}${unitOf(field)?.sign ?? ''}`

export const listedOptions = (options: readonly FieldOption[]): OptionTable =>
  Object.fromEntries(
    options.flatMap(option => {
      const {
        field,
        names: [name]
      } = option
      const negation = negationOf(option)
      const off = { kind: 'flag', about: `Turn off --${name}, which is the default.` } as const
      const row = { ...rowOf(field), ...(field.short !== undefined && { short: field.short }) }
      return [[name, row], ...(negation === undefined ? [] : [[negation, off]])]
    })
  )

export const unlistedOptions = (options: readonly FieldOption[]): OptionTable =>
  Object.fromEntries(options.flatMap(({ field, names: [, ...others] }) => others.map(name => [name, rowOf(field)])))

/** The input of the ask. Defaults are left to the role, which may be of another release. */
export function inputOf(
  positional: readonly Field[],
  options: readonly FieldOption[],
  given: Given,
  operands: readonly string[],
  warnings: Warnings
): Given {
  const values = [
    ...positional.map((field, at) => {
      // A list at the end takes all words that are left.
      const words = operands.slice(at, field.kind === 'list' && at === positional.length - 1 ? undefined : at + 1)
      if (words.length === 0) return [field.name, undefined] as const
      // The words of a program may be empty, or look like JSON.
      const value = field.split === false ? words : readValue(field, field.name.toUpperCase(), words, warnings)
      return [field.name, value] as const
    }),
    ...options.map(option => [option.field.name, readOption(option, given, warnings)] as const)
  ]
  return Object.fromEntries(values.filter(([, value]) => value !== undefined))
}

function readOption(option: FieldOption, given: Given, warnings: Warnings): unknown {
  const { field, names } = option
  if (given[negationOf(option) ?? ''] === true) return false
  // A flag that is not given is false, and the role may have another default.
  if (field.kind === 'flag') return names.some(name => given[name] === true) || (field.required ? false : undefined)
  const used = names.filter(name => given[name] !== undefined)
  const [name, other] = used
  if (name === undefined && field.required)
    throw usageError(`--${names[0]} is missing: ${field.about || 'the role needs it'}`)
  if (other !== undefined && !repeats(field))
    throw usageError(`--${name} and --${other} are the same option; use only one of them`)
  const words = used.flatMap(one => given[one] as string)
  return name === undefined ? undefined : readValue(field, `--${name}`, words, warnings)
}

/** @param words - one, or several for a field that repeats */
function readValue(field: Field, what: string, words: readonly string[], warnings: Warnings): unknown {
  const { kind, split, pairs, join } = field
  const [word = ''] = words
  if (field.numbers === true && !words.some(one => /^\s*[[@]/.test(one)))
    return words.flatMap(splitWords).map(one => parsedBy(what, () => numberOf(one, undefined, what, warnings)))
  if (field.numbers === true) return words.flatMap(one => jsonArgument(one, what, '[1]'))
  switch (kind) {
    // As curl has it: --user-data @file. A name can begin with @, too.
    case 'file':
      return readFileText(existsSync(word) ? word : word.replace(/^@/, ''))
    case 'path':
      return word === '' || /^https?:\/\//i.test(word) ? word : resolve(word)
    case 'list':
      return words.flatMap(one =>
        one.startsWith('[') && !/^\[[\da-f]*:/i.test(one)
          ? jsonArgument(one, what, '["a"]')
          : split === false
            ? [one].filter(Boolean)
            : splitWords(one)
      )
    case 'json':
      return pairs !== true || (words.length === 1 && isJson(word))
        ? jsonArgument(word, what, '{"a":1}')
        : parsePairs(
            what,
            words.flatMap(one => (isJson(one) ? pairsIn(one, what) : [one]))
          )
    case 'number':
      return parsedBy(what, () => numberOf(word, unitOf(field), what, warnings))
    default:
      return words.join(join)
  }
}

/** The size limit of a request to a role. */
const FILE_BYTES_MAX = 4 * 1_048_576

function readFileText(path: string): string {
  const text = readText(path)
  const bytes = Buffer.byteLength(JSON.stringify(text))
  if (bytes <= FILE_BYTES_MAX) return text
  throw usageError(
    'the file is too large; expected less than 4 MiB',
    'Split it, and send the parts one at a time. Each part of a table needs the header.'
  )
}

const isJson = (word: string): boolean => /^\s*[{@]/.test(word)
const pairsIn = (json: string, what: string): string[] =>
  Object.entries(jsonArgument(json, what, '{"a":"b"}') as object).map(pair => pair.join('='))

/** The value of a setting: a number, or a duration or size if its name ends with a unit. */
export const amountOf = (name: string, text: string): number =>
  numberOf(text, unitOf({ name, kind: 'number' }), name, process.stderr)

/** Parse an amount into the unit of its field. A bare number is accepted if it is 0, or the option names the unit. */
function numberOf(text: string, unit: Unit | undefined, name: string, warnings: Warnings): number {
  const isPlain = text.trim() !== '' && Number.isFinite(Number(text))
  if (/^\s*-?\d+\s*$/.test(text) && !Number.isSafeInteger(Number(text)))
    throw new SyntaxError(`a smaller number: ${text} would lose precision`)
  if (unit === undefined && !isPlain) throw new SyntaxError(`a number; found "${text}"`)
  if (unit === undefined || (isPlain && (Number(text) === 0 || name.toLowerCase().endsWith(unit.word))))
    return Number(text)
  if (isPlain) throw new SyntaxError(`a number with a unit, such as ${text}${unit.sign}`)
  if (unit.value === 'TIME') return parseDuration(text) / unit.one
  // A size is rounded up to a whole unit, such as 10MB to 10 MiB. Less than one unit is probably a mistake.
  const exact = parseSize(text) / unit.one
  const whole = Math.ceil(exact)
  if (exact > 0 && exact < 1)
    throw new SyntaxError(`at least 1${unit.sign}, since it counts whole ${unit.sign}; found "${text}"`)
  if (whole !== exact) {
    const rounding = `${name} counts whole ${unit.sign}, so ${text} is rounded up to ${whole}${unit.sign}`
    warnings.write(`${warningLine(warningOf('size-rounded', rounding))}\n`)
  }
  return whole
}

/**
 * An error about a field of the input, with the name of its option instead.
 */
export function inTermsOfOptions(error: unknown, options: readonly FieldOption[]): unknown {
  if (!(error instanceof HivemindError) || error.code !== 'HIVE_ROLE_ASK') return error
  const { issue } = error.details
  if (issue === undefined) return error
  const { field, names } = options.find(option => option.field.name === issue.field) ?? {}
  const unit = field === undefined ? undefined : unitOf(field)
  const message =
    names === undefined
      ? error.message
      : `--${names[0]}: ${issue.text}${unit === undefined ? '' : ` (in ${unit.sign})`}`
  return new HivemindError({ ...error.details, message, hint: 'Add --help to see how to use the command.' })
}
