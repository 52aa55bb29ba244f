/** `hivemind event-type`: shows and removes the types of events that roles have declared. */

import type { DeclaredEventType } from '@hivemind/api'
import { EXIT, producerTokensOf, withProducerTokens } from '@hivemind/base'
import { defineCommand } from '@hivemind/command'
import { announce, confirm } from '@hivemind/command/input'
import {
  fields,
  printable,
  reasonOf,
  reasonOption,
  renderTable,
  resultOf,
  showOrWatch,
  showWritten,
  yesOption
} from '@hivemind/command/output'
import { warningOf } from '../../warning-types.ts'

const TYPE = { name: 'TYPE', about: 'A declared type of events.' } as const

function authorsText({ needs, role }: DeclaredEventType): string {
  switch (needs) {
    case null:
      return 'every node and operator'
    case 'operator':
      return `operators, admins and the ${role} role`
    case 'admin':
      return `admins and the ${role} role`
    case 'role':
      return 'only roles that list it by name'
  }
}

export const eventTypeList = defineCommand({
  name: 'event-type list',
  about: 'List the declared event types.',
  details: 'ENABLED says whether an enabled role still declares the type. Appends are checked either way.',
  examples: ['hivemind event-type list', 'hivemind event-type list -o ndjson'],
  operands: [],
  options: {},
  watches: true,
  async run(_given, context) {
    const client = await context.client()
    return await showOrWatch(context, async () => {
      const reply = await client.call('event-type-list')
      return resultOf(reply, style =>
        renderTable(
          {
            columns: [
              { title: 'TYPE' },
              { title: 'OWNER' },
              { title: 'ENABLED' },
              { title: 'NEEDS' },
              { title: 'FIELDS', cut: true }
            ],
            rows: reply.items.map(({ type, role, enabled, needs, schema }) => [
              type,
              role,
              enabled ? 'yes' : 'no',
              needs ?? '-',
              Object.keys(schema['properties'] ?? {}).join(', ') || '-'
            ]),
            empty: 'no declared types; a role declares one with defineEvent'
          },
          style
        )
      )
    })
  }
})

export const eventTypeShow = defineCommand({
  name: 'event-type show',
  about: 'Show the schema of an event type, who may append it, and the roles that use it.',
  examples: ['hivemind event-type show usage.recorded', 'hivemind event-type show usage.recorded --json'],
  operands: [TYPE],
  options: {},
  watches: true,
  async run({ operands: [type = ''] }, context) {
    const client = await context.client()
    return await showOrWatch(context, async () => {
      const reply = await client.call('event-type-show', { params: { type } })
      const { role, enabled, restrictedIndex, producers, consumers, declaredIndex, schema } = reply.item
      const { items } = await client.call('resource-list', { query: { kind: 'access-token' } })
      const tokens = producerTokensOf(reply.item, items, Date.now())
      const authors = authorsText(reply.item) + (restrictedIndex === null ? '' : `, since entry ${restrictedIndex}`)
      return resultOf({ ...reply, item: { ...reply.item, tokens } }, style =>
        fields(style, [
          ['type', type],
          ['owner', `role ${role}, since entry ${declaredIndex}`],
          ['enabled', enabled ? 'yes' : 'no; appends are still checked'],
          ['may append', withProducerTokens(authors, tokens)],
          ['producers', producers.join(', ') || '-'],
          ['consumers', consumers.join(', ') || '-'],
          ['schema', printable(JSON.stringify(schema))]
        ])
      )
    })
  }
})

function lostByRemoving(declared: DeclaredEventType): string[] {
  const { type, needs, consumers } = declared
  const opened = `lets every node and operator append ${type}, instead of ${authorsText(declared)}`
  const unchecked = `disables validation of ${type}, so its events can stop the consumers of ${consumers.join(', ')}`
  return [...(needs === null ? [] : [opened]), ...(consumers.length === 0 ? [] : [unchecked])]
}

export const eventTypeRemove = defineCommand({
  name: 'event-type remove',
  about: 'Remove the declaration of an event type.',
  details:
    'Its events stay in the log. Afterwards every node and operator may append the type with any payload, and ' +
    'any role may declare it. The command fails with exit code 6 while an enabled role declares the type.',
  examples: ['hivemind event-type remove usage.recorded'],
  operands: [TYPE],
  options: { reason: reasonOption, yes: yesOption },
  async run({ operands: [type = ''], options: { reason, yes } }, context) {
    const client = await context.client()
    const { item } = await client.call('event-type-show', { params: { type } })
    // The leader refuses to remove the declaration of an enabled role.
    if (!item.enabled) {
      await announce(context, warningOf('confirmed-effect', lostByRemoving(item)), { yes: true })
      await confirm(context, yes, type, `remove the declaration of ${type}, so that its events are no longer checked`)
    }
    const reply = await client.call('event-type-remove', { params: { type }, query: { ...reasonOf(reason) } })
    showWritten(context, reply, `removed the declaration of ${type}`)
    return EXIT.ok
  }
})
