/** Reads `.env` and the files of `env_file`, as in "Env_file format" of the Compose specification. Pure. */
import type { Reference, Template } from '@hivemind/contracts'
import { type Place, refuse } from '../remarks.ts'
import { interpolate, parseTemplate } from './template.ts'

export interface EnvFileInput {
  readonly file: string
  /** The variables of the surrounding scope, which take precedence over earlier lines of the file. */
  readonly lookup: (name: string) => string | undefined
  readonly isStored: (name: string) => boolean
  /** Gives the reference to a variable that has this value. */
  readonly refer: (name: string, value: string | undefined) => Reference
  readonly onUnset: (name: string, place: Place) => void
  readonly onDefault?: (name: string) => void
  /** Called for each variable that an entry looks up. */
  readonly onRead: (name: string, value: string | undefined, place: Place) => void
  /** Called at the end of each entry. It has no value if it only names a variable that is not set. */
  readonly onEntry: (name: string, value: string | undefined, template: Template) => void
}

interface Entry {
  readonly value: string | undefined
  readonly template: Template
}

const literal = (value: string): Entry => ({ value, template: [value] })

const ASSIGNMENT = /^(?:export[ \t]+)?([\p{L}\p{N}_.[\]-]+)[ \t]*(?:([=:])[ \t]*|$)/u
const ESCAPES: Readonly<Record<string, string>> = {
  a: '\x07',
  b: '\b',
  f: '\f',
  n: '\n',
  r: '\r',
  t: '\t',
  v: '\v',
  $: '$$',
  '"': '"',
  '\\': '\\'
}

const linesOf = (text: string): readonly string[] => text.split(/\r\n?|\n/)
const isBlank = (line: string): boolean => /^\s*(#|$)/.test(line)

/**
 * Messages never quote a line, which may have a password.
 *
 * @throws {RefusedFile}
 */
export function parseEnvFile(text: string, input: EnvFileInput): Map<string, string> {
  const values = new Map<string, string>()
  const lines = linesOf(text)
  for (let index = 0; index < lines.length; index++) {
    const line = lines[index]?.trimStart() ?? ''
    if (isBlank(line)) continue
    const place = { file: input.file, line: index + 1 }
    const [start = '', name, sign] = ASSIGNMENT.exec(line) ?? []
    if (name === undefined) refuse(place, 'expected NAME=VALUE, or a comment that begins with #')
    const rest = line.slice(start.length)
    const expand = (text: string): Entry => expandAt(text, place, values, input)
    let entry: Entry
    if (sign === undefined) entry = inherit(name, place, input)
    else if (/^["']/.test(rest)) {
      const { inside, last } = quoted(rest, lines, place)
      const unescaped = (): string => inside.replace(/\\(.)/gs, (whole, letter: string) => ESCAPES[letter] ?? whole)
      entry = rest.startsWith('"') ? expand(unescaped()) : literal(inside.replaceAll("\\'", "'"))
      index = last
    } else entry = expand(rest.split(' #', 1)[0]?.trimEnd() ?? '')
    enter(name, entry, values, input)
  }
  return values
}

/** An entry without a value leaves an earlier one of its name as it is. */
function enter(name: string, { value, template }: Entry, values: Map<string, string>, input: EnvFileInput): void {
  if (value !== undefined) values.set(name, value)
  if (value === values.get(name)) input.onEntry(name, value, template)
}

/** An entry that is only a name has the value of the surrounding scope. */
function inherit(name: string, place: Place, { lookup, onRead, refer }: EnvFileInput): Entry {
  const value = lookup(name)
  onRead(name, value, place)
  return { value, template: [{ ...refer(name, value), operator: 'alone' }] }
}

/** A value in quotes may go on in the next lines. `last` is the index of the line where it ends. */
function quoted(first: string, lines: readonly string[], place: Place): { inside: string; last: number } {
  const parts: string[] = []
  for (let last = place.line - 1; last < lines.length; last++) {
    const line = parts.length === 0 ? first.slice(1) : (lines[last] ?? '')
    let end = 0
    while (end < line.length && line[end] !== first[0]) end += line[end] === '\\' ? 2 : 1
    parts.push(line.slice(0, end))
    if (end >= line.length) continue
    if (!isBlank(line.slice(end + 1))) refuse({ ...place, line: last + 1 }, 'expected nothing after the closing quote')
    return { inside: parts.join('\n'), last }
  }
  return refuse(place, 'the closing quote is missing')
}

function expandAt(text: string, place: Place, earlier: ReadonlyMap<string, string>, input: EnvFileInput): Entry {
  const find = (name: string): string | undefined => input.lookup(name) ?? earlier.get(name)
  const lookup = (name: string): string | undefined => {
    const value = find(name)
    input.onRead(name, value, place)
    return value
  }
  try {
    const value = interpolate(text, { ...input, lookup, onUnset: name => input.onUnset(name, place) })
    return { value, template: parseTemplate(text, name => input.refer(name, find(name))) }
  } catch (error) {
    if (error instanceof SyntaxError) refuse(place, error.message)
    throw error
  }
}

/** `format: raw`: no quotes and no variables, as with `docker run --env-file`. */
export function parseRawEnvFile(text: string, input: EnvFileInput): Map<string, string> {
  const values = new Map<string, string>()
  for (const [index, line] of linesOf(text).entries()) {
    if (isBlank(line)) continue
    const place = { file: input.file, line: index + 1 }
    const [name, value] = splitAssignment(line.trimStart())
    enter(name, value === undefined ? inherit(name, place, input) : literal(value), values, input)
  }
  return values
}

/** `NAME=VALUE`, or only `NAME`. */
export function splitAssignment(text: string): readonly [string, string | undefined] {
  const at = text.indexOf('=')
  return at < 0 ? [text, undefined] : [text.slice(0, at), text.slice(at + 1)]
}
