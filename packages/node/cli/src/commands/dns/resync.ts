/** `hivemind dns resync`. */
import { EXIT } from '@hivemind/base'
import { shippedPermission } from '@hivemind/catalogue'
import { defineCommand } from '@hivemind/command'
import { showReply } from '@hivemind/command/output'
import { askRole, type DnsZones } from '@hivemind/command/roles'

export const dnsResync = defineCommand({
  name: 'dns resync',
  about: 'Rebuild all zones and make the secondaries transfer them completely.',
  details: 'The name servers sync with each other every few seconds without this command. Use it when a secondary ' +
    'has a wrong copy.',
  examples: ['hivemind dns resync'],
  permission: shippedPermission('dns', 'resync'),
  operands: [],
  options: {},
  async run (_given, context) {
    const reply = await askRole<DnsZones>(await context.client(), 'dns', 'resync', {})
    showReply(context, reply, () => reply.item.zones.map(({ name, serial }) => `${name} serial ${serial}`).join('\n'))
    return EXIT.ok
  }
})
