/**
 * Compares two answers: their status, chosen headers, cookies, and bodies after decompression. Pure.
 *
 * The nonce of a Content-Security-Policy differs in every answer, so it is not compared. But browsers run only the
 * scripts that repeat it, so each page is checked against its own policy.
 */
import { isUtf8 } from 'node:buffer'
import { brotliDecompressSync, inflateRawSync, unzipSync, zstdDecompressSync } from 'node:zlib'
import { UNPAIRED_ID } from '@hivemind/contracts'
import { compareCookies } from './cookies.ts'
import { type Alike, type Differences, note } from './differences.ts'
import { compareJson, parseJson } from './json.ts'
import { areTextsAlike, compareTexts } from './text.ts'

export const STATUS_FIELD = '(status)'
/**
 * The headers that are always compared. Others, such as `Date` and `ETag`, only say when and how an answer was made.
 */
export const USUAL_HEADERS = [
  'content-type',
  'location',
  'cache-control',
  'content-disposition',
  'content-language',
  'www-authenticate',
  'access-control-allow-origin',
  'access-control-allow-credentials',
  'content-security-policy',
  'strict-transport-security',
  'x-frame-options',
  'x-content-type-options',
  'referrer-policy',
  'permissions-policy',
  'cross-origin-opener-policy',
  'cross-origin-embedder-policy',
  'cross-origin-resource-policy',
  'vary'
]

export const BODY_BYTES_MAX = 4 * 1_024 * 1_024
/** This placeholder replaces every body above the limit, so two such bodies count as equal. */
export const TOO_LARGE = Buffer.from('\0too large')
/** A larger body is not parsed, and only compared byte for byte. */
const PARSED_BYTES_MAX = 512 * 1_024
/**
 * A timestamp makes an unparsed body differ each time, so a change of its size by more than this share is a field of
 * its own.
 */
const SIZE_VARIES_BY = 0.05

export interface RawAnswer {
  readonly status: number
  /** The first value of each, by names in lower case. */
  readonly headers: Readonly<Record<string, string | undefined>>
  /** The values of `Set-Cookie`. */
  readonly cookies: readonly string[]
  /** Null if it is not known. */
  readonly body: Buffer | null
}

export interface Answer extends RawAnswer {
  /** Null unless the body is text. */
  readonly text: string | null
  /** Undefined unless it is JSON. */
  readonly json: unknown
}

const LIMIT = { maxOutputLength: BODY_BYTES_MAX }
const DECODERS: ReadonlyMap<string, (body: Buffer) => Buffer> = new Map([
  ['gzip', (body: Buffer): Buffer => unzipSync(body, LIMIT)],
  // Some servers leave out the head of zlib.
  ['deflate', body => ((body[0] ?? 0) % 16 === 8 ? unzipSync : inflateRawSync)(body, LIMIT)],
  ['br', body => brotliDecompressSync(body, LIMIT)],
  ['zstd', body => zstdDecompressSync(body, LIMIT)]
])

/** A body that cannot be decompressed is returned as it is, and so shows as a difference. */
function decompressed(body: Buffer, encoding = ''): Buffer {
  try {
    return DECODERS.get(encoding.toLowerCase())?.(body) ?? body
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'ERR_BUFFER_TOO_LARGE' ? TOO_LARGE : body
  }
}

