/** Turns the arguments of `context.log` into a message that the agent accepts. An error in a field keeps its stack. */
import { messageOf } from '../source-location.ts'
import { codeOf, errorReport, isError, REPORT_MAX } from './error-report.ts'

/** The limit of the protocol, beyond which the agent would end the process. */
const MESSAGE_MAX = 4_096

type Fields = Readonly<Record<string, unknown>>

export interface LogEntry {
  readonly message: string
  readonly fields: Fields
  /** The stacks and causes of the errors among the fields. */
  readonly stack?: string
}

export type LogEvent = LogEntry & { readonly type: 'log'; readonly level: 'debug' | 'info' | 'warn' | 'error' }

/** What the runner logs when a function of the role has thrown. */
export const failureEvent = (message: string, error: unknown): LogEvent => ({
  type: 'log',
  level: 'error',
  message,
  fields: {},
  stack: errorReport(error)
})

/** @param given - code without types may pass an error in place of the fields */
export function logEntry(text: string, given: Fields): LogEntry {
  const message = String(text).slice(0, MESSAGE_MAX)
  const all: Fields = isError(given) ? { error: given } : { ...given }
  const errors: Error[] = []
  const fields = sendable(all, errors)
  if (errors.length === 0) return { message, fields }
  return { message, fields, stack: errors.map(errorReport).join('\n').slice(0, REPORT_MAX) }
}

/** @param errors - gets the errors in the fields, where only their messages and codes stay */
function sendable(fields: Fields, errors: Error[]): Fields {
  function replace(this: Fields, name: string, value: unknown): unknown {
    // The value is the result of `toJSON`, with which the error of an HTTP client tells the headers of its request.
    const error = [this[name], value].find(isError)
    if (error === undefined) return typeof value === 'bigint' ? String(value) : value
    errors.push(error)
    return { message: messageOf(error), code: codeOf(error) }
  }
  try {
    return JSON.parse(JSON.stringify(fields, replace)) as Fields
  } catch (error) {
    return { unwritable: messageOf(error).split('\n')[0] }
  }
}
