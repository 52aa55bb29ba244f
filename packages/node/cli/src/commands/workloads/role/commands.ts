/** `hivemind role`: updates, inspects and asks roles, and helps to write a new one. */
import { resolve } from 'node:path'
import type { Client, Role, RoleNode } from '@hivemind/api'
import { consumerRows } from '@hivemind/api/consumer-rows'
import { EXIT, HivemindError, relayedWarnings, shellWord } from '@hivemind/base'
import { defineCommand, usageError } from '@hivemind/command'
import { checksText } from '@hivemind/command/health'
import { parseJsonObject, selectorOption } from '@hivemind/command/input'
import {
  checkOption,
  formatDuration,
  type Result,
  reasonOf,
  reasonOption,
  renderTable,
  resultOf,
  showOrWatch,
  showWritten,
  yesOption
} from '@hivemind/command/output'
import { codeNote, followUpdate, onOption, showAnswer } from '@hivemind/command/roles'
import { sendUpdate } from '../../../roles/enabling.ts'
import { forecastRole } from '../../../roles/forecast.ts'
import { reportSuccessors } from '../../../roles/handovers.ts'
import { reportOutdatedProcesses } from '../../../roles/role-processes.ts'
import { ignorePermissionsOption, inPlaceOption } from '../../../roles/source.ts'
import { settingsLosingValue, workLosingCode } from '../../../roles/version-forecast.ts'
import { consumersTable } from '../../../terminal/consumers-text.ts'
import { DECLARE, describeCode, holderOf, problemCheck, roleChecks, undeclaredText } from './checks.ts'
import { setOption, settingsOf, type TrialFields, tryQuietly, writeSettings } from './settings.ts'
import { findingsText, nodesText, rolesTable, roleText } from './text.ts'
import { roleTool, type ScaffoldResult, testRole } from './tool.ts'
import {
  changeNodes,
  confirmAgain,
  isInPlace,
  nextSource,
  previousOf,
  resumeOrAbort,
  rollbackSettingsForOlderAgent
} from './update.ts'

export const roleList = defineCommand({
  name: 'role list',
  about: 'List enabled roles, their holders, and their state on this node.',
  details:
    'HELD counts reachable holders. UNMET lists required capabilities that no node provides. HERE and REPORT ' +
    'show the role on this node.',
  examples: ['hivemind role list', 'hivemind role list -w'],
  operands: [],
  options: {},
  watches: true,
  async run(_given, context) {
    const client = await context.client()
    return await showOrWatch(context, async () => {
      const reply = await client.call('role-list')
      return resultOf(reply, style => rolesTable(reply.items, style))
    })
  }
})

export const roleShow = defineCommand({
  name: 'role show',
  about: 'Show a role, its holders, and its processes and consumers on all nodes.',
  details:
    "Errors in the role's code include the file and line. With --on, the command shows more about the process on " +
    'that node.',
  examples: ['hivemind role show pages', 'hivemind role show pages --on b', 'hivemind role show pages -w'],
  operands: [{ name: 'NAME', about: 'Name of an enabled role.' }],
  options: { on: { kind: 'text', value: 'NODE', about: 'Node on which to show the role process.' } },
  watches: true,
  async run({ operands: [name = ''], options: { on } }, context) {
    const client = await context.client()
    return await showOrWatch(context, async () => {
      const reply = await client.call('role-show', { params: { name } })
      if (on !== undefined) {
        const { items } = await client.call('role-nodes', { params: { name }, query: { on } })
        const item = { ...reply.item, here: items[0]?.here ?? null }
        return withConsumers(
          resultOf({ ...reply, item }, style => roleText(style, item, on)),
          item,
          items
        )
      }
      const { item: role } = reply
      const isOnlyHere = role.holding.length === 1 && role.here !== null
      const showsNodes = context.output.form === 'table' && !isOnlyHere
      const nodes = showsNodes || role.consumes !== undefined ? await nodesOf(client, role) : []
      const shown = resultOf(reply, style =>
        [roleText(style, role), ...nodesText(style, showsNodes ? nodes : [])].join('\n')
      )
      return withConsumers(shown, role, nodes)
    })
  }
})

function withConsumers(shown: Result, role: Role, nodes: readonly RoleNode[]): Result {
  const consumers = consumerRows(role, nodes)
  if (consumers.length === 0) return shown
  return {
    ...shown,
    item: { ...role, consumers },
    text: style => `${shown.text(style)}\n\n${consumersTable(consumers, style)}`
  }
}

