import type { Client, Role } from '@hivemind/api'
import { type DeclaredImpact, EXIT, HivemindError, relayedWarnings } from '@hivemind/base'
import { SHIPPED_ROLES } from '@hivemind/catalogue'
import { defineCommand } from '@hivemind/command'
import { announce, confirm, selectorOption, splitWords, tryAccepting } from '@hivemind/command/input'
import { checkOption, reasonOf, reasonOption, showWritten, yesOption } from '@hivemind/command/output'
import { awaitReady } from '@hivemind/command/roles'
import { lacksField } from '../../../previous.ts'
import { jobsLosingRole } from '../../../roles/cron-forecast.ts'
import { isChosen, mayRunOn, type Node } from '../../../roles/departures.ts'
import { completeForOlderAgents, mergeSettings, RESET_ALL, sendEnable } from '../../../roles/enabling.ts'
import { forecastRole } from '../../../roles/forecast.ts'
import { reportEarlierEvents, reportSuccessors } from '../../../roles/handovers.ts'
import { cancelledUpdate, lostByDisabling } from '../../../roles/losses.ts'
import { processesLeftRunning, reportOutdatedProcesses } from '../../../roles/role-processes.ts'
import { distributeSource, ignorePermissionsOption, inPlaceOption, isSameOrigin } from '../../../roles/source.ts'
import { type NextVersion, settingsLosingValue, workLosingCode } from '../../../roles/version-forecast.ts'
import { warningOf } from '../../../warning-types.ts'
import { initialSettings, setOption, settingsOf, type TrialFields, tryQuietly, writeSettings } from './settings.ts'

const SHIPPED = SHIPPED_ROLES.filter(({ name }) => !SHIPPED_ROLES.some(({ companion }) => companion === name))
  .map(({ name }) => name)
  .join(', ')

export const roleEnable = defineCommand({
  name: 'role enable',
  about: 'Enable a role, or change its settings, nodes or version.',
  details:
    'The command waits until the role is ready on its nodes. Otherwise it shows the reason and exits with 10, or ' +
    'with 8 if --wait times out. If no node matches yet, or a secret is missing, it says so and exits with 0. ' +
    'A role that is enabled, or was enabled before, keeps the settings, account and nodes that you do not name. ' +
    'A directory is packed with its production dependencies, and the ' +
    'cluster delivers it to the nodes that need it. A tarball (.tgz, .tar.gz or .tar) is delivered the same way, and ' +
    'must contain those dependencies. A package, or a single file, must be on every node that runs the role. Agents ' +
    'are not restarted. With --user, the process runs under that account in a directory of its own; this requires an ' +
    'agent that runs as root and an account that can read the code. Where that fails, the agent tries again every ' +
    'ten seconds; see hivemind role doctor. Settings that cannot work are refused. A node that cannot use new ' +
    'settings, for example because a file is missing there, keeps its previous settings.',
  examples: [
    'hivemind role enable ./pages --on b,c',
    'hivemind role enable /opt/roles/pages --config \'{"directory":"/var/www"}\'',
    'hivemind role enable pages-1.0.0.tgz',
    'hivemind role enable ./pages --in-place',
    'hivemind role enable hivemind-role-pages -l zone=ams',
    'hivemind role enable /opt/roles/pages --user www-data',
    'hivemind role enable dns --on d,e --set zone=hive.internal'
  ],
  operands: [{ name: 'SOURCE', about: `A shipped role (${SHIPPED}), a path, a tarball, or the name of a package.` }],
  excess: 'only one role can be enabled at a time; separate the nodes of --on with commas',
  options: {
    on: {
      kind: 'text',
      value: 'NAMES',
      repeats: ',',
      about: 'Nodes that may run it, separated by commas. A new role runs on all nodes by default.'
    },
    selector: {
      ...selectorOption,
      about:
        'Run it on nodes with these tags, including nodes that join or are tagged later. With --on, only on the ' +
        'listed nodes that currently have the tags. Use "" for all nodes.'
    },
    user: {
      kind: 'text',
      value: 'USER',
      about: 'Account to run as. A new role runs under the account of the agent by default.'
    },
    config: { kind: 'text', short: 'c', value: 'JSON', about: 'Settings: a JSON object, or @FILE.' },
    set: setOption,
    reset: { kind: 'flag', about: 'Use the defaults for the settings, account and nodes that you do not name.' },
    wait: { kind: 'duration', value: 'TIME', default: '2m', about: 'Maximum time to wait until the role is ready.' },
    detach: { kind: 'flag', about: 'Return without waiting.' },
    'in-place': inPlaceOption,
    'ignore-permissions': ignorePermissionsOption,
    'dry-run': checkOption,
    reason: reasonOption,
    yes: yesOption
  },
  async run({ operands: [text = ''], options }, context) {
    const { on, selector = '', user, reason, 'dry-run': dryRun } = options
    const members = splitWords(on ?? '')
    const client = await context.client()
    const source = await distributeSource(context, client, text, options, dryRun)
    const config = settingsOf(options, source)
    const { items: enabled } = await client.call('role-list', {})
    const before = (name: string): Role | undefined => enabled.find(role => role.name === name)
    const isForAllNodes = options.selector === '' && members.length === 0
    const reset = options.reset ? RESET_ALL : isForAllNodes ? ['nodes' as const] : undefined
    const named = { source, members, selector, ...(user !== undefined && { user }), ...(config && { config }) }
    const { body, role: known } = await completeForOlderAgents(client, { ...named, ...(reset && { reset }) }, enabled)
    const write = async (fields: TrialFields) =>
      await sendEnable(context, { ...body, ...fields, ...reasonOf(reason) }, known)
    const forecast = async (tried: NextVersion | undefined): Promise<readonly DeclaredImpact[]> => {
      const role = tried === undefined ? enabled.find(one => isSameOrigin(one.source, source)) : before(tried.name)
      if (role === undefined) return relayedWarnings(tried?.warnings)
      const next = tried ?? (await tryQuietly(role, write))
      const changesNodes = reset !== undefined || members.length > 0 || selector !== ''
      const change = {
        ...(next.config && { config: next.config }),
        ...(changesNodes && { isEligible: (node: Node) => isChosen(named, node) })
      }
      return [
        ...(options.reset ? [] : settingsLosingValue(role, mergeSettings(role.config, config ?? {}), next)),
        ...(await forecastRole(context, role, change)),
        ...(await workLosingCode(client, role, next)),
        ...cancelledUpdate(role).map(text => warningOf('role-stops', `will ${text}`)),
        ...relayedWarnings(next.warnings)
      ]
    }
    const replaced = (name: string) => (options.reset ? before(name)?.config : undefined)
    const reply = await writeSettings(context, options, replaced, write, forecast)
    const { role } = reply.item
    showWritten(context, reply, `enabled ${role.name} ${role.version}, revision ${role.revision}`)
    const isRestored = role.kept === true && !options.reset
    if (isRestored)
      context.progress.hint('(with the settings, account and nodes that it had; --reset uses the defaults)')
    const isNew = before(role.name) === undefined && !isRestored
    for (const setting of isNew ? initialSettings(source, config, role.config) : [])
      context.progress.hint(`(it starts with ${setting}; hivemind role update ${role.name} --set changes that)`)
    if (role.companion !== undefined) context.progress.hint(`(with the role ${role.companion}, which it needs)`)
    for (const kind of role.adopts ?? [])
      context.progress.hint(
        `(it ${dryRun ? 'would take' : 'has taken'} over the kind ${kind}, which an operator defined; ` +
          'its resources stay)'
      )
    if (dryRun) return EXIT.ok
    if (selector !== '' && members.length === 0 && role.selector === undefined)
      context.progress.hint(
        '(it runs on the nodes that have these tags now, because nodes of an earlier release cannot follow tag ' +
          'changes. Enable it again once hivemind upgrade status shows no such nodes.)'
      )
    if (before(role.name) !== undefined) await reportOutdatedProcesses(context, role.name)
    if (options.detach) return EXIT.ok
    const code = await awaitReady(context, role, options.wait)
    reportSuccessors(context, role)
    // The consumers of a role that was only disabled go on where they stopped.
    if (role.consumers?.length && before(role.name) === undefined && role.kept !== true)
      await reportEarlierEvents(context, role, reply.item.index)
    if (code !== EXIT.ok || role.companion === undefined) return code
    return await awaitReady(context, { name: role.companion, revision: 1 }, options.wait)
  }
})

