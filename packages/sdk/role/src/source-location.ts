/** Finds the line of a role's code that an error comes from, for messages that its author reads. */
import { fileURLToPath } from 'node:url'

/** Our own files, from which errors about the role's code are thrown. */
const SDK_DIRECTORY = fileURLToPath(new URL('.', import.meta.url))
/** The copies of them that a role has installed. */
const SDK_COPY = /\/node_modules\/@hivemind\/(?:role|base)\//
/** The folder in which a node keeps the code of a role. The author knows only the path below it. */
const NODES_COPY = /^.*\/role-code\/[0-9a-f]{64}\//
/**
 * A frame of a stack, or the first line of a syntax error: `at run (file:///opt/role/index.ts:12:5)`. With source maps
 * and in CommonJS, it has a plain path, which may contain spaces and parentheses.
 */
const FRAME = /^(?:\s+at (?:async |.*? \()?)?(file:\/\/\S+?|\/[^:]+):(\d+)(?::\d+)?\)?$/

export const isSdkFile = (path: string): boolean => path.startsWith(SDK_DIRECTORY) || SDK_COPY.test(path)

export const isAuthorsFile = (path: string): boolean =>
  path !== '' && !isSdkFile(path) && !path.includes('/node_modules/')

/** The file that a line of a stack names; empty for Node's own code. */
export const framePath = (line: string): string => pathOf(FRAME.exec(line.trimEnd())?.[1] ?? '')

/** @returns `/opt/role/index.ts:12`; null when neither the error nor its cause comes from the role's own files */
export const sourceLocation = (error: unknown): string | null =>
  ownLocation(error) ?? (error instanceof Error ? ownLocation(error.cause) : null)

function ownLocation(error: unknown): string | null {
  if (!(error instanceof Error)) return null
  for (const line of (error.stack ?? '').split('\n')) {
    const [, place = '', row = ''] = FRAME.exec(line.trimEnd()) ?? []
    const path = pathOf(place)
    if (isAuthorsFile(path)) return `${path}:${row}`
  }
  return null
}

function pathOf(place: string): string {
  if (!place.startsWith('file:')) return place
  try {
    return fileURLToPath(place.replace(/\?.*$/, ''))
  } catch {
    return ''
  }
}

/** A connection that all addresses of a host refuse fails with an `AggregateError` that has no message of its own. */
export function messageOf(error: unknown): string {
  if (!(error instanceof Error)) return String(error)
  const [first] = error instanceof AggregateError ? (error.errors as unknown[]) : []
  return error.message || (first instanceof Error && first.message) || error.name
}

/** The message of an error, followed by the line that it comes from. */
export function locatedMessage(error: unknown): string {
  const message = messageOf(error)
  const at = sourceLocation(error)?.replace(NODES_COPY, '')
  return at === undefined || message.includes(at) ? message : `${message} (${at})`
}

/** Whether an error is a mistake in the role's code. A plain `Error` is what the role wants to say. */
export const isProgrammingError = (error: unknown): boolean =>
  error instanceof TypeError ||
  error instanceof ReferenceError ||
  error instanceof SyntaxError ||
  error instanceof RangeError ||
  !(error instanceof Error)

/** The message of an error, with the line of the role's code if it is a mistake there. */
export const programmingErrorMessage = (error: unknown): string =>
  isProgrammingError(error) ? locatedMessage(error) : messageOf(error)