export function readAnswer(raw: RawAnswer): Answer {
  const body = raw.body === null ? null : decompressed(raw.body, raw.headers['content-encoding'])
  const type = raw.headers['content-type'] ?? ''
  const isText = body !== null && body.length <= PARSED_BYTES_MAX && !body.includes(0)
  const text = !isText ? null : isUtf8(body) ? body.toString() : /^text\//.test(type) ? body.toString('latin1') : null
  const mayBeJson = text !== null && (type.includes('json') || /^\s*[[{]/.test(text))
  return { ...raw, body, text, json: mayBeJson ? parseJson(text) : undefined }
}

/** Bodies are compared after decompression, so `Accept-Encoding` does not count. */
const variesBy = (value: string): string =>
  value
    .toLowerCase()
    .split(/\s*,\s*/)
    .filter(name => !['(none)', 'accept-encoding'].includes(name))
    .sort()
    .join()

/** In these formats, unlike in HTML, a line break is no mere white space. */
const HAS_LINES = /^text\/(csv|tab-separated-values|plain|calendar)|ndjson/i

function compareLines({ text, headers }: Answer, candidate: Answer, found: Differences): void {
  if (text === null || candidate.text === null || !HAS_LINES.test(headers['content-type'] ?? '')) return
  const [one, other] = [text, candidate.text].map(body => `${body.trim().split('\n').length} lines`) as [string, string]
  if (one !== other) note(found, '(body) (lines)', one, other)
}

/**
 * Normalise a header, and split it into parts that are compared separately. The query of a redirect often has a random
 * state, and a policy a nonce. Neither must hide the rest.
 */
function partsOf(header: string, value: string): readonly [value: string, query: string] {
  if (header === 'content-security-policy') return [withoutNonces(value), '']
  if (header === 'vary') return [variesBy(value), '']
  const index = header === 'location' ? value.indexOf('?') : -1
  return index >= 0
    ? [value.slice(0, index), value.slice(index)]
    : [header === 'content-type' ? value.toLowerCase() : value, '']
}

function compareNonces(old: Answer, candidate: Answer, found: Differences): void {
  if (old.text === null || candidate.text === null) return
  const stateOf = (page: string, { headers }: Answer): string =>
    hasRefusedNonce(page, headers['content-security-policy']) ? 'refuses a nonce of the page' : 'fits the page'
  const one = stateOf(old.text, old)
  const other = stateOf(candidate.text, candidate)
  if (one !== other) note(found, '(header content-security-policy) (nonce)', one, other)
}

/**
 * The differences between two answers. If the status differs, only that is reported, because all else follows from it.
 */
export function compareAnswers(old: Answer, candidate: Answer, headers: readonly string[], alike: Alike): Differences {
  const found: Differences = new Map()
  if (old.status !== candidate.status) {
    note(found, STATUS_FIELD, String(old.status), String(candidate.status))
    return found
  }
  for (const name of headers) {
    const [one = '(none)', other = '(none)'] = [old.headers[name], candidate.headers[name]]
    const [value, query] = partsOf(name, one)
    const [otherValue, otherQuery] = partsOf(name, other)
    if (!areTextsAlike(value, otherValue, alike)) note(found, `(header ${name})`, one, other)
    if (!areTextsAlike(query, otherQuery, alike)) note(found, `(header ${name}) (query)`, one, other)
  }
  compareNonces(old, candidate, found)
  compareCookies(old.cookies, candidate.cookies, alike, found)
  if (old.body === null || candidate.body === null || old.body.equals(candidate.body)) return found
  if (old.json !== undefined && candidate.json !== undefined) compareJson(old.json, candidate.json, alike, found)
  else if (old.text !== null && candidate.text !== null) {
    compareTexts(old.text, candidate.text, alike, found)
    compareLines(old, candidate, found)
  } else {
    const size = old.body.length
    const otherSize = candidate.body.length
    const isResized = Math.abs(size - otherSize) > SIZE_VARIES_BY * size
    note(found, isResized ? '(body) (size)' : '(body)', `${size} bytes`, `${otherSize} other bytes`)
  }
  return found
}

/** @param patterns - fields with all below them; one that begins with `*` is at any depth */
export const isIgnoredField = (field: string, patterns: readonly string[]): boolean =>
  patterns.some(pattern => {
    const start = pattern.replace(/^\*\.?/, '').replace(` ${UNPAIRED_ID}`, '')
    const ends = !pattern.startsWith('*')
      ? [field]
      : field.split('.').map((_, index, parts) => parts.slice(index).join('.'))
    return ends.some(end => end.startsWith(start) && /^($|[.[ ])/.test(end.slice(start.length)))
  })

const NONCE_ATTRIBUTE = /\snonce=["']?([^"'\s>]*)/gi
/** Some templates escape the signs of base64, such as `+` as `&#x2B;`. */
const CHARACTER_REFERENCE = /&#(x[\da-f]+|\d+);/gi

const unescaped = (value: string): string =>
  value.replace(CHARACTER_REFERENCE, (_, code: string) => String.fromCharCode(Number(`0${code}`)))

const withoutNonces = (policy: string): string => policy.replace(/'nonce-[^']{8,}'/g, "'nonce'")

/** Whether a policy asks for nonces, and the page has one that it does not name. */
const hasRefusedNonce = (page: string, policy = ''): boolean =>
  policy.includes("'nonce-") &&
  [...page.matchAll(NONCE_ATTRIBUTE)].some(([, value = '']) => !policy.includes(`'nonce-${unescaped(value)}'`))
