/** `hivemind dns query NAME [TYPE]`. */
import { EXIT } from '@hivemind/base'
import { defineCommand } from '@hivemind/command'
import { showReply } from '@hivemind/command/output'
import { type DnsAnswer, queryRole } from '@hivemind/command/roles'
import { dnsAnswerText } from '../../output/dns-text.ts'

export const dnsQuery = defineCommand({
  name: 'dns query',
  about: 'Query the name server of this node.',
  details:
    'The zone may be omitted, as in web.service. Exit code 5 means that the name does not exist.',
  examples: [
    'hivemind dns query web.service',
    'hivemind dns query _web._tcp.service SRV',
    'hivemind dns query _why.web.service TXT'
  ],
  operands: [
    { name: 'NAME', about: 'Domain name.' },
    { name: 'TYPE', about: 'Record type. The default is A.', optional: true }
  ],
  options: {},
  async run ({ operands: [name = '', type = 'A'] }, context) {
    const reply = await queryRole<DnsAnswer>(await context.client(), 'dns', 'query', { name, type })
    showReply(context, reply, style => dnsAnswerText(reply.item, style))
    return reply.item.rcode === 'NXDOMAIN' ? EXIT.notFound : EXIT.ok
  }
})