/** Its processes on all holders. An agent of an earlier release does not know them. */
async function nodesOf(client: Client, { name, holding }: Role): Promise<readonly RoleNode[]> {
  if (holding.length === 0) return []
  try {
    return (await client.call('role-nodes', { params: { name } })).items
  } catch (error) {
    if (error instanceof HivemindError) return []
    throw error
  }
}

export const roleUpdate = defineCommand({
  name: 'role update',
  about: 'Update a role on one node at a time, change its nodes, or show the progress of its update.',
  details:
    'The agent first validates the new code and its settings. Then each holder replaces its process, and the next ' +
    'one follows when the new process is ready. When a process does not start or exits three times, the update stops ' +
    'with exit code 10 and that node returns to the old version. Use --resume after you have repaired the node. To ' +
    'correct the code or the settings, use --abort, which returns to the old version everywhere, and update again. ' +
    'Unreachable nodes update when they are back. Ctrl-C stops the display, not the update. Without SOURCE, the ' +
    'command shows the running update; if there is none, it rolls out the directory of the role again, after ' +
    'confirmation on a terminal. The cluster keeps the code of the previous version, for --abort and --rollback, ' +
    'unless the role is used in place. --on and -l change only the nodes, all at once, and wait until the role is ' +
    'ready there. Removing the role from a node requires confirmation.',
  examples: [
    'hivemind role update pages /opt/roles/pages-1.1',
    'hivemind role update pages',
    'hivemind role update dns --set listen=0.0.0.0:53',
    'hivemind role update ssh-proxy --on a,c',
    'hivemind role update hivemind-role-pages --config \'{"directory":"/srv"}\' --detach',
    'hivemind role update pages --resume',
    'hivemind role update pages --abort',
    'hivemind role update pages --rollback'
  ],
  operands: [
    { name: 'NAME', about: 'Name of an enabled role.' },
    { name: 'SOURCE', about: 'Path, tarball or package of the new version.', optional: true }
  ],
  options: {
    config: { kind: 'text', short: 'c', value: 'JSON', about: 'Replace all settings: a JSON object, or @FILE.' },
    set: { ...setOption, about: `${setOption.about} The others stay.` },
    unset: { kind: 'text', value: 'KEYS', repeats: ',', about: 'Reset settings to their defaults.' },
    on: {
      kind: 'text',
      value: 'NAMES',
      repeats: ',',
      about: 'Replace the list of nodes that may run it, separated by commas.'
    },
    selector: { ...selectorOption, about: 'Run it on nodes with these tags from now on; "" for all nodes.' },
    resume: { kind: 'flag', about: 'Resume a stopped update with the same version and settings.' },
    abort: { kind: 'flag', about: 'Cancel the running update: return to the previous version everywhere.' },
    rollback: {
      kind: 'flag',
      about: 'Undo the last release, and keep later changes of settings. Without one, undo the last such change.'
    },
    'in-place': inPlaceOption,
    'ignore-permissions': ignorePermissionsOption,
    wait: {
      kind: 'duration',
      value: 'TIME',
      about: 'Maximum time to wait. The default is no limit; for new nodes, 2m.'
    },
    detach: { kind: 'flag', about: 'Return without waiting.' },
    'dry-run': checkOption,
    reason: reasonOption,
    yes: yesOption
  },
  async run({ operands: [name = '', source], options }, context) {
    const { resume, abort, rollback, wait, detach, reason, 'dry-run': dryRun } = options
    const isNew = [source, options.config, options.set, options.unset].some(given => given !== undefined)
    if ([resume, abort, rollback].filter(Boolean).length > 1)
      throw usageError('only one of --resume, --abort and --rollback can be used')
    if ((resume || abort || rollback) && isNew)
      throw usageError('SOURCE and settings cannot be changed with --resume, --abort or --rollback')
    if ((resume || abort) && dryRun) throw usageError('--resume and --abort cannot be used with --dry-run')
    if (options.on !== undefined || options.selector !== undefined) {
      if (!isNew && !resume && !abort && !rollback) return await changeNodes(context, name, options)
      throw usageError('--on and -l change only the nodes', 'Change the code or the settings with a second command.')
    }
    const client = await context.client()
    const { item: role } = await client.call('role-show', { params: { name } })
    const config = settingsOf(options, role.source, role.config)
    if (resume || abort) await resumeOrAbort(context, role, resume, reason)
    else if (role.update === null || isNew || rollback || dryRun) {
      if (!isNew && !rollback && !dryRun) await confirmAgain(context, options.yes, role)
      const text = source ?? (config === undefined ? '' : null)
      const next = rollback
        ? await previousOf(context, role)
        : { source: await nextSource(context, client, role, text, options), ...(config !== undefined && { config }) }
      if (isInPlace(role) && text !== null && next.source.at === role.source.at) context.progress.hint(codeNote(role))
      // The agent takes a request for exactly the previous code and settings as a rollback by default.
      const intent = rollback || next.source.at === role.previous?.source.at ? { rollback } : {}
      const write = async (fields: TrialFields) =>
        await sendUpdate(client, name, { ...next, ...intent, ...fields, ...reasonOf(reason) }, async () =>
          rollback ? await rollbackSettingsForOlderAgent(client, role) : undefined
        )
      const replaced = options.config === undefined ? undefined : role.config
      // A rollback that keeps the code has no other purpose than to change the settings.
      const asked = config ?? (rollback && next.source.at === role.source.at ? {} : role.config)
      const reply = await writeSettings(
        context,
        options,
        () => replaced,
        write,
        async tried => {
          const version = tried ?? (await tryQuietly(role, write))
          const impacts = [
            ...(await forecastRole(context, role, { config: version.config ?? next.config ?? role.config })),
            ...(await workLosingCode(client, role, version))
          ]
          return [
            ...settingsLosingValue(role, asked, version),
            ...(rollback
              ? relayedWarnings(impacts.map(impact => (typeof impact === 'string' ? impact : impact.text)))
              : impacts),
            ...relayedWarnings(version.warnings)
          ]
        }
      )
      const { version, revision } = reply.item.role
      showWritten(context, reply, `updating ${name} to ${version}, revision ${revision}`)
      reportSuccessors(context, reply.item.role)
    }
    if (detach || dryRun) return EXIT.ok
    const code = abort ? EXIT.ok : await followUpdate(context, name, wait)
    await reportOutdatedProcesses(context, name)
    return code
  }
})

