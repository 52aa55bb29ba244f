/** `hivemind resource create KIND NAME`. */
import { EXIT } from '@hivemind/base'
import { defineCommand } from '@hivemind/command'
import { resourceFieldsOf, resourceOptions } from '@hivemind/command/input'
import { checkOption, dryRunOf, reasonOf, reasonOption, showWritten } from '@hivemind/command/output'

export const resourceCreate = defineCommand({
  name: 'resource create',
  about: 'Create a resource and claim its unique keys.',
  details: 'The name must be unique within the kind. If another holder has one of the keys, nothing is created: exit ' +
    'code 6.',
  examples: [
    'hivemind resource create vm web-1 --parent b --keys ip-10.0.0.5,mac-02:42:0a:00:00:05',
    'hivemind resource create site shop -d \'{"port":8080}\' --tags zone=ams',
    'hivemind resource create vm web-1 -d @web-1.json --dry-run'
  ],
  operands: [
    { name: 'KIND', about: 'Kind of the resource, such as vm or site: any lower-case word.' },
    { name: 'NAME', about: 'Name of the resource.' }
  ],
  options: { ...resourceOptions, 'dry-run': checkOption, reason: reasonOption },
  async run ({ operands: [kind = '', name = ''], options }, context) {
    const body = {
      kind, name, ...resourceFieldsOf(options), ...dryRunOf(options['dry-run']), ...reasonOf(options.reason)
    }
    const client = await context.client()
    const reply = await client.call('resource-create', { body })
    showWritten(context, reply, `created ${kind}/${name}, id ${reply.item.resource.id}`)
    return EXIT.ok
  }
})
