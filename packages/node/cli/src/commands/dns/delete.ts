/** `hivemind dns delete NAME TYPE`. */

import { EXIT } from '@hivemind/base'
import { defineCommand } from '@hivemind/command'
import { confirm } from '@hivemind/command/input'
import { reasonOf, reasonOption, showWritten, yesOption } from '@hivemind/command/output'
import { DNS_RECORD } from '@hivemind/contracts'
import { recordFrom, resourceName } from './record.ts'

export const dnsDelete = defineCommand({
  name: 'dns delete',
  about: 'Delete the static records of a name.',
  details: 'Records of nodes and services are generated and cannot be deleted; use hivemind service deregister.',
  examples: ['hivemind dns delete www.hive.internal A', 'hivemind dns delete www.hive.internal A --yes'],
  operands: [{ name: 'NAME', about: 'Fully qualified domain name.' }, { name: 'TYPE', about: 'Record type.' }],
  options: { reason: reasonOption, yes: yesOption },
  async run ({ operands: [nameText = '', typeText = ''], options: { reason, yes } }, context) {
    const record = recordFrom(nameText, typeText, [])
    const name = `${DNS_RECORD.name}/${resourceName(record)}`
    await confirm(context, yes, record.name, `delete the ${record.type} records of ${record.name}`)
    const reply = await (await context.client()).call('resource-remove', {
      params: { name },
      query: { ...reasonOf(reason) }
    })
    showWritten(context, reply, `deleted ${record.name} ${record.type}`)
    return EXIT.ok
  }
})
