/**
 * Reads recordings and access logs: splits a file into lines, and parses each line into a request.
 *
 * A file may have any size, and be compressed with gzip or encoded in UTF-16. Clients can get arbitrary bytes into a
 * log, and a replay must send the same bytes again, so each character of a line stands for one byte. The known formats
 * are the common and the combined format of nginx and Apache, Apache's `vhost_combined`, and that of our balancers.
 */
import { pipeline, Readable } from 'node:stream'
import { createGunzip } from 'node:zlib'
import { encodingOf } from '@hivemind/base'
import { type RecordedRequest, recordedRequest } from '@hivemind/contracts'

type Chunks = AsyncIterable<Buffer>

/** Enough for a recorded request with the largest body. Longer lines are truncated. */
const LINE_BYTES_MAX = 524_288
/** A file with so many bytes in one line is no log, and may never end. */
const UNBROKEN_BYTES_MAX = 64 * 2 ** 20

const HEAD_BYTES = 4
const GZIP = '1f8b'
/** Compression formats that cannot be read, by their magic numbers. */
const OTHER_PACKERS = { '28b52ffd': 'zstd', '425a68': 'bzip2', fd377a58: 'xz', '504b0304': 'zip' }
/** Removed from every line, because concatenated files have it in their middle. */
const BYTE_ORDER_MARK = /^\xef\xbb\xbf/

/** The lines, without their ends. @throws when the file cannot be read or unpacked */
export async function* linesOf(source: AsyncIterable<string | Uint8Array>): AsyncGenerator<string> {
  let rest = ''
  let unbrokenBytes = 0
  let endedWithReturn = false
  for await (const chunk of asUtf8(unpacked(source))) {
    if (chunk.length === 0) continue
    const text = chunk.toString('latin1')
    const lines = text.slice(endedWithReturn && text.startsWith('\n') ? 1 : 0).split(/\r\n|\n|\r/)
    endedWithReturn = text.endsWith('\r')
    unbrokenBytes = lines.length > 1 ? 0 : unbrokenBytes + chunk.length
    if (unbrokenBytes > UNBROKEN_BYTES_MAX) throw new Error(`a line is longer than ${UNBROKEN_BYTES_MAX} bytes`)
    lines[0] = rest.length < LINE_BYTES_MAX ? rest + lines[0] : rest
    rest = lines.pop() ?? ''
    for (const line of lines) yield cleaned(line)
  }
  if (rest !== '') yield cleaned(rest)
}

const cleaned = (line: string): string => line.slice(0, LINE_BYTES_MAX).replace(BYTE_ORDER_MARK, '')

async function withHead(source: AsyncIterable<string | Uint8Array>): Promise<{ head: Buffer; all: Chunks }> {
  const chunks = source[Symbol.asyncIterator]()
  let head = Buffer.alloc(0)
  while (head.length < HEAD_BYTES) {
    const { done, value } = await chunks.next()
    if (done === true) break
    head = Buffer.concat([head, Buffer.from(value as Uint8Array)])
  }
  async function* all(): Chunks {
    try {
      yield head
      for await (const chunk of { [Symbol.asyncIterator]: () => chunks }) yield Buffer.from(chunk as Uint8Array)
    } finally {
      await chunks.return?.()
    }
  }
  return { head, all: all() }
}

async function* unpacked(source: AsyncIterable<string | Uint8Array>): Chunks {
  const { head, all } = await withHead(source)
  const magic = head.toString('hex', 0, HEAD_BYTES)
  const [, packer] = Object.entries(OTHER_PACKERS).find(([start]) => magic.startsWith(start)) ?? []
  if (packer !== undefined) throw new Error(`it is compressed with ${packer}; decompress it, for example into a pipe`)
  // Reading the result throws its errors.
  yield* magic.startsWith(GZIP) ? pipeline(Readable.from(all), createGunzip(), () => {}) : all
}

async function* asUtf8(source: Chunks): Chunks {
  const { head, all } = await withHead(source)
  const encoding = encodingOf(head)
  if (encoding === 'utf-8') return yield* all
  const decoder = new TextDecoder(encoding)
  for await (const chunk of all) yield Buffer.from(decoder.decode(chunk, { stream: true }))
}

export interface LogEntry {
  readonly request: RecordedRequest
  /** The route or the host that the line names, in a log that may have several. */
  readonly site?: string
  /** Whether the time of the line has only whole seconds. */
  readonly isRounded: boolean
}

/** A longer line could overflow the stack of the regular expression, and servers refuse such requests anyway. */
const LOG_LINE_MAX = 65_536
/**
 * Limits how far a request is dated back by its duration. A websocket may have begun hours before all other requests of
 * its file, and the replay would be idle for that long.
 */
