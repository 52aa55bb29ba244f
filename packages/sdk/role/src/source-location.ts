/** Finds the line of a role's code that an error comes from, for messages that its author reads. */
import { fileURLToPath } from 'node:url'

/** Our own files, from which errors about the role's code are thrown. */
const SDK_DIRECTORY = fileURLToPath(new URL('.', import.meta.url))
/** A frame of a stack, or the first line of a syntax error: `at run (file:///opt/role/index.ts:12:5)`. */
const FRAME = /(?:^|[\s(])(file:\/\/[^\s()]+?|\/[^\s():]+):(\d+)(?::\d+)?\)?$/

/** @returns `/opt/role/index.ts:12`; null when the error does not come from a file outside of this package */
export function sourceLocation (error: unknown): string | null {
  if (!(error instanceof Error)) return null
  for (const line of (error.stack ?? '').split('\n')) {
    const [, place = '', row = ''] = FRAME.exec(line.trimEnd()) ?? []
    const path = pathOf(place)
    if (path === '' || path.startsWith(SDK_DIRECTORY) || path.includes('/node_modules/')) continue
    return `${path}:${row}`
  }
  return null
}

function pathOf (place: string): string {
  if (!place.startsWith('file:')) return place
  try { return fileURLToPath(place.replace(/\?.*$/, '')) } catch { return '' }
}

/** The message of an error, followed by the line that it comes from. */
export function locatedMessage (error: unknown): string {
  const message = error instanceof Error ? error.message : String(error)
  const at = sourceLocation(error)
  return at === null || message.includes(at) ? message : `${message} (${at})`
}

/**
 * The message of an error, with the line of the role's code if it is a mistake there. A plain `Error` is what the role
 * wants to say.
 */
export const programmingErrorMessage = (error: unknown): string =>
  error instanceof TypeError || error instanceof ReferenceError || error instanceof SyntaxError ||
  error instanceof RangeError || !(error instanceof Error)
    ? locatedMessage(error)
    : error.message
