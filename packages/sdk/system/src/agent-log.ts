/**
 * The end of an agent's log for a bug report. The log has the output of roles and the text of errors, so any secret may
 * be in it. Nothing is removed by a pattern: a line is built anew from what is known to be harmless.
 */
import { open } from 'node:fs/promises'
import { constants } from 'node:os'
import { join } from 'node:path'
import { KNOWN_MESSAGES } from './agent-log-messages.ts'
import { run } from './programs.ts'

type Value = string | number | boolean | string[]
export type LogLine = Record<string, Value>

const READ = { bytes: 4 * 1024 * 1024, journalLines: 10_000, journalMs: 3_000 } as const
const KEPT = { lines: 3_000, characters: 512 * 1024, frames: 20, items: 16 } as const
/** The service of the Debian package has this directory, and logs to the journal. */
const SERVICE_DIRECTORY = '/var/lib/hivemind'

/** Fields with names, ids and addresses. Numbers and booleans are kept in every field. */
const NAME_FIELDS: ReadonlySet<string> = new Set([
  'time',
  'level',
  'node',
  'version',
  'id',
  'name',
  'member',
  'peer',
  'from',
  'to',
  'leader',
  'voters',
  'learners',
  'cluster',
  'address',
  'listen',
  'advertise',
  'before',
  'now',
  'role',
  'process',
  'job',
  'protocol',
  'method',
  'route',
  'code'
])
const NAME = /^[\w.:/[\]-]{1,128}$/
/** Fields with the text of an error, of which only codes and the places of a stack trace are kept. */
const ERROR_FIELDS = ['msg', 'error', 'err', 'why', 'reason'] as const
const FRAME = /^\s+at .*\/([\w.-]{1,64}\.[cm]?[jt]s:\d{1,6}:\d{1,6})\)?$/
/** What may follow a known message: a pid, an exit code or a signal. */
const ENDING = /^ (\d{1,7}|SIG[A-Z]{3,4}[12]?)$/
const LONGEST_FIRST = KNOWN_MESSAGES.toSorted((one, other) => other.length - one.length)

/** @returns the oldest line first; null when there is no log to read */
export async function readAgentLog(dataDirectory: string): Promise<LogLine[] | null> {
  const texts = await readLogEnds(dataDirectory)
  return texts.length === 0 ? null : filterLog(texts.join('\n'))
}

/** The ends of the rotated file, the present file and the journal, as far as they exist. They may contain secrets. */
export async function readLogEnds(dataDirectory: string): Promise<readonly string[]> {
  const file = join(dataDirectory, 'agent.log')
  const newer = await readEnd(file, READ.bytes)
  const older = await readEnd(`${file}.1`, READ.bytes - (newer?.length ?? 0))
  const journal = dataDirectory === SERVICE_DIRECTORY ? await readJournal() : null
  return [older, newer, journal].filter(text => text !== null)
}

async function readEnd(path: string, bytesMax: number): Promise<string | null> {
  try {
    await using file = await open(path)
    const { size } = await file.stat()
    const length = Math.min(size, bytesMax)
    const { buffer, bytesRead } = await file.read(Buffer.alloc(length), 0, length, size - length)
    // Skip the first, partial line, which could look like a line of its own.
    const start = length === size ? 0 : buffer.indexOf('\n') + 1 || bytesRead
    return buffer.toString('latin1', start, bytesRead)
  } catch {
    return null
  }
}

async function readJournal(): Promise<string | null> {
  const words = ['--unit=hivemind', `--lines=${READ.journalLines}`, '--output=cat', '--no-pager', '--quiet']
  return await run('journalctl', words, { timeoutMs: READ.journalMs }).then(
    ({ stdout }) => stdout || null,
    () => null
  )
}

/** The last lines of a log, each reduced to what is harmless. */
export function filterLog(text: string): LogLine[] {
  const kept: LogLine[] = []
  let characters = 0
  for (const line of text.split('\n').reverse()) {
    const filtered = filterLine(line)
    if (filtered === null) continue
    characters += JSON.stringify(filtered).length
    if (kept.length === KEPT.lines || characters > KEPT.characters) break
    kept.push(filtered)
  }
  return kept.reverse()
}

function filterLine(line: string): LogLine | null {
  const fields = parseLine(line)
  if (fields === null) return filterPlain(line)
  if ('stream' in fields) return null // The output of a role.
  const named = Object.entries(fields).flatMap(([key, value]) => {
    const isKept = typeof value === 'number' || typeof value === 'boolean' || (NAME_FIELDS.has(key) && isNames(value))
    return isKept ? [[key, value as Value] as const] : []
  })
  const error = ERROR_FIELDS.map(key => (Object(fields[key]) as { stack?: unknown }).stack ?? fields[key])
    .filter(text => typeof text === 'string')
    .join('\n')
  return { ...Object.fromEntries(named), msg: messageOf(String(fields['msg'])), ...hintsIn(error) }
}

function parseLine(line: string): Readonly<Record<string, unknown>> | null {
  try {
    return line.startsWith('{"level":') ? (JSON.parse(line) as Record<string, unknown>) : null
  } catch {
    return null
  }
}

/** What an agent or Node prints when it ends. */
function filterPlain(line: string): LogLine | null {
  const code = /^ {2}code: (HIVE_[A-Z_]{1,40})$/.exec(line)?.[1]
  if (code !== undefined) return { msg: 'the agent ends with an error', code }
  if (/^FATAL ERROR: .*out of memory$/.test(line)) return { msg: 'the heap is out of memory' }
  const frame = FRAME.exec(line)?.[1]
  return frame === undefined ? null : { stack: [frame] }
}

const isName = (value: unknown): boolean => typeof value === 'string' && NAME.test(value)
const isNames = (value: unknown): boolean =>
  Array.isArray(value) ? value.length <= KEPT.items && value.every(isName) : isName(value)

function messageOf(message: string): string {
  const known = LONGEST_FIRST.find(text => message.startsWith(text))
  if (known === undefined) return '(left out)'
  const rest = message.slice(known.length)
  return rest === '' || ENDING.test(rest) ? message : `${known} (left out)`
}

function hintsIn(error: string): LogLine {
  const errno = error.match(/\bE[A-Z]{2,14}\b/g)?.find(word => word in constants.errno)
  const stack = error
    .split('\n')
    .flatMap(line => FRAME.exec(line)?.[1] ?? [])
    .slice(0, KEPT.frames)
  return { ...(errno !== undefined && { errno }), ...(stack.length > 0 && { stack }) }
}