/** An agent of 0.1.8 rejects the dry run. Any other refusal is reported by the request itself. */
async function keepsWhenDisabled(client: Client, name: string): Promise<boolean> {
  try {
    const { result } = await tryAccepting(
      async accept =>
        await client.call('role-disable', { params: { name }, query: { dryRun: 'true', accept: accept?.join() } })
    )
    return result.item.role.kept === true
  } catch (error) {
    if (error instanceof HivemindError) return !lacksField(error)
    throw error
  }
}

export const roleDisable = defineCommand({
  name: 'role disable',
  about: 'Disable a role on all nodes or on one. Its process stops; its side effects remain.',
  details:
    'The cluster keeps the settings, account and nodes of the role for the next hivemind role enable. Disabling it ' +
    'on one node cancels a running update. Its managed processes keep running.',
  examples: ['hivemind role disable pages', 'hivemind role disable pages --on b --yes'],
  operands: [{ name: 'NAME', about: 'Name of an enabled role.' }],
  options: {
    on: { kind: 'text', value: 'NAME', about: 'Disable it on this node only. Another node may take over.' },
    reason: reasonOption,
    yes: yesOption
  },
  async run({ operands: [name = ''], options: { on, reason, yes } }, context) {
    const client = await context.client()
    const role = (await client.call('role-list', {})).items.find(one => one.name === name)
    const hasSetup = role !== undefined && on === undefined && lostByDisabling(role, on, false).length > 0
    const isKept = hasSetup && (await keepsWhenDisabled(client, name))
    const losses = role === undefined ? [] : lostByDisabling(role, on, isKept)
    const action = `disable role ${name} ${on === undefined ? 'on all nodes' : `on ${on}`}`
    if (role !== undefined) {
      const isEligible = (node: Node): boolean =>
        on !== undefined && node.id !== on && node.name !== on.toLowerCase() && mayRunOn(role, node)
      await announce(context, await forecastRole(context, role, { isEligible, namesNodes: true }), { yes: true })
      if (on === undefined) await announce(context, await jobsLosingRole(client, name), { yes: true })
      await announce(context, await processesLeftRunning(client, name, on), { yes: true })
    }
    await confirm(context, yes, name, [action, ...losses].join(', and '))
    for (const loss of yes ? losses : []) context.progress.warn(warningOf('confirmed-effect', `this will ${loss}`))
    const reply = await client.call('role-disable', { params: { name }, query: { member: on, ...reasonOf(reason) } })
    showWritten(context, reply, `disabled ${name}${on === undefined ? '' : ` on ${on}`}`)
    return EXIT.ok
  }
})
