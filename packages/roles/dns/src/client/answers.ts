/** The answers of the name server to the command line, and their records as text. Pure. */
import { EXIT, type ExitCode } from '@hivemind/base'
import { paint, renderTable, type Style } from '@hivemind/command/output'

export interface DnsZone {
  readonly name: string
  readonly serial: number
  readonly names: number
  readonly records: number
  readonly changesKept: number
}
export interface DnsZones {
  readonly zones: readonly DnsZone[]
  readonly port: number
  /** Threads that receive datagrams in batches; 0 when batches are not available. */
  readonly workers: number
  readonly degraded: boolean
}
export interface RecordRow {
  readonly name: string
  readonly ttl: number
  readonly type: string
  readonly value: string
}
export interface DnsRecords { readonly records: readonly RecordRow[], readonly total: number }
export interface DnsAnswer {
  readonly name: string
  readonly type: string
  readonly rcode: string
  readonly authoritative: boolean
  readonly answers: readonly RecordRow[]
  readonly authority: readonly RecordRow[]
  readonly additional: readonly RecordRow[]
  readonly degraded: boolean
}
export interface DnsHost {
  readonly host: string
  readonly reachable: boolean
  readonly boot: number
  readonly seq: number
  readonly lag: number
  readonly at: number | null
  readonly services: number
  readonly passing: number
}
export interface DnsCheck {
  readonly hosts: readonly DnsHost[]
  readonly servers: ReadonlyArray<{ readonly name: string, readonly answers: boolean }>
  readonly problems: readonly string[]
  readonly zones: readonly DnsZone[]
  readonly degraded: boolean
  /** The zone of another server that is kept in sync, or null. */
  readonly driver: DnsDriver | null
}
export interface DnsDriver {
  readonly server: string
  readonly zone: string
  readonly state: 'elsewhere' | 'behind' | 'equal'
  readonly serial: number | null
  readonly problem: string | null
}
export interface DnsExport {
  readonly zones: ReadonlyArray<{ readonly name: string, readonly serial: number, readonly text: string }>
}

export const recordTable = (rows: readonly RecordRow[], style: Style, empty = 'no records'): string => renderTable({
  columns: [{ title: 'NAME' }, { title: 'TTL', right: true }, { title: 'TYPE' }, { title: 'VALUE', cut: true }],
  rows: rows.map(({ name, ttl, type, value }) => [name, ttl, type, value]),
  empty
}, style)

export function dnsAnswerText (answer: DnsAnswer, style: Style): string {
  const { name, type, rcode, authoritative, answers, authority, additional, degraded } = answer
  const head = `${name} ${type}: ` +
    `${rcode}${authoritative ? '' : ', not authoritative'}${degraded ? ', without a quorum' : ''}`
  const section = (title: string, rows: readonly RecordRow[]): string[] =>
    rows.length === 0 ? [] : [paint(style, 'dim', `${title}:`), recordTable(rows, style)]
  return [
    paint(style, rcode === 'NOERROR' ? 'green' : 'yellow', head),
    ...answers.length === 0 ? [] : [recordTable(answers, style)],
    ...section('authority', authority), ...section('additional', additional)
  ].join('\n')
}

export const exitCodeOf = ({ rcode }: DnsAnswer): ExitCode => rcode === 'NXDOMAIN' ? EXIT.notFound : EXIT.ok
