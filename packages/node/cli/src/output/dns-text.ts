/** DNS records and answers of the name server as text. */
import { paint, renderTable, type Style } from '@hivemind/command/output'
import type { DnsAnswer, RecordRow } from '@hivemind/command/roles'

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
