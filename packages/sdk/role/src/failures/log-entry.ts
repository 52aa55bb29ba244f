/** Turns the arguments of `context.log` into a message that the agent accepts. An error in a field keeps its stack. */
import { messageOf } from '../source-location.ts'
import { errorReport, isError, REPORT_MAX } from './error-report.ts'

/** The limit of the protocol, beyond which the agent would end the process. */
const MESSAGE_MAX = 4_096

type Fields = Readonly<Record<string, unknown>>

export interface LogEntry {
  readonly message: string
  readonly fields: Fields
  /** The stacks and causes of the errors among the fields. */
  readonly stack?: string
}

/** @param given - code without types may pass an error in place of the fields */
export function logEntry (text: string, given: Fields): LogEntry {
  const message = String(text).slice(0, MESSAGE_MAX)
  const all: Fields = isError(given) ? { error: given } : { ...given }
  const errors = Object.values(all).filter(isError)
  const fields = sendable(Object.fromEntries(Object.entries(all).filter(([, value]) => !isError(value))), errors)
  if (errors.length === 0) return { message, fields }
  return { message, fields, stack: errors.map(errorReport).join('\n').slice(0, REPORT_MAX) }
}

/** @param errors - gets the errors that are nested in the fields, where only their messages stay */
function sendable (fields: Fields, errors: Error[]): Fields {
  const replace = (_name: string, value: unknown): unknown => {
    if (!isError(value)) return typeof value === 'bigint' ? String(value) : value
    errors.push(value)
    return messageOf(value)
  }
  try {
    return JSON.parse(JSON.stringify(fields, replace)) as Fields
  } catch (error) { return { unwritable: messageOf(error).split('\n')[0] } }
}
