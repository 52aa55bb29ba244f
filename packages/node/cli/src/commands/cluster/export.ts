/** `hivemind export`, which writes the configuration of a cluster as a file that `apply` reads. */
import { EXIT, parseName } from '@hivemind/base'
import { defineCommand, parsedBy, usageError } from '@hivemind/command'
import { splitWords } from '@hivemind/command/input'

export const exportConfiguration = defineCommand({
  name: 'export',
  about: 'Write the configuration of the cluster as YAML, for hivemind plan and apply.',
  details:
    'The output contains the roles with their settings, networks, pools, routes, DNS records, users and cron ' +
    'jobs, in a stable order. It leaves out defaults, state, what applications created, and the values of secrets.',
  examples: ['hivemind export > hivemind.yaml', 'hivemind export --source production --kinds site'],
  operands: [],
  options: {
    source: {
      kind: 'text',
      value: 'NAME',
      default: 'main',
      about: 'Name of the configuration. apply --prune uses it to track what it has created.'
    },
    kinds: { kind: 'text', value: 'KINDS', repeats: ',', about: 'Also export the custom resources of these kinds.' }
  },
  async run({ options }, context) {
    // Help loads all commands, and must not wait for the YAML library.
    const { writeYaml } = await import('@hivemind/compose')
    const { documentOf } = await import('../../configuration/changes.ts')
    const { HIDDEN } = await import('../../configuration/hidden.ts')
    const { loadSections, readCluster } = await import('../../configuration/sections/index.ts')
    const { isTeamKind } = await import('../../configuration/sections/team-kinds.ts')
    const sectionsWith = await loadSections()
    const source = parsedBy('--source', () => parseName('label', options.source))
    const kinds = splitWords(options.kinds ?? '')
    const sections = sectionsWith(kinds.filter(isTeamKind))
    const client = await context.client()
    const cluster = await readCluster(
      context,
      client,
      sections,
      async kind => (await client.call('resource-list', { query: { kind } })).items
    )
    const own = cluster.kinds.map(({ name }) => name).filter(isTeamKind)
    const unknown = kinds.find(kind => !own.includes(kind))
    if (unknown !== undefined)
      throw usageError(`--kinds: "${unknown}" is not a custom kind; available kinds: ${own.join(', ') || 'none'}`)
    const item = documentOf(source, sections, cluster)
    const text = writeYaml(item)
    if (context.output.form === 'table') context.output.writeFile(text)
    else context.output.show({ kind: 'Configuration', item, text: () => text })
    if (text.includes(HIDDEN))
      context.progress.hint(`(values that look like passwords are ${HIDDEN}; apply keeps them as they are)`)
    return EXIT.ok
  }
})
