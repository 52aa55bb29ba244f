/** `hivemind resource`: creates, shows, changes and removes resources of any kind. */
import { isDeepStrictEqual } from 'node:util'
import type { Client, Observation, Resource } from '@hivemind/api'
import { EXIT } from '@hivemind/base'
import { defineCommand, usageError } from '@hivemind/command'
import { announce, confirm, resourceFieldsOf, resourceOptions, selectorOption } from '@hivemind/command/input'
import {
  ageText,
  checkOption,
  dryRunOf,
  emptyText,
  fields,
  printable,
  reasonOf,
  reasonOption,
  renderTable,
  resultOf,
  type Style,
  showOrWatch,
  showWritten,
  yesOption
} from '@hivemind/command/output'
import { forecastResource } from '../../roles/forecast.ts'

export const resourceList = defineCommand({
  name: 'resource list',
  about: 'List resources.',
  examples: [
    'hivemind resource list',
    'hivemind resource list vm -l zone=ams,!retired',
    'hivemind resource list --on b'
  ],
  operands: [{ name: 'KIND', about: 'Show only this kind.', optional: true }],
  options: {
    kind: { kind: 'text', value: 'KIND', about: 'Same as KIND.' },
    selector: selectorOption,
    on: { kind: 'text', value: 'NAME', about: 'Show only resources on this node or resource.' }
  },
  watches: true,
  async run({ operands: [operand], options: { kind = operand, selector, on } }, context) {
    if (kind !== (operand ?? kind)) throw usageError(`two kinds are given: ${operand} and ${kind}`)
    const client = await context.client()
    return await showOrWatch(context, async () => {
      const query = { kind, selector, parent: on }
      const reply = await client.call('resource-list', { query })
      return resultOf(reply, style =>
        renderTable(
          {
            columns: [
              { title: 'KIND' },
              { title: 'NAME' },
              { title: 'ON' },
              { title: 'VERSION', right: true },
              { title: 'CHANGED' },
              { title: 'TAGS', cut: true },
              { title: 'KEYS', cut: true },
              { title: 'ID' }
            ],
            rows: reply.items.map(({ id, kind, name, parentName, version, changedAt, tags, keys }) => [
              kind,
              name,
              parentName || '-',
              version,
              ageText(style, changedAt),
              Object.entries(tags)
                .map(([tag, value]) => (value === '' ? tag : `${tag}=${value}`))
                .join(',') || '-',
              keys.join(',') || '-',
              id
            ]),
            empty: emptyText('no resources', query, 'create one with: hivemind resource create KIND NAME')
          },
          style
        )
      )
    })
  }
})

export const resourceShow = defineCommand({
  name: 'resource show',
  about: 'Show a resource, with its definition and its observed state.',
  details:
    'The definition is the desired state, versioned in the log. Observations are the actual state as reported ' +
    'by roles, with or without a quorum.',
  examples: ['hivemind resource show vm/web-1', 'hivemind resource show web-1 --json'],
  operands: [{ name: 'NAME', about: 'Name, KIND/NAME or ID of a resource.' }],
  options: {},
  watches: true,
  async run({ operands: [name = ''] }, context) {
    const client = await context.client()
    return await showOrWatch(context, async () => {
      const reply = await client.call('resource-show', { params: { name } })
      const { item } = reply
      return resultOf(reply, style =>
        fields(style, [
          ['kind', item.kind],
          ['name', item.name],
          ['id', item.id],
          ['on', item.parentName || '-'],
          [
            'tags',
            Object.entries(item.tags)
              .map(([tag, value]) => (value === '' ? tag : `${tag}=${value}`))
              .join(', ') || '-'
          ],
          ['keys', item.keys.join(', ') || '-'],
          ['version', item.version],
          ['created', `${ageText(style, item.createdAt)}, index ${item.createdIndex}`],
          ['changed', `${ageText(style, item.changedAt)}, index ${item.changedIndex}`],
          ['definition', JSON.stringify(item.definition)],
          ...item.observed.map((one, at): readonly [string, string] => [
            at === 0 ? 'observed' : '',
            observationText(style, one)
          ])
        ])
      )
    })
  }
})

/** `{"state":"running"}  b, role hosting, 3 s ago`. */
const observationText = (style: Style, { value, member, role, at, reachable }: Observation): string =>
  printable(
    `${JSON.stringify(value)}  ${member}${reachable ? '' : ' (unreachable)'}, role ${role}, ` + `${ageText(style, at)}`
  )

export const resourceCreate = defineCommand({
  name: 'resource create',
  about: 'Create a resource and claim its unique keys.',
  details:
    'The name must be unique within the kind. If another holder has one of the keys, nothing is created: exit ' +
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
  options: { ...resourceOptions, 'dry-run': checkOption, reason: reasonOption, yes: yesOption },
  async run({ operands: [kind = '', name = ''], options }, context) {
    const body = {
      kind,
      name,
      ...resourceFieldsOf(options),
      ...dryRunOf(options['dry-run']),
      ...reasonOf(options.reason)
    }
    const client = await context.client()
    const losses = await forecastResource(context, null, { kind, name, ...resourceFieldsOf(options) })
    await announce(context, losses, { yes: options.yes, dryRun: options['dry-run'] })
    const reply = await client.call('resource-create', { body })
    showWritten(context, reply, `created ${kind}/${name}, id ${reply.item.resource.id}`)
    return EXIT.ok
  }
})

