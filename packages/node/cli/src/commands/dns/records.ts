/** `hivemind dns records [NAME]`. */

import { defineCommand } from '@hivemind/command'
import { resultOf, showOrWatch } from '@hivemind/command/output'
import { type DnsRecords, queryRole } from '@hivemind/command/roles'
import { recordTable } from '../../output/dns-text.ts'

export const dnsRecords = defineCommand({
  name: 'dns records',
  about: 'List the DNS records of the name server on this node.',
  details: 'To see why a name has its records, and which ones were left out, query the TXT record of _why.NAME.',
  examples: [
    'hivemind dns records',
    'hivemind dns records service.hive.internal -w',
    'hivemind dns records --zone shop.example'
  ],
  operands: [{ name: 'NAME', about: 'Show only this name and its subdomains.', optional: true }],
  options: { zone: { kind: 'text', value: 'ZONE', about: 'Show only this zone.' } },
  watches: true,
  async run ({ operands: [name], options: { zone } }, context) {
    const client = await context.client()
    return await showOrWatch(context, async () => {
      const input = { ...name === undefined ? {} : { name }, ...zone === undefined ? {} : { zone } }
      const reply = await queryRole<DnsRecords>(client, 'dns', 'records', input)
      const { records, total } = reply.item
      const hidden = total - records.length
      const more = hidden > 0 ? `\n(${hidden} more; filter by NAME, or use: hivemind dns export)` : ''
      return { ...resultOf(reply, style => recordTable(records, style) + more), items: records }
    })
  }
})