export const roleDoctor = defineCommand({
  name: 'role doctor',
  about: 'Check a role and show how to fix problems.',
  details:
    'This checks the code (manifest, handshake, settings, version), required capabilities, holders, behavior without ' +
    'a quorum, the process (state, crashes, memory), and the problems that the role reports. The process is checked ' +
    'on a holder where it fails, or else on this node or any holder. It changes nothing. Exit code 1 means that a ' +
    'check failed or a problem is critical, 5 that there is no such role.',
  examples: ['hivemind role doctor dns', 'hivemind role doctor pages -o json'],
  operands: [{ name: 'NAME', about: 'Name of an enabled role.' }],
  options: {},
  async run({ operands: [name = ''] }, context) {
    const client = await context.client()
    const { item: role } = await client.call('role-show', { params: { name } })
    const status = await client.status()
    const { items: problems } = await client.call('problem-list')
    const items = [
      ...roleChecks(role, await describeCode(context, name), status, await holderOf(context, role)),
      ...problems.filter(problem => problem.role === name).map(problemCheck)
    ]
    context.output.show({ kind: 'CheckList', items, text: style => checksText(items, style) })
    return items.some(({ verdict }) => verdict === 'failing') ? EXIT.failure : EXIT.ok
  }
})

export const roleAsk = defineCommand({
  name: 'role ask',
  about: 'Send a request to a role and show its JSON response.',
  details:
    'The role may run on any node: if this one does not hold it, the agent asks a reachable holder. Some requests ' +
    'are about the node itself, and need --on when sent from another node. A streamed answer is shown as it arrives, ' +
    'until Ctrl-C. The documentation of a role lists its requests; so does the error for an unknown request. Exit ' +
    'code 10 means that some nodes did not answer.',
  examples: [
    'hivemind role ask host list',
    'hivemind role ask host list --on all',
    'hivemind role ask dns query \'{"name":"web.service"}\'',
    'hivemind role ask pages draw @page.json'
  ],
  operands: [
    { name: 'NAME', about: 'Name of an enabled role.' },
    { name: 'ASK', about: 'Name of the request.' },
    { name: 'INPUT', about: 'A JSON object, or @FILE. The default is {}.', optional: true }
  ],
  options: { on: onOption, 'dry-run': checkOption, reason: reasonOption },
  async run({ operands: [role = '', ask = '', input = '{}'], options }, context) {
    const { on, reason, 'dry-run': dryRun } = options
    // Only the role knows whether the request changes the node that gets it.
    const client = await context.client(on === undefined ? 'this-agent' : 'cluster')
    const request = { role, ask, input: parseJsonObject(input), on, reason, dryRun, signal: context.io.stop }
    return await showAnswer(context, await client.askRole(request), request)
  }
})

