/** `hivemind dns export`. */
import { EXIT } from '@hivemind/base'
import { defineCommand } from '@hivemind/command'
import { showReply } from '@hivemind/command/output'
import { type DnsExport, queryRole } from '@hivemind/command/roles'

export const dnsExport = defineCommand({
  name: 'dns export',
  about: 'Export the zones as a zone file for BIND, Knot or NSD.',
  examples: [
    'hivemind dns export > hive.zone',
    'hivemind dns export --zone hive.internal | named-checkzone hive.internal /dev/stdin'
  ],
  operands: [],
  options: { zone: { kind: 'text', value: 'ZONE', about: 'Export only this zone.' } },
  async run ({ options: { zone } }, context) {
    const input = zone === undefined ? {} : { zone }
    const reply = await queryRole<DnsExport>(await context.client(), 'dns', 'export', input)
    showReply(context, reply, () => reply.item.zones.map(({ text }) => text.trimEnd()).join('\n'))
    return EXIT.ok
  }
})
