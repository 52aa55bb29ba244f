/** `hivemind kind`: manages the schemas that validate the resources of a kind. */
import { EXIT } from '@hivemind/base'
import { defineCommand } from '@hivemind/command'
import { parseJsonObject } from '@hivemind/command/input'
import {
  ageText,
  checkOption,
  dryRunOf,
  fields,
  printable,
  reasonOf,
  reasonOption,
  renderTable,
  resultOf,
  showOrWatch,
  showWritten
} from '@hivemind/command/output'

export const kindList = defineCommand({
  name: 'kind list',
  about: 'List resource kinds with a schema.',
  examples: ['hivemind kind list', 'hivemind kind list -o ndjson'],
  operands: [],
  options: {},
  watches: true,
  async run(_given, context) {
    const client = await context.client()
    return await showOrWatch(context, async () => {
      const reply = await client.call('kind-list')
      return resultOf(reply, style =>
        renderTable(
          {
            columns: [
              { title: 'KIND' },
              { title: 'RESOURCES', right: true },
              { title: 'ROLE' },
              { title: 'REVISION', right: true },
              { title: 'CHANGED' },
              { title: 'FIELDS', cut: true }
            ],
            rows: reply.items.map(({ name, resources, role, revision, changedAt, schema }) => [
              name,
              resources,
              role ?? '-',
              revision,
              ageText(style, changedAt),
              Object.keys(schema['properties'] ?? {}).join(', ') || '-'
            ]),
            empty: 'no schemas; define one with: hivemind kind define KIND SCHEMA'
          },
          style
        )
      )
    })
  }
})

export const kindShow = defineCommand({
  name: 'kind show',
  about: 'Show a resource kind and its schema.',
  examples: ['hivemind kind show vm', 'hivemind kind show vm --json'],
  operands: [{ name: 'KIND', about: 'A kind with a schema.' }],
  options: {},
  watches: true,
  async run({ operands: [name = ''] }, context) {
    const client = await context.client()
    return await showOrWatch(context, async () => {
      const reply = await client.call('kind-show', { params: { name } })
      const { role, revision, resources, changedAt, changedIndex, schema } = reply.item
      return resultOf(reply, style =>
        fields(style, [
          ['kind', name],
          ['defined by', role === null ? 'an operator' : `role ${role}`],
          ['resources', resources],
          ['revision', `${revision}, ${ageText(style, changedAt)}, index ${changedIndex}`],
          ['schema', printable(JSON.stringify(schema))]
        ])
      )
    })
  }
})

export const kindDefine = defineCommand({
  name: 'kind define',
  about: 'Define or replace the schema of a resource kind.',
  details:
    'The schema validates resource definitions and fills in defaults. It supports these keywords of JSON ' +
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
    { name: 'KIND', about: 'Resource kind: any lower-case word.' },
    { name: 'SCHEMA', about: 'Schema: a JSON object, or @FILE.' }
  ],
  options: {
    from: {
      kind: 'count',
      minimum: 0,
      value: 'REVISION',
      about: 'Expected current revision; 0 if there is no schema yet.'
    },
    'dry-run': checkOption,
    reason: reasonOption
  },
  async run({ operands: [name = '', text = ''], options: { from, reason, 'dry-run': dryRun } }, context) {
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
      context.progress.hint(
        `(${dryRun ? 'it would replace' : 'it replaced'} the whole schema of revision ${revision - 1})`
      )
    return EXIT.ok
  }
})

export const kindRemove = defineCommand({
  name: 'kind remove',
  about: 'Remove the schema of a resource kind.',
  details:
    'Existing resources stay, and definitions are no longer validated. The command fails with exit code 6 ' +
    'while a resource holds unique keys through the schema.',
  examples: ['hivemind kind remove vm'],
  operands: [{ name: 'KIND', about: 'A kind with a schema.' }],
  options: { reason: reasonOption },
  async run({ operands: [name = ''], options: { reason } }, context) {
    const client = await context.client()
    const reply = await client.call('kind-remove', { params: { name }, query: { ...reasonOf(reason) } })
    showWritten(context, reply, `removed the schema of ${name}`)
    return EXIT.ok
  }
})