export const roleFacts = defineCommand({
  name: 'role facts',
  about: 'Show the facts that a role publishes, with the node and age of each.',
  details: 'The command queries the nodes that hold the role, so the facts are current.',
  examples: ['hivemind role facts pages', 'hivemind role facts services -o json'],
  operands: [{ name: 'NAME', about: 'Name of a role, or of a topic.' }],
  options: {},
  watches: true,
  async run({ operands: [name = ''] }, context) {
    const client = await context.client()
    return await showOrWatch(context, async () => {
      const reply = await client.call('role-facts', { params: { name } })
      const rows = reply.items.flatMap(({ topic, node, ageMs, facts, problem }) => {
        const age = ageMs === null ? '-' : formatDuration(ageMs)
        const entries = Object.entries(facts)
        if (entries.length === 0) return [[topic, node, age, '-', problem ?? 'none']]
        return entries.map(([key, value]) => [topic, node, age, key, JSON.stringify(value)])
      })
      const columns = [
        { title: 'TOPIC' },
        { title: 'NODE' },
        { title: 'AGE', right: true },
        { title: 'KEY' },
        { title: 'VALUE', cut: true }
      ] as const
      return resultOf(reply, style => renderTable({ columns, rows, empty: `${name} publishes no facts` }, style))
    })
  }
})

export const roleScaffold = defineCommand({
  name: 'role scaffold',
  about: 'Create a working example of a role, with a test and documentation.',
  details: 'This works without an agent and without installing anything.',
  examples: ['hivemind role scaffold pages', 'hivemind role scaffold pages --dir /opt/roles/pages'],
  operands: [{ name: 'NAME', about: 'Name of the role: lower-case letters, digits and dashes.' }],
  options: {
    dir: {
      kind: 'text',
      value: 'DIR',
      about: 'A new or empty directory. The default is ./NAME.'
    }
  },
  async run({ operands: [name = ''], options: { dir } }, context) {
    const item = await roleTool<ScaffoldResult>(['scaffold', name, ...(dir === undefined ? [] : [dir])])
    context.output.show({
      kind: 'RoleScaffolded',
      item,
      text: () => item.files.map(file => `${item.directory}/${file}`).join('\n')
    })
    context.progress.hint(
      `try it with: hivemind role test ${shellWord(item.directory)}; then: hivemind role enable ${shellWord(item.directory)}`
    )
    return EXIT.ok
  }
})

export const roleTest = defineCommand({
  name: 'role test',
  about: 'Test a role in isolation: the role contract, and its own tests.',
  details:
    'This works without an agent. The role runs with each of its samples and has real side effects, so choose ' +
    'samples that are safe. A consumer for which no sample has an event is listed as untested, which is not a ' +
    'failure. Exit code 10 means that a check failed.',
  examples: ['hivemind role test ./pages', 'hivemind role test /opt/roles/pages --json'],
  operands: [{ name: 'PATH', about: 'File, directory or tarball of a role.' }],
  options: {},
  async run({ operands: [path = ''] }, context) {
    const item = await testRole(resolve(path))
    context.output.show({
      kind: 'RoleTried',
      item,
      text: style => findingsText(item, style)
    })
    if (item.undeclared.length > 0) context.progress.print(`${undeclaredText(item.undeclared)}. ${DECLARE}`)
    if (item.ignoredTests.length > 0)
      context.progress.print(
        `these files look like tests, but were not run: ${item.ignoredTests.join(', ')}\n` +
          '  Tests must be named *.test.ts or *.test.js, and be directly in the directory that you give to role test.'
      )
    if (item.untested.length > 0)
      context.progress.hint(
        'To test a consumer, give the role: samples: [{ state: {}, events: [{ type: TYPE, payload: PAYLOAD }] }]'
      )
    return item.findings.every(({ ok }) => ok) ? EXIT.ok : EXIT.partial
  }
})
