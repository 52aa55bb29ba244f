/** `hivemind kind define KIND SCHEMA`. */
import { EXIT } from '@hivemind/base'
import { defineCommand } from '@hivemind/command'
import { parseJsonObject } from '@hivemind/command/input'
import { checkOption, dryRunOf, reasonOf, reasonOption, showWritten } from '@hivemind/command/output'

export const kindDefine = defineCommand({
  name: 'kind define',
  about: 'Define or replace the schema of a resource kind.',
  details: 'The schema validates resource definitions and fills in defaults. It supports these keywords of JSON ' +
    'Schema: type, properties, required, additionalProperties, items, enum, default, minimum, maximum, minLength, ' +
    'maxLength, minItems, maxItems, title and description. The extra keyword key makes a value claim a unique key of ' +
    'that family. The command fails with exit code 6 if an existing resource does not match, or if the schema ' +
    'belongs to an enabled role.',
  examples: [
    'hivemind kind define vm @vm.schema.json --dry-run',
    'hivemind kind define site ' +
      '\'{"type":"object","properties":{"port":{"type":"integer","minimum":1,"maximum":65535,"default":80}}}\'',
    'hivemind kind define vm \'{"type":"object","required":["ip"],"properties":{"ip":{"type":"string","key":"ip"}}}\''
  ],
  operands: [
    { name: 'KIND', about: 'Kind of resources: any lower-case word.' },
    { name: 'SCHEMA', about: 'Schema: a JSON object, or @FILE.' }
  ],
  options: {
    from: {
      kind: 'count', minimum: 0, value: 'REVISION',
      about: 'Expected current revision; 0 if there is no schema yet.'
    },
    'dry-run': checkOption,
    reason: reasonOption
  },
  async run ({ operands: [name = '', text = ''], options: { from, reason, 'dry-run': dryRun } }, context) {
    const schema = parseJsonObject(text)
    const client = await context.client()
    const body = {
      name,
      schema,
      ...(from === undefined ? {} : { revision: from }),
      ...dryRunOf(dryRun),
      ...reasonOf(reason)
    }
    const reply = await client.call('kind-define', { body })
    const { revision } = reply.item.kind
    showWritten(context, reply, `defined ${name}, revision ${revision}`)
    if (revision > 1)
      context.progress.hint(`(${dryRun ? 'it would replace' : 'it replaced'} the whole schema of revision ${revision - 1})`)
    return EXIT.ok
  }
})
