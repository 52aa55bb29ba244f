/** The answers of the name server to the command line, and their records as text. Pure. */
import { EXIT, type ExitCode } from '@hivemind/base'
import { paint, renderTable, type Style } from '@hivemind/command/output'
import type { checkServers, exportZones, listRecords, listZones, RecordRow, runQuery } from '../inspection.ts'

export type DnsZones = ReturnType<typeof listZones>
export type DnsRecords = ReturnType<typeof listRecords>
export type DnsAnswer = ReturnType<typeof runQuery>
export type DnsExport = ReturnType<typeof exportZones>
export type DnsCheck = Awaited<ReturnType<typeof checkServers>>
/** The zone of an external server that the role keeps in sync. */
export type DnsDriver = NonNullable<DnsCheck['driver']>

export const recordTable = (rows: readonly RecordRow[], style: Style, empty = 'no records'): string =>
  renderTable(
    {
      columns: [{ title: 'NAME' }, { title: 'TTL', right: true }, { title: 'TYPE' }, { title: 'VALUE', cut: true }],
      rows: rows.map(({ name, ttl, type, value }) => [name, ttl, type, value]),
      empty
    },
    style
  )

export function dnsAnswerText(answer: DnsAnswer, style: Style): string {
  const { name, type, rcode, authoritative, answers, authority, additional, degraded } = answer
  const head =
    `${name} ${type}: ` + `${rcode}${authoritative ? '' : ', not authoritative'}${degraded ? ', without a quorum' : ''}`
  const section = (title: string, rows: readonly RecordRow[]): string[] =>
    rows.length === 0 ? [] : [paint(style, 'dim', `${title}:`), recordTable(rows, style)]
  return [
    paint(style, rcode === 'NOERROR' ? 'green' : 'yellow', head),
    ...(answers.length === 0 ? [] : [recordTable(answers, style)]),
    ...section('authority', authority),
    ...section('additional', additional)
  ].join('\n')
}

export const exitCodeOf = ({ rcode }: DnsAnswer): ExitCode =>
  rcode === 'NXDOMAIN' ? EXIT.notFound : rcode === 'SERVFAIL' ? EXIT.failure : EXIT.ok
