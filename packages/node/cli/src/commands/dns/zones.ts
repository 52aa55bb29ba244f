/** `hivemind dns zones`. */

import { defineCommand } from '@hivemind/command'
import { renderTable, resultOf, showOrWatch, type Style } from '@hivemind/command/output'
import { type DnsZones, queryRole } from '@hivemind/command/roles'

export const dnsZones = defineCommand({
  name: 'dns zones',
  about: 'List the zones of the name server on this node.',
  details: 'CHANGES KEPT is the number of changes available for incremental zone transfers (IXFR). On Linux (x64 and ' +
    'arm64), worker threads receive queries in batches; their number is a setting of the dns role.',
  examples: ['hivemind dns zones', 'hivemind dns zones --json'],
  operands: [],
  options: {},
  watches: true,
  async run (_given, context) {
    const client = await context.client()
    return await showOrWatch(context, async () => {
      const reply = await queryRole<DnsZones>(client, 'dns', 'zones')
      return { ...resultOf(reply, style => zonesText(reply.item, style)), items: reply.item.zones }
    })
  }
})

function zonesText ({ zones, port, workers }: DnsZones, style: Style): string {
  const table = renderTable(
    {
      columns: [
        { title: 'ZONE' },
        { title: 'SERIAL', right: true },
        { title: 'NAMES', right: true },
        { title: 'RECORDS', right: true },
        { title: 'CHANGES KEPT', right: true }
      ],
      rows: zones.map(({ name, serial, names, records, changesKept }) => [name, serial, names, records, changesKept]),
      empty: 'no zones'
    },
    style
  )
  const batches = workers === 0 ? '' : `, ${workers} batch ${workers === 1 ? 'worker' : 'workers'}`
  return `${table}\nport ${port}${batches}`
}
