/** `hivemind resource change NAME`. */
import { isDeepStrictEqual } from 'node:util'
import type { Client, Resource } from '@hivemind/api'
import { EXIT } from '@hivemind/base'
import { defineCommand, usageError } from '@hivemind/command'
import { resourceFieldsOf, resourceOptions } from '@hivemind/command/input'
import { checkOption, dryRunOf, reasonOf, reasonOption, showWritten } from '@hivemind/command/output'

export const resourceChange = defineCommand({
  name: 'resource change',
  about: 'Change a resource. What no option names stays the same.',
  details: '--definition replaces the whole definition, and the command names what it drops. ' +
    'With --from, the command fails with exit code 6 if the resource has changed since that version. Unique ' +
    'keys that it no longer has are released.',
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
    reason: reasonOption
  },
  async run ({ operands: [name = ''], options }, context) {
    const { name: renamed, from: version } = options
    const wanted = { ...renamed === undefined ? {} : { name: renamed }, ...resourceFieldsOf(options) }
    if (Object.keys(wanted).length === 0) {
      throw usageError('nothing to change', 'Use --name, --definition, --tags, --keys or --parent.')
    }
    const client = await context.client()
    const before = await readIfQuick(client, name)
    const reply = await client.call('resource-change', {
      params: { name },
      body: {
        ...wanted, ...version === undefined ? {} : { version }, ...dryRunOf(options['dry-run']),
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

/** The agent also asks the nodes that observe the resource. A silent one must not stop the change. */
const readIfQuick = async (client: Client, name: string): Promise<Resource | null> => await client
  .call('resource-show', { params: { name } }, { deadlineMs: READ_MS }).then(({ item }) => item, () => null)

type Parts = { readonly [Part in 'definition' | 'tags' | 'keys']?: Resource[Part] | undefined }

/** The fields, tags and keys that a change has left out, and that have lost their value by that. */
function lostParts (before: Resource, wanted: Parts, after: Parts): readonly string[] {
  const lostIn = (part: 'definition' | 'tags'): readonly string[] => Object.keys(before[part]).filter(name =>
    !Object.hasOwn(wanted[part] ?? before[part], name) && !isDeepStrictEqual(before[part][name], after[part]?.[name]))
  const keys = wanted.keys === undefined ? [] : before.keys.filter(key => after.keys?.includes(key) !== true)
  return [
    ...lostIn('definition').map(name => `the field ${name}`), ...lostIn('tags').map(name => `the tag ${name}`),
    ...keys.map(key => `the key ${key}`)
  ]
}
