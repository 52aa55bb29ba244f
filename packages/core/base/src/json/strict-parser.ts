/**
 * Parses JSON without changing it silently.
 *
 * Pure. `JSON.parse` rounds long numbers, turns `1e400` into infinity and keeps only the last of two equal keys. Here
 * each is an error that names the field and its position.
 */

import { lineAndColumn } from '../input/text.ts'
import { isKeptNumber } from './number.ts'

/**
 * Parse a JSON text. A byte order mark at its start is ignored.
 *
 * @param firstLine - number of its first line, when it is part of a text
 * @throws {SyntaxError} with the line and column of what is invalid or would change
 */
export function parseJson(text: string, firstLine = 1): unknown {
  const json = text.startsWith('\ufeff') ? text.slice(1) : text
  const value = parsed(json)
  checkParsed(value, json, firstLine)
  return value
}

/** As `parseJson`, in steps, so that other work can run between them. */
export function* parseJsonSteps(json: string): Generator<void, unknown, void> {
  const value = parsed(json)
  yield
  const problem = value !== undefined && isWrittenAs(value, json) ? null : yield* problemSteps(json, 1)
  if (problem !== null) throw new SyntaxError(problem)
  return value
}

/**
 * Check that `JSON.parse` changed nothing.
 *
 * @param value - what it returned; undefined when it failed
 * @throws {SyntaxError} as `parseJson`
 */
export function checkParsed(value: unknown, json: string, firstLine = 1): void {
  if (value !== undefined && isWrittenAs(value, json)) return
  const problem = jsonProblem(json, firstLine)
  if (problem !== null) throw new SyntaxError(problem)
}

function parsed(json: string): unknown {
  try {
    return JSON.parse(json)
  } catch {
    return undefined
  }
}

/** Whether the value gives the same text again. Most programs write it like this, and it is faster than to scan it. */
function isWrittenAs(value: unknown, json: string): boolean {
  try {
    return JSON.stringify(value) === json
  } catch {
    return false // Nested too deeply to write it.
  }
}

/** An object or a list that the scanner is in. */
interface Level {
  /** The keys of an object so far; null in a list. */
  readonly keys: Set<string> | null
  /** The current key or position. */
  field: string
  count: number
}

/** What is wrong, and where. */
interface Flaw {
  readonly at: number
  readonly problem: string
}

const LEVELS_MAX = 1_000
const SPACE = /[ \t\n\r]*/y
/** Escapes, and all characters from the space except the quote and the backslash. Each round takes stack space. */
const CONTENT = /(?:[ !#-[\]-\uffff]+|\\(?:["\\/bfnrt]|u[0-9a-fA-F]{4})){0,1024}/y
const VALUES_PER_STEP = 1_024
const SCALAR = /[^\s,:"[\]{}]*/y

/** The end of what a sticky expression matches. */
function endOf(form: RegExp, text: string, from: number): number {
  form.lastIndex = from
  return form.test(text) ? form.lastIndex : from
}

/** What is invalid in a JSON text, or would be changed by `JSON.parse`; null for nothing. */
export function jsonProblem(text: string, firstLine = 1): string | null {
  const steps = problemSteps(text, firstLine)
  for (;;) {
    const { done, value } = steps.next()
    if (done === true) return value
  }
}

function* problemSteps(text: string, firstLine: number): Generator<void, string | null, void> {
  const levels: Level[] = []
  let next: number | Flaw = endOf(SPACE, text, 0)
  for (let count = 1; typeof next === 'number'; count++) {
    if (count % VALUES_PER_STEP === 0) yield
    next = scanValue(text, next, levels)
    if (typeof next === 'number') next = scanToValue(text, endOf(SPACE, text, next), levels)
    if (next === text.length && levels.length === 0) return null
  }
  return `${next.problem} (${lineAndColumn(text, next.at, firstLine)})`
}

const expected = (text: string, at: number, what: string): Flaw => ({
  at,
  problem: `expected ${what}, found ${at < text.length ? JSON.stringify(text.slice(at, at + 20)) : 'the end'}`
})

/** @returns the end of a scalar, or of the bracket that opens an object or a list */
function scanValue(text: string, at: number, levels: Level[]): number | Flaw {
  const first = text[at]
  if (first === '{' || first === '[') {
    if (levels.length === LEVELS_MAX) return { at, problem: `nested deeper than ${LEVELS_MAX} levels` }
    levels.push({ keys: first === '{' ? new Set() : null, field: '', count: 0 })
    return at + 1
  }
  if (first === '"') return scanString(text, at)
  const end = endOf(SCALAR, text, at)
  const word = text.slice(at, end)
  if (word === 'true' || word === 'false' || word === 'null') return end
  const kept = isKeptNumber(word)
  if (kept === null) return expected(text, at, 'a JSON value')
  if (kept) return end
  const shown = word.length > 60 ? `${word.slice(0, 60)}...` : word
  const problem = `${pathOf(levels)} is ${shown}, which a JSON number cannot keep exactly; write it as text, in quotes`
  return { at, problem }
}

/** From the end of a value or an opening bracket to the next value. @returns the end of the text when there is none */
function scanToValue(text: string, from: number, levels: Level[]): number | Flaw {
  let at = from
  for (let level = levels.at(-1); level !== undefined; level = levels.at(-1)) {
    const close = level.keys === null ? ']' : '}'
    if (text[at] !== close) {
      if (level.count > 0 && text[at] !== ',') return expected(text, at, `"," or "${close}"`)
      if (level.count > 0) at = endOf(SPACE, text, at + 1)
      level.field = String(level.count++)
      return level.keys === null ? at : scanKey(text, at, level, levels)
    }
    levels.pop()
    at = endOf(SPACE, text, at + 1)
  }
  return at === text.length ? at : expected(text, at, 'the end of the JSON text')
}

/** @returns the start of the value that belongs to the key */
function scanKey(text: string, at: number, level: Level, levels: readonly Level[]): number | Flaw {
  if (text[at] !== '"') return expected(text, at, 'a key in double quotes')
  const end = scanString(text, at)
  if (typeof end !== 'number') return end
  level.field = JSON.parse(text.slice(at, end)) as string
  if (level.keys?.has(level.field)) return { at, problem: `${pathOf(levels)} is there twice` }
  level.keys?.add(level.field)
  const colon = endOf(SPACE, text, end)
  return text[colon] === ':' ? endOf(SPACE, text, colon + 1) : expected(text, colon, '":"')
}

/** @returns the position after the closing quote */
function scanString(text: string, from: number): number | Flaw {
  for (let at = from + 1; ;) {
    const end = endOf(CONTENT, text, at)
    if (text[end] === '"') return end + 1
    if (end === at)
      return expected(text, at, at < text.length ? 'a valid character or escape in a string' : 'a closing quote')
    at = end
  }
}

/** `events[2].payload.id`. */
function pathOf(levels: readonly Level[]): string {
  const path = levels.map(({ keys, field }) => (keys === null ? `[${field}]` : `.${field}`)).join('')
  return path === '' ? 'the value' : path.replace(/^\./, '').slice(0, 200)
}
