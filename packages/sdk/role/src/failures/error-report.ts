/**
 * An error as the author of a role reads it: its stack without the frames of Node and of this SDK, followed by its
 * causes. Other properties are left out, because the errors of HTTP and database clients carry credentials there.
 */
import { inspect, types } from 'node:util'
import { framePath, isAuthorsFile, isSdkFile, sourceLocation } from '../source-location.ts'

export const REPORT_MAX = 8_000
const MESSAGE_MAX = 2_000
const ERRORS_MAX = 8
/** Beyond so many frames of one error, only those of the role's own files are shown. */
const FRAMES_MAX = 8

const isFrame = (line: string): boolean => /^\s+at /.test(line)

/** Also true for an error of another realm, such as `node:vm`. */
export const isError = (value: unknown): value is Error => value instanceof Error || types.isNativeError(value)

export interface Trace {
  /** The line of the role's code that threw. */
  readonly at?: string
  /** The report of the error. */
  readonly stack?: string
}

export function traceOf(error: unknown): Trace {
  const at = sourceLocation(error)
  return { ...(at !== null && { at }), stack: errorReport(error) }
}

/** Never throws, whatever a role has thrown. */
export function errorReport(thrown: unknown): string {
  try {
    return chainOf(thrown).map(describe).join('\ncaused by: ').slice(0, REPORT_MAX)
  } catch {
    return 'an error that cannot be shown'
  }
}

/** An error, its causes, and the members of an `AggregateError`, each once. */
export function chainOf(thrown: unknown): readonly unknown[] {
  const chain = new Set([thrown])
  for (const error of chain) {
    if (chain.size >= ERRORS_MAX) break
    if (!isError(error)) continue
    if (error.cause !== undefined) chain.add(error.cause)
    if (error instanceof AggregateError) for (const member of error.errors.slice(0, ERRORS_MAX)) chain.add(member)
  }
  return [...chain].slice(0, ERRORS_MAX)
}

/** Of an object, only the properties that tell what went wrong. */
function summaryOf(thrown: unknown): unknown {
  if (Object(thrown) !== thrown) return thrown
  const { name, code, message } = thrown as Readonly<Record<string, unknown>>
  return Object.fromEntries(Object.entries({ name, code, message }).filter(([, value]) => isPlain(value)))
}

const isPlain = (value: unknown): value is string | number => typeof value === 'string' || typeof value === 'number'

/** Such as `ECONNREFUSED`. */
export function codeOf(error: unknown): string | number | undefined {
  const { code } = Object(error) as { readonly code?: unknown }
  return isPlain(code) ? code : undefined
}

function describe(error: unknown): string {
  if (!isError(error)) return inspect(summaryOf(error), { depth: 0, breakLength: Infinity }).slice(0, MESSAGE_MAX)
  const lines = String(error.stack ?? '').split('\n')
  const framesFrom = lines.findLastIndex(line => !isFrame(line)) + 1
  // The stack of a syntax error begins with the line of code. That of another error may predate its message.
  const written = lines.slice(0, framesFrom).join('\n')
  const head = written !== '' && written.includes(error.message) ? written : `${error.name}: ${error.message}`
  return [head.trimEnd().slice(0, MESSAGE_MAX), ...usefulFrames(lines.slice(framesFrom))].join('\n')
}

function usefulFrames(frames: readonly string[]): readonly string[] {
  return frames
    .map(line => ({ line, path: framePath(line) }))
    .filter(({ path }) => path !== '' && !isSdkFile(path))
    .filter(({ path }, at) => at < FRAMES_MAX || isAuthorsFile(path))
    .map(({ line, path }) => line.replace(/file:\/\/\S+?(?=:\d+:\d+\)?$)/, () => path))
}
