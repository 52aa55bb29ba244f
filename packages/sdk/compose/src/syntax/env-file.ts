/** Reads `.env` and the files of `env_file`, as in "Env_file format" of the Compose specification. Pure. */
import { type Place, refuse } from '../remarks.ts'
import { interpolate } from './template.ts'

export interface EnvFileInput {
  readonly file: string
  /** The variables of the surrounding scope, which take precedence over earlier lines of the file. */
  readonly lookup: (name: string) => string | undefined
  readonly onUnset: (name: string, place: Place) => void
  /** Called for each variable that an entry looks up. */
  readonly onRead: (name: string, value: string | undefined, place: Place) => void
  /** Called at the end of each entry. It has no value if it only names a variable that is not set. */
  readonly onEntry: (name: string, value: string | undefined) => void
}

const ASSIGNMENT = /^(?:export[ \t]+)?([\p{L}\p{N}_.[\]-]+)[ \t]*(?:([=:])[ \t]*|$)/u
const ESCAPES: Readonly<Record<string, string>> =
  { a: '\x07', b: '\b', f: '\f', n: '\n', r: '\r', t: '\t', v: '\v', $: '$$', '"': '"', '\\': '\\' }

const linesOf = (text: string): readonly string[] => text.split(/\r\n?|\n/)
const isBlank = (line: string): boolean => /^\s*(#|$)/.test(line)

/**
 * Messages never quote a line, which may have a password.
 *
 * @throws {RefusedFile}
 */
export function parseEnvFile (text: string, input: EnvFileInput): Map<string, string> {
  const values = new Map<string, string>()
  const lines = linesOf(text)
  for (let index = 0; index < lines.length; index++) {
    const line = lines[index]?.trimStart() ?? ''
    if (isBlank(line)) continue
    const place = { file: input.file, line: index + 1 }
    const [start = '', name, sign] = ASSIGNMENT.exec(line) ?? []
    if (name === undefined) refuse(place, 'expected NAME=VALUE, or a comment that begins with #')
    const rest = line.slice(start.length)
    const expand = (template: string): string => expandAt(template, place, values, input)
    if (sign === undefined) {
      const inherited = inherit(name, place, input)
      if (inherited !== undefined) values.set(name, inherited)
    } else if (/^["']/.test(rest)) {
      const { inside, last } = quoted(rest, lines, place)
      const unescaped = (): string => inside.replace(/\\(.)/gs, (whole, letter: string) => ESCAPES[letter] ?? whole)
      values.set(name, rest.startsWith('"') ? expand(unescaped()) : inside.replaceAll("\\'", "'"))
      index = last
    } else values.set(name, expand(rest.split(' #', 1)[0]?.trimEnd() ?? ''))
    input.onEntry(name, values.get(name))
  }
  return values
}

/** An entry that is only a name has the value of the surrounding scope. */
function inherit (name: string, place: Place, { lookup, onRead }: EnvFileInput): string | undefined {
  const value = lookup(name)
  onRead(name, value, place)
  return value
}

/** A value in quotes may go on in the next lines. `last` is the index of the line where it ends. */
function quoted (first: string, lines: readonly string[], place: Place): { inside: string, last: number } {
  const parts: string[] = []
  for (let last = place.line - 1; last < lines.length; last++) {
    const line = parts.length === 0 ? first.slice(1) : lines[last] ?? ''
    let end = 0
    while (end < line.length && line[end] !== first[0]) end += line[end] === '\\' ? 2 : 1
    parts.push(line.slice(0, end))
    if (end >= line.length) continue
    if (!isBlank(line.slice(end + 1))) refuse({ ...place, line: last + 1 }, 'expected nothing after the closing quote')
    return { inside: parts.join('\n'), last }
  }
  return refuse(place, 'the closing quote is missing')
}

function expandAt (template: string, place: Place, earlier: ReadonlyMap<string, string>, input: EnvFileInput): string {
  const lookup = (name: string): string | undefined => {
    const value = input.lookup(name) ?? earlier.get(name)
    input.onRead(name, value, place)
    return value
  }
  try {
    return interpolate(template, { lookup, onUnset: name => input.onUnset(name, place) })
  } catch (error) {
    if (error instanceof SyntaxError) refuse(place, error.message)
    throw error
  }
}

/** `format: raw`: no quotes and no variables, as with `docker run --env-file`. */
export const parseRawEnvFile = (text: string, input: EnvFileInput): Map<string, string> =>
  new Map(linesOf(text).flatMap((line, index) => {
    if (isBlank(line)) return []
    const place = { file: input.file, line: index + 1 }
    const [name, value = inherit(name, place, input)] = splitAssignment(line.trimStart())
    input.onEntry(name, value)
    return value === undefined ? [] : [[name, value]]
  }))

/** `NAME=VALUE`, or only `NAME`. */
export function splitAssignment (text: string): readonly [string, string | undefined] {
  const at = text.indexOf('=')
  return at < 0 ? [text, undefined] : [text.slice(0, at), text.slice(at + 1)]
}
