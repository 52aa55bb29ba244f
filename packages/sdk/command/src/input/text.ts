/** Reads what users give as text: files, stdin and JSON arguments. All of them accept UTF-8 and UTF-16. */
import type { CallArguments } from '@hivemind/api'
import { decodeText, encodingOf, parseJson } from '@hivemind/base'
import { readAtMost } from '@hivemind/system'
import { usageError } from '../options.ts'

type JsonObject = NonNullable<NonNullable<CallArguments<'resource-change'>[0]['body']>['definition']>

/** Files are read into memory. */
const FILE_BYTES_MAX = 64 * 1024 * 1024
/** The largest event with escapes. */
const LINE_BYTES_MAX = 8 * 1024 * 1024
const LF = 10

/** Read a text file, or stdin for `-`. @throws {HivemindError} HIVE_CLI_USAGE */
export function readText(path: string): string {
  try {
    return decodeText(readAtMost(path === '-' ? 0 : path, FILE_BYTES_MAX))
  } catch (cause) {
    throw usageError(`cannot read ${path === '-' ? 'stdin' : path}: ${(cause as Error).message}`)
  }
}

/**
 * Parse JSON from the command line.
 *
 * @param what - its name in errors
 * @throws {HivemindError} HIVE_CLI_USAGE
 */
export function jsonArgument(text: string, what: string, example: string): unknown {
  try {
    return parseJson(text)
  } catch (cause) {
    throw usageError(`${what} is not valid JSON: ${(cause as Error).message}`, `Quote it for the shell: '${example}'.`)
  }
}

/** Parse a JSON object from the command line or, after an @, from a file. */
export function parseJsonObject(text: string): JsonObject {
  const isFile = text.startsWith('@')
  const what = isFile ? text.slice(1) : 'the text'
  const value = jsonArgument(isFile ? readText(text.slice(1)) : text, what, '{"cpus":2}')
  if (typeof value !== 'object' || value === null || Array.isArray(value))
    throw usageError(`${what} is not a JSON object`)
  return value as JsonObject
}

/** The lines of a stream. @throws {SyntaxError} with the number of a line that is no text */
export async function* textLines(stream: AsyncIterable<string | Uint8Array>): AsyncGenerator<string> {
  let line = 1
  let pieces: Buffer[] = []
  let bytes = 0
  const take = (last: Buffer): readonly string[] => {
    // Without its end in CR LF. Lines may also end in CR only.
    const lines = decodeLine(Buffer.concat([...pieces, last]), line)
      .replace(/\r$/, '')
      .split('\r')
    pieces = []
    bytes = 0
    line += lines.length
    return lines
  }
  for await (const chunk of utf8Chunks(stream)) {
    let from = 0
    for (let end = chunk.indexOf(LF); end >= 0; end = chunk.indexOf(LF, from)) {
      yield* take(chunk.subarray(from, end))
      from = end + 1
    }
    pieces.push(chunk.subarray(from))
    bytes += chunk.length - from
    if (bytes > LINE_BYTES_MAX) throw new SyntaxError(`line ${line} is longer than ${LINE_BYTES_MAX} bytes`)
  }
  if (bytes > 0) yield* take(Buffer.alloc(0))
}

function decodeLine(bytes: Uint8Array, line: number): string {
  try {
    return decodeText(bytes)
  } catch (cause) {
    throw new SyntaxError(`line ${line}: ${(cause as Error).message}`, { cause })
  }
}

/** The chunks of a stream as UTF-8. UTF-16 only comes from files, so it is read to its end and converted at once. */
async function* utf8Chunks(stream: AsyncIterable<string | Uint8Array>): AsyncGenerator<Buffer> {
  const held: Buffer[] = []
  let bytes = 0
  let isUtf8 = false
  for await (const piece of stream) {
    const chunk = Buffer.from(piece as Uint8Array)
    if (isUtf8) {
      yield chunk
      continue
    }
    held.push(chunk)
    bytes += chunk.length
    if (bytes > FILE_BYTES_MAX) throw new SyntaxError(`UTF-16 input is limited to ${FILE_BYTES_MAX} bytes`)
    if (bytes < 2 || encodingOf(Buffer.concat(held.slice(0, 2), 2)) !== 'utf-8') continue
    isUtf8 = true
    yield* held
  }
  if (!isUtf8) yield Buffer.from(decodeText(Buffer.concat(held)))
}
