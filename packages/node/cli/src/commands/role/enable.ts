/** `hivemind role enable SOURCE`. */
import type { Role } from '@hivemind/api'
import { EXIT } from '@hivemind/base'
import { SHIPPED_ROLES } from '@hivemind/catalogue'
import { defineCommand } from '@hivemind/command'
import { selectorOption, splitWords } from '@hivemind/command/input'
import { checkOption, dryRunOf, reasonOf, reasonOption, showWritten, yesOption } from '@hivemind/command/output'
import { awaitReady } from '@hivemind/command/roles'
import { lostByEnabling } from './losses.ts'
import { distributeSource, ignorePermissionsOption, inPlaceOption } from './role-source.ts'
import { setOption, settingsOf, writeSettings } from './settings.ts'

const SHIPPED = SHIPPED_ROLES.filter(({ name }) => !SHIPPED_ROLES.some(({ companion }) => companion === name))
  .map(({ name }) => name).join(', ')

export const roleEnable = defineCommand({
  name: 'role enable',
  about: 'Enable a role, or change its settings, nodes or version.',
  details: 'It waits until the role is ready on its nodes, or says why it is not and exits with 10, or after --wait with 8. If no node matches ' +
    'yet, or a secret is missing, it says so and exits with 0. Settings that are not given get their defaults; hivemind role update changes ' +
    'single ones, or only the nodes, and undoes a reset with --rollback. A directory is packed with its production dependencies, and the cluster delivers it to the nodes that ' +
    'need it. A package, or a single file, must be on every node that runs the role. Agents are not restarted. With --user, the process runs under that account in a directory of its own; this requires an ' +
    'agent that runs as root and an account that can read the code. Where that fails, the agent tries again every ' +
    'ten seconds; see hivemind role doctor. Settings that cannot work are refused. A node that cannot use new ' +
    'settings, for example because a file is missing there, keeps the last ones.',
  examples: [
    'hivemind role enable ./pages --on b,c',
    'hivemind role enable /opt/roles/pages --config \'{"directory":"/var/www"}\'',
    'hivemind role enable ./pages --in-place',
    'hivemind role enable hivemind-role-pages -l zone=ams',
    'hivemind role enable /opt/roles/pages --user www-data',
    'hivemind role enable dns --on d,e --set zone=hive.internal'
  ],
  operands: [{ name: 'SOURCE', about: `A shipped role (${SHIPPED}), a path, or the name of a package.` }],
  options: {
    on: {
      kind: 'text', value: 'NAMES', repeats: ',',
      about: 'Nodes that may run it, separated by commas. The default is all nodes.'
    },
    selector: { ...selectorOption, about: 'Nodes with these tags may run it, also those that join or get them later. With --on, ' +
        'of those nodes the ones that have the tags now.' },
    user: {
      kind: 'text', value: 'USER',
      about: 'Account to run as. The default is the account of the agent.'
    },
    config: { kind: 'text', short: 'c', value: 'JSON', about: 'Settings: a JSON object, or @FILE.' },
    set: setOption,
    wait: { kind: 'duration', value: 'TIME', default: '2m', about: 'Maximum time to wait until the role is ready.' },
    detach: { kind: 'flag', about: 'Return without waiting.' },
    'in-place': inPlaceOption,
    'ignore-permissions': ignorePermissionsOption,
    'dry-run': checkOption,
    reason: reasonOption,
    yes: yesOption
  },
  async run ({ operands: [text = ''], options }, context) {
    const { on, selector = '', user, reason, 'dry-run': dryRun } = options
    const members = splitWords(on ?? '')
    const client = await context.client()
    const source = await distributeSource(context, client, text, options, dryRun)
    const config = settingsOf(options, source)
    const { items: enabled } = await client.call('role-list', {})
    const before = (name: string): Role | undefined => enabled.find(role => role.name === name)
    const body = { source, members, selector, ...user !== undefined && { user }, ...config !== undefined && { config } }
    const losses = (name: string): string[] =>
      enabled.filter(role => role.name === name).flatMap(role => lostByEnabling(role, body))
    const reply = await writeSettings(context, options, name => before(name)?.config, async isTried =>
      await client.call('role-enable', { body: { ...body, ...dryRunOf(isTried), ...reasonOf(reason) } }), losses)
    const { role } = reply.item
    showWritten(context, reply, `enabled ${role.name} ${role.version}, revision ${role.revision}`)
    if (role.companion !== undefined)
      context.progress.hint(`(with the role ${role.companion}, which it needs)`)
    for (const kind of role.adopts ?? [])
      context.progress.hint(`(it ${dryRun ? 'would take' : 'has taken'} over the kind ${kind}, which an operator defined; ` +
        'its resources stay)')
    for (const loss of losses(role.name)) context.progress.print(`warning: this ${dryRun ? 'would' : 'will'} ${loss}`)
    if (dryRun) return EXIT.ok
    if (selector !== '' && members.length === 0 && role.selector === undefined)
      context.progress.hint('(it runs on the nodes that have these tags now: nodes of an earlier release know no ' +
        'others. Enable it again after hivemind upgrade status shows none.)')
    if (options.detach) return EXIT.ok
    const code = await awaitReady(context, role, options.wait)
    if (code !== EXIT.ok || role.companion === undefined) return code
    return await awaitReady(context, { name: role.companion, revision: 1 }, options.wait)
  }
})
