/**
 * Reads DNS records from the files that people have: zone files, hosts files (`hosts(5)`), and tables of name, type and
 * value (CSV, RFC 4180).
 */
import { ipFamily, parseTable } from '@hivemind/base'
import { RECORD_TYPES, recordFrom } from './record.ts'
import { type FileRecord, parseZoneFile, ttlOf } from './zone-file.ts'

export const FILE_FORMATS = ['zone', 'hosts', 'csv'] as const
type FileFormat = (typeof FILE_FORMATS)[number]

/** All records of a name and type. */
export interface RecordSet {
  readonly line: number
  readonly name: string
  readonly type: string
  readonly ttlSeconds: number | null
  readonly values: readonly string[]
}

export interface RecordFile {
  readonly sets: readonly RecordSet[]
  /** Number of records that the name servers make themselves, or that only mean something on one machine. */
  readonly ignored: number
  /** Records of types that the name servers do not have. */
  readonly unsupported: ReadonlyArray<Pick<FileRecord, 'line' | 'name' | 'type'>>
}

/** Records that the name servers make, or that only belong to a signed zone. */
const GENERATED = new Set(['SOA', 'DNSKEY', 'RRSIG', 'NSEC', 'NSEC3', 'NSEC3PARAM', 'CDS', 'CDNSKEY', 'ZONEMD'])

/**
 * @param given - the format; null to find out
 * @param zone - what relative names belong to; null when it is unknown
 * @throws {SyntaxError} with the line of an invalid record
 */
export function readRecordFile(text: string, given: FileFormat | null, zone: string | null): RecordFile {
  const plain = text.replace(/\r\n?/g, '\n')
  const format = given ?? formatOf(plain)
  const records =
    format === 'zone'
      ? parseZoneFile(plain, zone)
      : format === 'hosts'
        ? hostsRecords(plain, zone)
        : tableRecords(plain, zone)
  const apexes = new Set(records.filter(({ type }) => type === 'SOA').map(({ name }) => name.toLowerCase()))
  const isGenerated = ({ name, type }: FileRecord): boolean =>
    GENERATED.has(type) || (type === 'NS' && apexes.has(name.toLowerCase())) || type === LOCAL
  const own = records.filter(record => !isGenerated(record))
  const isSupported = ({ type }: FileRecord): boolean => RECORD_TYPES.includes(type)
  return {
    sets: grouped(own.filter(isSupported)),
    ignored: records.length - own.length,
    unsupported: own.filter(record => !isSupported(record)).map(({ line, name, type }) => ({ line, name, type }))
  }
}

/** How many lines, not counting comments, are examined to guess the format. */
const LINES_LOOKED_AT = 10

function formatOf(text: string): FileFormat {
  const lines = text
    .split('\n', 200)
    .filter(line => !/^\s*(?:[#;].*)?$/.test(line))
    .slice(0, LINES_LOOKED_AT)
  if (lines.some(line => ipFamily(/^\s*(\S+)\s+[A-Za-z]/.exec(line)?.[1] ?? '') !== 0)) return 'hosts'
  const isTable =
    lines.some(line => TABLE_ROW.test(line)) || parseTable(lines.join('\n'), COLUMNS, REQUIRED).header !== null
  return isTable ? 'csv' : 'zone'
}

const TABLE_ROW = new RegExp(`^[^,;]+[,;]\\s*"?(?:${RECORD_TYPES.join('|')})"?\\s*[,;]`, 'i')

/** Marks the record of a hosts file that only means something on its machine. */
const LOCAL = 'local'

function hostsRecords(text: string, zone: string | null): readonly FileRecord[] {
  return text.split('\n').flatMap((row, at) => {
    const [address = '', ...names] = row.replace(/#.*/, '').trim().split(/\s+/)
    const line = at + 1
    if (address === '') return []
    const family = ipFamily(address)
    if (family === 0) throw new SyntaxError(`line ${line}: expected an IP address, found "${address.slice(0, 80)}"`)
    const isLocal = /^(?:127\.|0\.0\.0\.0$|255\.255\.255\.255$|::1?$|f[ef]\w\w:)/i.test(address)
    const type = isLocal ? LOCAL : family === 4 ? 'A' : 'AAAA'
    return names.map(name => ({
      line,
      name: isLocal ? name : fullName(name, zone, line),
      type,
      ttlSeconds: null,
      value: address
    }))
  })
}

/** A name without a dot belongs to the zone. */
function fullName(name: string, zone: string | null, line: number): string {
  if (name === '@' && zone !== null) return zone
  if (name.replace(/\.$/, '').includes('.')) return name
  if (zone !== null) return `${name}.${zone}`
  throw new SyntaxError(`line ${line}: "${name.slice(0, 80)}" has no domain; specify one with --zone`)
}

const COLUMNS = {
  name: /^(?:name|host ?name|host|record|fqdn)$/i,
  type: /^(?:record )?type$/i,
  value: /^(?:value|content|data|address|target|rdata)$/i,
  ttl: /^ttl/i
}
const REQUIRED = ['name', 'type', 'value'] as const

const tableRecords = (text: string, zone: string | null): readonly FileRecord[] =>
  parseTable(text, COLUMNS, REQUIRED).rows.map(({ line, fields }) => {
    const missing = REQUIRED.find(column => fields[column] === '')
    if (missing !== undefined) {
      const found = Object.values(fields)
        .filter(value => value !== '')
        .join()
      throw new SyntaxError(`line ${line}: expected name, type and value, found "${found.slice(0, 80)}"`)
    }
    const { name, type, value, ttl } = fields
    return {
      line,
      name: fullName(name, zone, line),
      type: type.toUpperCase(),
      ttlSeconds: ttl === '' ? null : ttlOf(ttl, line),
      value
    }
  })

/** One set for each name and type, with the lowest of its TTLs (RFC 2181 5.2). */
function grouped(records: readonly FileRecord[]): readonly RecordSet[] {
  const sets = new Map<
    string,
    { line: number; name: string; type: string; ttlSeconds: number | null; values: string[] }
  >()
  for (const { line, name: nameText, type: typeText, ttlSeconds, value } of records) {
    const { name, type, values } = checked(line, () => recordFrom(nameText, typeText, [value]))
    const key = `${name} ${type}`
    const set = sets.getOrInsert(key, { line, name, type, ttlSeconds, values: [] })
    if (ttlSeconds !== null) set.ttlSeconds = Math.min(ttlSeconds, set.ttlSeconds ?? ttlSeconds)
    for (const one of values) if (!set.values.includes(one)) set.values.push(one)
  }
  const types = new Map<string, number>()
  for (const { name } of sets.values()) types.set(name, (types.get(name) ?? 0) + 1)
  for (const { line, name, type } of sets.values()) {
    if (type === 'CNAME' && types.get(name) !== 1)
      throw new SyntaxError(`line ${line}: ${name} has a CNAME, so it cannot have other records`)
  }
  return [...sets.values()]
}

function checked<Value>(line: number, read: () => Value): Value {
  try {
    return read()
  } catch (error) {
    throw new SyntaxError(`line ${line}: ${(error as Error).message}`, { cause: error })
  }
}