export const resourceChange = defineCommand({
  name: 'resource change',
  about: 'Change a resource. Anything that you omit is unchanged.',
  details:
    '--definition replaces the whole definition, and the command lists the fields that it drops. ' +
    'With --from, the command fails with exit code 6 if the resource has changed since that version. Unique ' +
    'keys that the resource no longer has are released.',
  examples: [
    'hivemind resource change site/shop -d \'{"port":8081}\'',
    'hivemind resource change web-1 --from 3 --keys ip-10.0.0.6',
    'hivemind resource change web-1 --name web-2'
  ],
  operands: [{ name: 'NAME', about: 'Name, KIND/NAME or ID of a resource.' }],
  options: {
    name: { kind: 'text', value: 'NAME', about: 'New name.' },
    ...resourceOptions,
    from: { kind: 'count', minimum: 1, value: 'VERSION', about: 'Expected current version.' },
    'dry-run': checkOption,
    reason: reasonOption,
    yes: yesOption
  },
  async run({ operands: [name = ''], options }, context) {
    const { name: renamed, from: version } = options
    const wanted = { ...(renamed === undefined ? {} : { name: renamed }), ...resourceFieldsOf(options) }
    if (Object.keys(wanted).length === 0) {
      throw usageError('nothing to change', 'Use --name, --definition, --tags, --keys or --parent.')
    }
    const client = await context.client()
    const before = await readIfQuick(client, name)
    await announce(context, await forecastResource(context, before, wanted), {
      yes: options.yes,
      dryRun: options['dry-run']
    })
    const reply = await client.call('resource-change', {
      params: { name },
      body: {
        ...wanted,
        ...(version === undefined ? {} : { version }),
        ...dryRunOf(options['dry-run']),
        ...reasonOf(options.reason)
      }
    })
    const { resource } = reply.item
    showWritten(context, reply, `changed ${resource.kind}/${resource.name} to version ${resource.version}`)
    // Defaults, and what a role keeps, show only in the result.
    const after = options['dry-run'] ? wanted : await readIfQuick(client, resource.id)
    const lost = before === null || after === null ? '' : lostParts(before, wanted, after).join(', ')
    if (lost !== '') context.progress.hint(`(${options['dry-run'] ? 'it leaves out' : 'it dropped'} ${lost})`)
    return EXIT.ok
  }
})

const READ_MS = 2_000

/**
 * Read a resource, or give up soon. The agent asks the nodes that observe it, and a silent node must not delay the
 * change.
 */
const readIfQuick = async (client: Client, name: string): Promise<Resource | null> =>
  await client.call('resource-show', { params: { name } }, { deadlineMs: READ_MS }).then(
    ({ item }) => item,
    () => null
  )

type Parts = { readonly [Part in 'definition' | 'tags' | 'keys']?: Resource[Part] | undefined }

/** The fields, tags and keys that a change has left out, and that have lost their value by that. */
function lostParts(before: Resource, wanted: Parts, after: Parts): readonly string[] {
  const lostIn = (part: 'definition' | 'tags'): readonly string[] =>
    Object.keys(before[part]).filter(
      name =>
        !Object.hasOwn(wanted[part] ?? before[part], name) &&
        !isDeepStrictEqual(before[part][name], after[part]?.[name])
    )
  const keys = wanted.keys === undefined ? [] : before.keys.filter(key => after.keys?.includes(key) !== true)
  return [
    ...lostIn('definition').map(name => `the field ${name}`),
    ...lostIn('tags').map(name => `the tag ${name}`),
    ...keys.map(key => `the key ${key}`)
  ]
}

export const resourceRemove = defineCommand({
  name: 'resource remove',
  about: 'Remove a resource and release its unique keys.',
  details: 'A resource with children cannot be removed.',
  examples: ['hivemind resource remove vm/web-1', 'hivemind resource remove web-1 --from 3 --yes'],
  operands: [{ name: 'NAME', about: 'Name, KIND/NAME or ID of a resource.' }],
  options: {
    from: { kind: 'count', minimum: 1, value: 'VERSION', about: 'Expected current version.' },
    reason: reasonOption,
    yes: yesOption
  },
  async run({ operands: [name = ''], options }, context) {
    const { from: version, reason, yes } = options
    const client = await context.client()
    await announce(context, await forecastResource(context, await readIfQuick(client, name), null), { yes: true })
    await confirm(context, yes, name, `remove resource ${name} and release its keys`)
    const reply = await client.call('resource-remove', { params: { name }, query: { version, ...reasonOf(reason) } })
    const { kind, name: called } = reply.item.resource
    showWritten(context, reply, `removed ${kind}/${called}`)
    return EXIT.ok
  }
})
