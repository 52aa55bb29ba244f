/**
 * Parses zone files (RFC 1035 5.1, with `$TTL` of RFC 2308 4) into records.
 *
 * Names become absolute. Whatever a record means without its file, such as `@`, a blank owner or a default TTL, is
 * resolved here; an unknown directive is an error, so that nothing is left out silently.
 */
import { parseDuration } from '@hivemind/base'

/** A record of a file. Strings of TXT records keep their quotation marks. */
export interface FileRecord {
  readonly line: number
  readonly name: string
  readonly type: string
  /** Null for the default of the role. */
  readonly ttlSeconds: number | null
  readonly value: string
}

interface Token {
  readonly text: string
  readonly isQuoted: boolean
}
/** The words of a record, which parentheses may spread over several lines. */
interface Entry {
  readonly line: number
  readonly hasOwner: boolean
  readonly tokens: readonly Token[]
}

const TOKEN = /[^\S\n]+|(\n)|;.*|([()])|"((?:[^"\\]|\\[\s\S])*)"|((?:[^\s;()"\\]|\\[\s\S])+)/y
const TYPE = /^[A-Z][A-Z0-9-]*$/i
const TTL = /^(?:\d+[smhdw]?)+$/i
const CLASS = /^(?:IN|CH|HS|ANY)$/i
/** Position of the name in the data of a record. */
const NAME_AT: Readonly<Record<string, number>> = { CNAME: 0, NS: 0, PTR: 0, MX: 1, SRV: 3 }

const problem = (line: number, message: string): SyntaxError => new SyntaxError(`line ${line}: ${message}`)

/**
 * @param zone - what relative names belong to until the first `$ORIGIN`; null when it is unknown
 * @throws {SyntaxError} with the line of what is invalid or not supported
 */
export function parseZoneFile(text: string, zone: string | null): readonly FileRecord[] {
  const records: FileRecord[] = []
  let origin = zone
  let owner: string | null = null
  let defaultTtl: number | null = null
  for (const { line, hasOwner, tokens } of entriesIn(text)) {
    const words = [...tokens]
    const first = words[0]?.text.toUpperCase() ?? ''
    if (hasOwner && first.startsWith('$')) {
      const value = words[1]?.text ?? ''
      if (first === '$ORIGIN') origin = absolute(value, origin, line)
      else if (first === '$TTL') defaultTtl = ttlOf(value, line)
      else throw problem(line, `${first} is not supported; write out its records, as named-compilezone does`)
      continue
    }
    if (hasOwner) owner = absolute(words.shift()?.text ?? '', origin, line)
    if (owner === null) throw problem(line, 'the first record has no name')
    const { type, ttlSeconds } = headOf(words, line)
    const value = valueText(type, words, origin, line)
    records.push({ line, name: owner, type, ttlSeconds: ttlSeconds ?? defaultTtl, value })
  }
  return records
}

/** Take the TTL and the class, in any order, and the type. */
function headOf(words: Token[], line: number): Pick<FileRecord, 'type' | 'ttlSeconds'> {
  let ttlSeconds: number | null = null
  for (let word = words.shift(); word !== undefined; word = words.shift()) {
    const { text } = word
    if (TTL.test(text)) ttlSeconds = ttlOf(text, line)
    else if (CLASS.test(text)) {
      if (text.toUpperCase() !== 'IN') throw problem(line, `the class is ${text}, expected IN`)
    } else if (TYPE.test(text) && !word.isQuoted) return { type: text.toUpperCase(), ttlSeconds }
    else throw problem(line, `expected a record type, found "${text.slice(0, 80)}"`)
  }
  throw problem(line, 'the record has no type')
}

function valueText(type: string, words: readonly Token[], origin: string | null, line: number): string {
  if (words.length === 0) throw problem(line, `the ${type} record has no value`)
  if (type === 'TXT') return words.map(({ text }) => `"${text}"`).join(' ')
  const nameAt = NAME_AT[type]
  return words.map(({ text }, at) => (at === nameAt ? absolute(text, origin, line) : text)).join(' ')
}

/** A name without its final dot. */
function absolute(name: string, origin: string | null, line: number): string {
  if (name === '.') return name
  if (name.endsWith('.')) return name.slice(0, -1)
  if (name === '') throw problem(line, 'a name is missing')
  if (origin === null)
    throw problem(line, `"${name.slice(0, 80)}" is relative, and the file does not specify its zone; add --zone`)
  return name === '@' ? origin : origin === '.' ? name : `${name}.${origin}`
}

/** Parse `3600` or `1h30m`. */
export function ttlOf(text: string, line: number): number {
  try {
    return Math.round(parseDuration(text.toLowerCase(), 's') / 1_000)
  } catch (error) {
    throw problem(line, `the TTL must be ${(error as Error).message}`)
  }
}

function* entriesIn(text: string): Generator<Entry> {
  let line = 1
  let depth = 0
  let isStart = true
  let entry: { line: number; hasOwner: boolean; tokens: Token[] } | null = null
  TOKEN.lastIndex = 0
  while (TOKEN.lastIndex < text.length) {
    const at = TOKEN.lastIndex
    const found = TOKEN.exec(text)
    if (found === null) throw problem(line, `expected a closing quotation mark, found "${text.slice(at, at + 20)}"`)
    const [all, newline, bracket, quoted, word] = found
    if (bracket !== undefined) depth += bracket === '(' ? 1 : -1
    if (depth < 0) throw problem(line, 'there is a ")" without a "("')
    if (newline !== undefined && depth === 0) {
      if (entry !== null) yield entry
      entry = null
    } else if (quoted !== undefined || word !== undefined) {
      entry ??= { line, hasOwner: isStart, tokens: [] }
      entry.tokens.push({ text: quoted ?? word ?? '', isQuoted: quoted !== undefined })
    }
    isStart = newline !== undefined
    line += all.split('\n').length - 1
  }
  if (depth > 0) throw problem(entry?.line ?? line, 'a "(" is not closed')
  if (entry !== null) yield entry
}
