/**
 * Record data in wire format and as text.
 *
 * Source: RFC 1035 3.3, 3.4 and 5.1; RFC 3596 (AAAA), RFC 2782 (SRV), RFC 3597 (unknown types), RFC 5952 (IPv6 text).
 */
import { isIPv4, isIPv6 } from 'node:net'
import { TYPE } from './constants.ts'
import { type Name, nameText, parseName } from './name.ts'

/**
 * Data of one record, without name compression: a string with one character per byte, like a name. For a zone with many
 * records, strings need a fraction of the memory of buffers, and are sent to workers faster.
 */
export type Rdata = string

const word = (value: number): string => String.fromCharCode((value >> 8) & 0xff, value & 0xff)
const long = (value: number): string => word(value >>> 16) + word(value)
const wordAt = (rdata: Rdata, at: number): number => (rdata.charCodeAt(at) << 8) | rdata.charCodeAt(at + 1)
const longAt = (rdata: Rdata, at: number): number => wordAt(rdata, at) * 0x1_0000 + wordAt(rdata, at + 2)

export const addressRdata = (address: string): Rdata =>
  isIPv4(address) ? String.fromCharCode(...address.split('.').map(Number)) : groupsOf(address).map(word).join('')

export const srvRdata = (priority: number, weight: number, port: number, target: Name): Rdata =>
  word(priority) + word(weight) + word(port) + target

/** Strings have at most 255 bytes; a longer text becomes several. */
export function txtRdata(texts: readonly string[]): Rdata {
  const parts = texts.flatMap(text => {
    const bytes = Buffer.from(text, 'utf8')
    const count = Math.max(1, Math.ceil(bytes.length / 255))
    return Array.from({ length: count }, (_, at) => bytes.subarray(at * 255, (at + 1) * 255))
  })
  return parts.map(part => String.fromCharCode(part.length) + part.toString('latin1')).join('')
}

export interface Soa {
  readonly primary: Name
  readonly mailbox: Name
  readonly serial: number
  readonly refresh: number
  readonly retry: number
  readonly expire: number
  /** TTL of negative answers. RFC 2308 4. */
  readonly minimum: number
}

export const soaRdata = ({ primary, mailbox, serial, refresh, retry, expire, minimum }: Soa): Rdata =>
  primary + mailbox + [serial, refresh, retry, expire, minimum].map(long).join('')

/** The serial of a SOA record; null when it is malformed. */
export const serialIn = (rdata: Rdata): number | null => (rdata.length < 22 ? null : longAt(rdata, rdata.length - 20))

/** Position of the first name in the data, for types with a name. */
const NAME_AT: ReadonlyMap<number, number> = new Map([
  [TYPE.NS, 0],
  [TYPE.CNAME, 0],
  [TYPE.PTR, 0],
  [TYPE.MX, 2],
  [TYPE.SRV, 6]
])

/** The name that a record points to; null for types without one. */
export function targetOf(type: number, rdata: Rdata): Name | null {
  const at = NAME_AT.get(type)
  return at === undefined ? null : (rdata.slice(at) as Name)
}

function groupsOf(address: string): readonly number[] {
  const plain = address.replace(
    /(\d+)\.(\d+)\.(\d+)\.(\d+)$/,
    (_, a, b, c, d) => `${(Number(a) * 256 + Number(b)).toString(16)}:${(Number(c) * 256 + Number(d)).toString(16)}`
  )
  const [head = '', tail] = plain.split('::')
  const left = head === '' ? [] : head.split(':')
  const right = tail === undefined || tail === '' ? [] : tail.split(':')
  const gap = tail === undefined ? 0 : 8 - left.length - right.length
  return [...left, ...Array.from({ length: gap }, () => '0'), ...right].map(group => Number.parseInt(group, 16))
}

/** RFC 5952 4.2: shorten the first of the longest runs of zero groups. */
function addressText(rdata: Rdata): string {
  const groups = Array.from({ length: 8 }, (_, at) => wordAt(rdata, at * 2).toString(16)).join(':')
  const runs = [...groups.matchAll(/(?:^|:)0(?::0)+(?=:|$)/g)].map(([run]) => run)
  const longest = runs.reduce((one, other) => (other.split('0').length > one.split('0').length ? other : one), '')
  if (longest === '') return groups
  const at = groups.indexOf(longest)
  return `${groups.slice(0, at)}::${groups.slice(at + longest.length).replace(/^:/, '')}`
}

