/** `hivemind dns set NAME TYPE VALUE...`. */

import { EXIT, HivemindError } from '@hivemind/base'
import { alternatives, defineCommand, usageError } from '@hivemind/command'
import { checkOption, dryRunOf, reasonOf, reasonOption, showWritten } from '@hivemind/command/output'
import { DNS_RECORD } from '@hivemind/contracts'
import { definitionOf, RECORD_TYPES, recordFrom, resourceName } from './record.ts'

export const dnsSet = defineCommand({
  name: 'dns set',
  about: 'Set the static records of a name.',
  details: 'The values replace all existing ones of this name and type. The name must be fully qualified and in a ' +
    'zone that the dns role serves; *.NAME is a wildcard. Records that the name servers could not serve are refused ' +
    'with the reason. Text can be copied from a zone file, with its quotation marks. Records are stored as resources ' +
    'of kind dns-record.',
  examples: [
    'hivemind dns set www.hive.internal A 10.0.0.5 10.0.0.6 --ttl 60s',
    'hivemind dns set shop.hive.internal CNAME web.service.hive.internal',
    'hivemind dns set _sip._udp.hive.internal SRV "10 5 5060 sip.hive.internal"'
  ],
  operands: [
    { name: 'NAME', about: 'Fully qualified domain name.' },
    { name: 'TYPE', about: `Record type: ${alternatives(RECORD_TYPES)}.` },
    { name: 'VALUE', about: 'Value of a record.', many: true }
  ],
  options: {
    ttl: {
      kind: 'duration',
      value: 'TIME',
      plain: 's',
      about: 'Time to live. The default is a setting of the dns role.'
    },
    'dry-run': checkOption,
    reason: reasonOption
  },
  async run ({ operands: [nameText = '', typeText = '', ...given], options }, context) {
    const { ttl, reason, 'dry-run': dryRun } = options
    const record = recordFrom(nameText, typeText, given)
    const name = resourceName(record)
    if (ttl !== undefined && ttl % 1_000 !== 0) throw usageError(`--ttl must be whole seconds; found ${ttl}ms`)
    const definition = definitionOf(record, ttl === undefined ? null : ttl / 1_000)
    const client = await context.client()
    try {
      const params = { name: `${DNS_RECORD.name}/${name}` }
      const { item: before } = await client.call('resource-show', { params })
      const reply = await client.call('resource-change', {
        params,
        body: { definition, ...dryRunOf(dryRun), ...reasonOf(reason) }
      })
      showWritten(context, reply, `updated ${record.name} ${record.type}`)
      const lost = [before.definition['values'] ?? []].flat().map(String).filter(one => !record.values.includes(one))
      if (lost.length > 0) context.progress.hint(`(${dryRun ? 'it would replace' : 'it replaced'} ${lost.join(', ')})`)
    } catch (error) {
      if (!(error instanceof HivemindError) || !['HIVE_NOT_FOUND', 'HIVE_RESOURCE_UNKNOWN'].includes(error.code))
        throw error
      const reply = await client.call('resource-create', {
        body: { kind: DNS_RECORD.name, name, definition, ...dryRunOf(dryRun), ...reasonOf(reason) }
      })
      showWritten(context, reply, `set ${record.name} ${record.type}`)
    }
    return EXIT.ok
  }
})