const EARLIER_SECONDS_MAX = 60
const QUOTED = String.raw`"((?:[^"\\]|\\.)*)"`
/** Before the time are the client and the user, and perhaps a host, or what syslog or Docker has added. */
const LINE = new RegExp(
  String.raw`^(.{0,512}?)\[(\d[^\]]{15,40})\]\s+${QUOTED}\s+(\d{3}|-)(?:\s+\S+(?:\s+${QUOTED}\s+${QUOTED})?(.*))?$`,
  's'
)
const VIRTUAL_HOST = /^([\w.-]*[a-z][\w.-]*):\d+ \S+ \S+ \S+ $/i
/** What our balancers append to a line: the ID of the request, its route, the instances, and its duration. */
const OWN_FIELDS = /^ [\w-]+ (\S+) "[^"]*" (\d+\.\d{3})(?:\s|$)/
const REQUEST_LINE = /^([A-Z-]{1,32}) +(?:https?:\/\/[^/ ]+)?(\/[^ ]*)(?: +HTTP\/\d(?:\.\d)?)?$/
const LOCAL_TIME = /^(\d\d?)\/([a-z]{3})\/(\d{4}):(\d\d:\d\d:\d\d(?:\.\d+)?) ([+-]\d\d):?(\d\d)$/i
const ISO_TIME = /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d+)?(Z|[+-]\d\d:\d\d)$/
const MONTHS = ['jan', 'feb', 'mar', 'apr', 'may', 'jun', 'jul', 'aug', 'sep', 'oct', 'nov', 'dec']
const ESCAPED: Readonly<Record<string, string>> = { b: '\b', n: '\n', r: '\r', t: '\t', v: '\v' }

/** @returns the entry, or the reason why the line cannot be read */
export function parseEntry(line: string): LogEntry | string {
  const text = line.replace(/^[\0 \t]+/, '')
  const entry = text.startsWith('{') ? parseRecorded(text) : parseLogged(text)
  return typeof entry === 'string' && text.includes('\0') ? 'the text is not UTF-8; save it as UTF-8' : entry
}

function parseRecorded(line: string): LogEntry | string {
  let value: unknown
  try {
    value = JSON.parse(Buffer.from(line, 'latin1').toString())
  } catch {
    return 'it is not a complete JSON object'
  }
  const request = checked(value)
  return typeof request === 'string' ? request : { request, isRounded: false }
}

function checked(value: unknown): RecordedRequest | string {
  const { data, error } = recordedRequest.safeParse(value)
  const [issue] = error?.issues ?? []
  return data ?? `${issue?.path.join('.').slice(0, 80)}: ${issue?.message}`
}

function parseLogged(line: string): LogEntry | string {
  const [, before, time = '', asked = '', status, referer, agent, after = ''] =
    line.length > LOG_LINE_MAX ? [] : (LINE.exec(line) ?? [])
  if (before === undefined)
    return 'expected ADDRESS - - [TIME] "REQUEST" STATUS BYTES, or a line written by route record'
  const loggedAt = parseTime(time)
  if (Number.isNaN(loggedAt)) return `expected a time such as 05/Jan/2027:08:00:00 +0100, found ${time}`
  const [, method, path] = REQUEST_LINE.exec(unescaped(asked)) ?? []
  if (method === undefined) return 'the client did not request a path'
  const [, route, seconds = 0] = OWN_FIELDS.exec(after) ?? []
  const host = VIRTUAL_HOST.exec(before)?.[1]?.toLowerCase()
  const request = checked({
    // nginx writes when a request has ended.
    at: loggedAt - Math.min(Math.round(Number(seconds)), EARLIER_SECONDS_MAX) * 1_000,
    method,
    path,
    headers: { ...header('referer', referer), ...header('user-agent', agent) },
    ...(host !== undefined && { host }),
    ...(status !== '-' && { status: Number(status) })
  })
  const site = route ?? host
  return typeof request === 'string'
    ? request
    : { request, isRounded: !time.includes('.'), ...(site !== undefined && { site }) }
}

const header = (name: string, value = '-'): Readonly<Record<string, string>> =>
  value === '-' || value === '' ? {} : { [name]: unescaped(value) }

/** nginx writes `\x22` for a quote, and Apache `\"`. */
const unescaped = (text: string): string =>
  text.replace(/\\(?:x([\da-f]{2})|(.))/gi, (_, hex?: string, one = '') =>
    hex === undefined ? (ESCAPED[one] ?? one) : String.fromCharCode(Number.parseInt(hex, 16))
  )

/** @returns milliseconds since 1970, or NaN */
function parseTime(text: string): number {
  if (ISO_TIME.test(text)) return Date.parse(text)
  const [, day = '', name = '', year, time, zoneHours, zoneMinutes] = LOCAL_TIME.exec(text) ?? []
  const month = String(MONTHS.indexOf(name.toLowerCase()) + 1).padStart(2, '0')
  const iso = `${year}-${month}-${day.padStart(2, '0')}T${time}${zoneHours}:${zoneMinutes}`
  return ISO_TIME.test(iso) ? Date.parse(iso) : Number.NaN
}
