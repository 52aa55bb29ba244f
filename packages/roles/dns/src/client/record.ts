/** Static DNS records on the command line, and the resources that hold them. */
import { hash } from 'node:crypto'
import { isIPv4, isIPv6 } from 'node:net'
import { NAMES, parseDomainName } from '@hivemind/base'
import { alternatives, parsedBy, usageError } from '@hivemind/command'
import type { DNS_RECORD, InputOf } from '@hivemind/contracts'

/** The value format of each record type. */
const FORMS: Readonly<Record<string, { readonly form: string; readonly fits: (text: string) => boolean }>> = {
  A: { form: 'an IPv4 address', fits: isIPv4 },
  AAAA: { form: 'an IPv6 address', fits: isIPv6 },
  CNAME: { form: 'a name', fits: isName },
  MX: { form: '"PREFERENCE NAME"', fits: text => fitsWords(text, 1) },
  NS: { form: 'a name', fits: isName },
  PTR: { form: 'a name', fits: isName },
  SRV: { form: '"PRIORITY WEIGHT PORT NAME"', fits: text => fitsWords(text, 3) },
  TXT: { form: 'text of at most 4096 characters', fits: text => text.length <= 4_096 }
}
export const RECORD_TYPES = Object.keys(FORMS)

/** The root "." is allowed, and means that a record has no target (RFC 7505, RFC 2782). */
function isName(text: string): boolean {
  try {
    return text === '.' || parseDomainName(text) !== ''
  } catch {
    return false
  }
}

function fitsWords(text: string, numbers: number): boolean {
  const words = text.trim().split(/\s+/)
  const fit = words.slice(0, -1).every(word => /^\d{1,5}$/.test(word) && Number(word) <= 65_535)
  return words.length === numbers + 1 && fit && isName(words.at(-1) ?? '')
}

/** @throws {HivemindError} HIVE_CLI_USAGE */
export function recordFrom(
  nameText: string,
  typeText: string,
  values: readonly string[]
): {
  readonly name: string
  readonly type: string
  readonly values: readonly string[]
} {
  const type = typeText.toUpperCase()
  const form = FORMS[type]
  if (form === undefined)
    throw usageError(`cannot set records of type "${typeText}"; expected ${alternatives(RECORD_TYPES)}`)
  const name = parsedBy('the name', () => parseDomainName(nameText))
  const wrong = values.find(value => !form.fits(value))
  if (wrong !== undefined) throw usageError(`"${wrong}" is not a valid ${type} value; expected ${form.form}`)
  return { name, type, values: type === 'TXT' ? values.map(unquotedText) : values }
}

/** One quoted string. */
const STRING = /"((?:[^"\\]|\\\d{3}|\\\D)*)"\s*/gu
const ESCAPE_OR_TEXT = /\\(\d{3})|\\(\D)|[^\\]+/gu

/**
 * Text copied from a zone file, without its quotation marks and escapes (RFC 1035 5.1). Several strings become one, as
 * readers of SPF and DKIM join them (RFC 7208 3.3). All other text stays as it is.
 *
 * @throws {HivemindError} HIVE_CLI_USAGE
 */
export function unquotedText(value: string): string {
  const text = value.trim()
  if (text === '' || text.replace(STRING, '') !== '') return value
  const inner = [...text.matchAll(STRING)].map(([, string = '']) => string).join('')
  const bytes = [...inner.matchAll(ESCAPE_OR_TEXT)].map(([plain, code, escaped]) =>
    code === undefined ? Buffer.from(escaped ?? plain) : Buffer.of(Math.min(Number(code), NO_UTF8))
  )
  try {
    return new TextDecoder('utf-8', { fatal: true, ignoreBOM: true }).decode(Buffer.concat(bytes))
  } catch {
    throw usageError(`${value}: its escapes are not valid UTF-8; expected \\DDD with the bytes of UTF-8 characters`)
  }
}
/** A byte that no UTF-8 text has, for escapes above 255. */
const NO_UTF8 = 255

/** The resource name of a record set: its type and name, shortened and with a hash if that would be invalid. */
export function resourceName({ name, type }: { readonly name: string; readonly type: string }): string {
  const plain = `${type.toLowerCase()}.${name.replace('*', '_any')}`
  if (NAMES.resource.pattern.test(plain)) return plain
  return `${plain.slice(0, 100).replaceAll('/', '-')}.${hash('sha256', name, 'hex').slice(0, 16)}`
}

/** The definition of the resource that holds a record set. */
export const definitionOf = (
  { name, type, values }: { readonly name: string; readonly type: string; readonly values: readonly string[] },
  ttlSeconds: number | null
) =>
  ({
    name,
    type,
    values: [...values],
    ...(ttlSeconds === null ? {} : { ttlSeconds })
  }) satisfies InputOf<typeof DNS_RECORD>