const parseUint16 = (text: string | undefined): number | null =>
  text !== undefined && /^\d{1,5}$/.test(text) && Number(text) <= 0xffff ? Number(text) : null

export type ParsedRdata = { readonly rdata: Rdata } | { readonly problem: string }

/** Parse the value of a static record. */
export function parseRdata(type: number, text: string): ParsedRdata {
  const words = text.trim().split(/\s+/)
  const last = parseName(words.at(-1) ?? '')
  const valueOr = (rdata: Rdata | null, problem: string): ParsedRdata => (rdata === null ? { problem } : { rdata })
  switch (type) {
    case TYPE.A:
      return valueOr(isIPv4(text) ? addressRdata(text) : null, `"${text}" is not an IPv4 address`)
    case TYPE.AAAA:
      return valueOr(
        isIPv6(text) && !text.includes('%') ? addressRdata(text) : null,
        `"${text}" is not an IPv6 address`
      )
    case TYPE.TXT:
      return valueOr(text.length <= 4_096 ? txtRdata([text]) : null, 'text can be at most 4096 characters long')
    case TYPE.NS:
    case TYPE.CNAME:
    case TYPE.PTR:
      return valueOr(words.length === 1 ? last : null, `"${text}" is not a domain name`)
    case TYPE.MX: {
      const preference = parseUint16(words[0])
      const isValid = preference !== null && last !== null && words.length === 2
      return valueOr(isValid ? word(preference) + last : null, `"${text}": expected PREFERENCE NAME`)
    }
    case TYPE.SRV: {
      const [priority, weight, port] = words.map(parseUint16)
      const isValid = priority != null && weight != null && port != null && last !== null && words.length === 4
      return valueOr(
        isValid ? srvRdata(priority, weight, port, last) : null,
        `"${text}": expected PRIORITY WEIGHT PORT NAME`
      )
    }
    default:
      return { problem: 'unsupported record type, expected A, AAAA, CNAME, MX, NS, PTR, SRV or TXT' }
  }
}

/** Record data in the format of zone files. */
export function rdataText(type: number, rdata: Rdata): string {
  switch (type) {
    case TYPE.A:
      return Array.from(rdata, byte => byte.charCodeAt(0)).join('.')
    case TYPE.AAAA:
      return rdata.length === 16 ? addressText(rdata) : generic(rdata)
    case TYPE.NS:
    case TYPE.CNAME:
    case TYPE.PTR:
      return nameText(rdata as Name)
    case TYPE.MX:
      return `${wordAt(rdata, 0)} ${nameText(rdata.slice(2) as Name)}`
    case TYPE.SRV:
      return `${wordAt(rdata, 0)} ${wordAt(rdata, 2)} ${wordAt(rdata, 4)} ${nameText(rdata.slice(6) as Name)}`
    case TYPE.TXT:
    case TYPE.HINFO:
      return textsOf(rdata).map(quoted).join(' ')
    case TYPE.SOA: {
      const primary = firstName(rdata)
      const mailbox = firstName(rdata.slice(primary.length))
      const numbers = Array.from({ length: 5 }, (_, at) => longAt(rdata, rdata.length - 20 + at * 4))
      return `${nameText(primary)} ${nameText(mailbox)} ${numbers.join(' ')}`
    }
    default:
      return generic(rdata)
  }
}

function firstName(rdata: Rdata): Name {
  let end = 0
  while (rdata.charCodeAt(end) > 0) end += 1 + rdata.charCodeAt(end)
  return rdata.slice(0, end + 1) as Name
}

const generic = (rdata: Rdata): string => `\\# ${rdata.length} ${Buffer.from(rdata, 'latin1').toString('hex')}`.trim()

/** The strings of a TXT record, with one character per byte. */
function textsOf(rdata: Rdata): readonly string[] {
  const texts: string[] = []
  for (let at = 0; at < rdata.length; at += 1 + rdata.charCodeAt(at))
    texts.push(rdata.slice(at + 1, at + 1 + rdata.charCodeAt(at)))
  return texts
}

const quoted = (bytes: string): string =>
  `"${bytes.replace(/["\\]|[^ -~]/g, one =>
    /["\\]/.test(one) ? `\\${one}` : `\\${String(one.charCodeAt(0)).padStart(3, '0')}`
  )}"`
