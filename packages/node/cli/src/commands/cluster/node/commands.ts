/** `hivemind node`: shows, changes, drains and removes the nodes of the cluster. */

import { existsSync } from 'node:fs'
import { resolve } from 'node:path'
import type { Member, Process } from '@hivemind/api'
import { EXIT, type ExitCode } from '@hivemind/base'
import { type Context, defineCommand, usageError } from '@hivemind/command'
import { announce, confirm, parseTags, selectorOption } from '@hivemind/command/input'
import {
  ageText,
  dryRunOption,
  fields,
  formatDuration,
  paint,
  printable,
  reasonOf,
  reasonOption,
  resultOf,
  showOrWatch,
  showWritten,
  yesOption
} from '@hivemind/command/output'
import { checkedName } from '../../../agent/first-start.ts'
import { checkNoData, explainRemoval } from '../../../cluster/node-data.ts'
import { waitForSetup } from '../../../cluster/preparation.ts'
import {
  hasSettled,
  processPositionText,
  processTable,
  type StateOptions,
  stateOptions,
  waitForProcesses,
  waitOptions
} from '../../../cluster/processes.ts'
import { membershipText } from '../../../cluster/voters.ts'
import { ROLE_CLIENTS } from '../../../generated/role-clients.ts'
import { forecastNode, forecastRenaming } from '../../../roles/forecast.ts'
import { cancelledUpdate } from '../../../roles/losses.ts'
import { rolesText } from '../../../terminal/roles-text.ts'
import { warningOf } from '../../../warning-types.ts'
import { announceDrain, drainLines, tiedLines, waitForDataToMove, waitForHandover, waitForStarts } from './drain.ts'
import { checkUnmanaged, checkVoter, removalPlan, removeProcesses } from './removal.ts'
import { acceptedSkips, checkDeparture, tearDown, willTearDown } from './teardown.ts'
import { factRows, nodeState, nodeTable, seenRows, tagsText, treeText, withParents } from './text.ts'

export const nodeList = defineCommand({
  name: 'node list',
  about: 'List the nodes of the cluster, their state and their roles.',
  details:
    'ROLES lists the roles that a node currently holds. To see whether a role works there, use hivemind role show.',
  examples: [
    'hivemind node list',
    'hivemind node list -w',
    'hivemind node list -l zone=ams',
    'hivemind node list -o ndjson'
  ],
  operands: [],
  options: { selector: selectorOption },
  watches: true,
  async run({ options: { selector } }, context) {
    const client = await context.client()
    return await showOrWatch(context, async () => {
      const reply = await client.call('member-list', { query: { selector } })
      return resultOf(reply, style => nodeTable(reply.items, style, selector))
    })
  }
})

export const nodeShow = defineCommand({
  name: 'node show',
  about: 'Show details of a node: state, connection, hardware and operating system.',
  details:
    'Each agent collects facts about its host when it starts and every minute. For an unreachable node, the ' +
    "last known facts are shown. The output ends with what the node's roles report about resources.",
  examples: ['hivemind node show b', 'hivemind node show b --json'],
  operands: [{ name: 'NAME', about: 'Name or ID of a node.' }],
  options: {},
  watches: true,
  async run({ operands: [name = ''] }, context) {
    const client = await context.client()
    return await showOrWatch(context, async () => {
      const reply = await client.call('member-show', { params: { name } })
      const member = reply.item
      const state = nodeState(member)
      const detail =
        member.shutOut === true
          ? `; if it may return, run on a voter: hivemind join-request approve ${printable(member.name)}`
          : member.condition === 'self'
            ? ''
            : ` for ${formatDuration(member.sinceMs)}`
      return resultOf(reply, style =>
        fields(style, [
          ['name', printable(member.name)],
          ['id', member.id],
          ['state', paint(style, state.paint, state.text) + detail],
          ['membership', membershipText(member)],
          ['roles', printable(rolesText(member))],
          ...(member.role === '' ? [] : [['label', printable(member.role)] as const]),
          ['tags', tagsText(member.tags)],
          ['addresses', printable(`${member.addresses.join(', ')}${addressNote(member)}`)],
          [
            'connection',
            member.connected
              ? printable(`${member.remoteAddress}${member.rttMs === null ? '' : `, ${member.rttMs.toFixed(1)} ms`}`)
              : 'none'
          ],
          ['version', printable(member.version)],
          ['joined', `${ageText(style, member.joinedAt)}, epoch ${member.joinedEpoch}, index ${member.joinedIndex}`],
          ...factRows(style, member.facts),
          ...seenRows(style, member.observed)
        ])
      )
    })
  }
})

function addressNote({ observedAddress, addressError }: Member): string {
  if (observedAddress !== undefined) return ` (behind NAT, seen as ${observedAddress})`
  return addressError === undefined ? '' : ` (not reached from here: ${addressError})`
}

export const nodeTree = defineCommand({
  name: 'node tree',
  about: 'Show nodes and their resources as a tree.',
  details:
    'Resources inherit the tags of their parents. With -l, the parents of matching resources are shown as ' +
    'well. With -o json, the output is a list of resources with the ID and name of their parents.',
  examples: ['hivemind node tree', 'hivemind node tree -w', 'hivemind node tree -l zone=ams,!retired'],
  operands: [],
  options: { selector: selectorOption },
  watches: true,
  async run({ options: { selector } }, context) {
    const client = await context.client()
    return await showOrWatch(context, async () => {
      const query = { selector, inherited: 'true' } as const
      const [members, reply] = await Promise.all([client.members(), client.call('resource-list', { query })])
      if (selector === undefined) return resultOf(reply, style => treeText(style, members, reply.items))
      const [machines, all] = await Promise.all([
        client.call('member-list', { query: { selector } }),
        client.call('resource-list')
      ])
      const chosen = new Set([...machines.items, ...reply.items].map(({ id }) => id))
      return resultOf(reply, style => treeText(style, ...withParents(chosen, members, all.items)))
    })
  }
})

export const nodeRename = defineCommand({
  name: 'node rename',
  about: 'Rename a node.',
  details: 'Its identity stays the same and nothing restarts. Another node can use the old name immediately.',
  examples: ['hivemind node rename px-09 px-90'],
  operands: [
    { name: 'NAME', about: 'Name or ID of a node.' },
    { name: 'NEW', about: 'New name: a DNS label that no other node has.' }
  ],
  options: { reason: reasonOption, yes: yesOption },
  async run({ operands: [name = '', wanted = ''], options }, context) {
    const client = await context.client()
    const body = { name: checkedName(wanted), ...reasonOf(options.reason) }
    await announce(context, await forecastRenaming(context, name, body.name), options)
    const reply = await client.call('member-rename', { params: { name }, body })
    showWritten(context, reply, `renamed ${reply.item.before} to ${reply.item.member.name}`)
    return EXIT.ok
  }
})

export const nodeTag = defineCommand({
  name: 'node tag',
  about: 'Add or remove tags (labels) of a node.',
  details:
    'KEY=VALUE or KEY adds a tag, KEY- removes it. Other tags are kept. Many commands select nodes by tag with -l.',
  examples: ['hivemind node tag b zone=ams ssd', 'hivemind node tag b ssd-'],
  operands: [
    { name: 'NAME', about: 'Name or ID of a node.' },
    { name: 'TAG', about: 'KEY=VALUE or KEY to add, KEY- to remove.', many: true }
  ],
  options: { reason: reasonOption, yes: yesOption },
  async run({ operands: [name = '', ...tags], options }, context) {
    const client = await context.client()
    const isDrop = (tag: string): boolean => tag.endsWith('-') && !tag.includes('=')
    const put = parseTags(tags.filter(tag => !isDrop(tag)))
    const drop = tags.filter(isDrop).map(tag => tag.slice(0, -1))
    const body = { put, drop, ...reasonOf(options.reason) }
    const losses = await forecastNode(context, name, present => ({
      ...Object.fromEntries(Object.entries(present).filter(([key]) => !drop.includes(key))),
      ...put
    }))
    await announce(context, losses, options)
    const reply = await client.call('member-tag', { params: { name }, body })
    showWritten(context, reply, `updated the tags of ${reply.item.member.name}`)
    return EXIT.ok
  }
})

export const nodeAdd = defineCommand({
  name: 'node add',
  about: 'Add roles and their processes to a node, all or nothing.',
  details:
    'This enables each role on the node and creates processes from its templates, in one log entry. If a port ' +
    'or a name is taken, or a role cannot be enabled, nothing changes. The node must have joined the cluster. ' +
    'Giving a role to a node cancels a running update of that role.',
  examples: ['hivemind node add px-09 --role pages,dns', 'hivemind node add px-09 --role ./roles/pages --dry-run'],
  operands: [{ name: 'NODE', about: 'Name or ID of a node.' }],
  options: {
    role: {
      kind: 'text',
      value: 'ROLES',
      repeats: ',',
      about: 'Roles, separated by commas: names, or a path or package for a role that is not enabled yet. Required.'
    },
    'dry-run': dryRunOption,
    ...waitOptions,
    reason: reasonOption
  },
  async run({ operands: [node = ''], options }, context) {
    const { role, wait, detach, reason } = options
    const names = (role ?? '')
      .split(',')
      .map(name => name.trim())
      .filter(name => name !== '')
    if (names.length === 0) throw usageError('--role is missing', 'Example: --role pages,dns.')
    const roles = names.map(text => {
      const source =
        /^[./]/.test(text) || (text.includes('/') && existsSync(text))
          ? ({ type: 'path', at: resolve(text) } as const)
          : ({ type: 'package', at: text } as const)
      return { role: text, source, bare: true }
    })
    const client = await context.client()
    const { items: before } = await client.call('role-list', {})
    const reply = await client.call('process-add', {
      body: { node, roles, dryRun: options['dry-run'], ...reasonOf(reason) }
    })
    const { place: position, processes, enabled } = reply.item
    context.output.show(
      resultOf(reply, style =>
        [
          `added ${names.join(', ')} to ` +
            `${reply.item.node.name}${enabled.length === 0 ? '' : `; newly enabled: ${enabled.join(', ')}`}`,
          ...(processes.length === 0 ? [] : [processTable(processes, style)]),
          processPositionText(style, position)
        ].join('\n')
      )
    )
    for (const loss of before.filter(({ name }) => enabled.includes(name)).flatMap(cancelledUpdate))
      context.progress.warn(warningOf('role-stops', `this ${position === null ? 'would' : 'will'} ${loss}`))
    if (detach || position === null) return EXIT.ok
    return await waitForProcesses(
      context,
      processes.map(({ id }) => id),
      wait
    )
  }
})

const nodeOperands = [{ name: 'NAME', about: 'Name or ID of a node.' }] as const

export const nodeStart = defineCommand({
  name: 'node start',
  about: 'Start all managed processes of a node.',
  details:
    'This also retries processes that failed. Exit code 1 means that one failed again. To start the agent of a ' +
    'node, use hivemind agent start there.',
  examples: ['hivemind node start px-09', 'hivemind node start px-09 --detach'],
  operands: nodeOperands,
  options: stateOptions,
  run: ({ operands: [name = ''], options }, context) => changeNodeProcesses(context, name, 'online', options)
})

export const nodeStop = defineCommand({
  name: 'node stop',
  about: 'Stop all managed processes of a node.',
  details:
    'They stay stopped, also after a restart of the node, until hivemind node start or hivemind process start. ' +
    'Roles and the agent keep running; to stop everything on a node, run hivemind agent stop --processes there.',
  examples: ['hivemind node stop px-09 --reason "new disk"', 'hivemind node stop px-09 --dry-run'],
  operands: nodeOperands,
  options: stateOptions,
  run: ({ operands: [name = ''], options }, context) => changeNodeProcesses(context, name, 'offline', options)
})

const isAsWanted = ({ wanted, state }: Process, next: 'online' | 'offline'): boolean =>
  wanted === next && !(next === 'online' && state === 'FAILED')

async function changeNodeProcesses(
  context: Context,
  name: string,
  wanted: 'online' | 'offline',
  { wait, detach, reason, 'dry-run': dryRun }: StateOptions
): Promise<ExitCode> {
  const client = await context.client()
  const { item: node } = await client.call('member-show', { params: { name } })
  const { items } = await client.call('process-list', { query: { node: node.id } })
  const processes = items.filter(process => process.managed && !isAsWanted(process, wanted))
  for (const { id } of processes)
    await client.call('process-want', { params: { name: id }, body: { wanted, dryRun, ...reasonOf(reason) } })
  const names = processes.map(process => process.name)
  const verb = wanted === 'online' ? 'starting' : 'stopping'
  context.output.show({
    kind: 'NodeProcesses',
    item: { node: { id: node.id, name: node.name }, wanted, processes: names, dryRun },
    text: () =>
      `${names.length === 0 ? `no process of ${node.name} needs ${verb}` : `${verb} ${names.join(', ')}`}` +
      `${dryRun ? '\n(dry run: nothing was changed)' : ''}`
  })
  // Also wait for changes that an earlier command has requested, or a repeated command would succeed too early.
  const open = items.filter(process => processes.includes(process) || (process.managed && !hasSettled(process)))
  return detach || dryRun
    ? EXIT.ok
    : await waitForProcesses(
        context,
        open.map(({ id }) => id),
        wait
      )
}

/** How long the end of a departure waits for the new setup, as `join` does by default. */
const SETUP_MS = 300_000

export const nodeDrain = defineCommand({
  name: 'node drain',
  about: 'Drain a node and move its roles and guests.',
  details:
    'A draining node is cordoned: it gets no new work. Its services and its balancer leave routes and DNS, unless ' +
    'they are the last instance. Roles with a limited number of holders move to other nodes within a second. Roles ' +
    'that run on every node and processes keep running until you stop them. Guests move away, and the command waits ' +
    'for them. Exit code 10 means that the listed roles or guests are still on the node; guests keep moving if they ' +
    'can. The command and its dry run list the services that are interrupted, and anything that cannot move.',
  examples: ['hivemind node drain px-09 --reason "new kernel"', 'hivemind node drain px-09 --undo'],
  operands: [{ name: 'NAME', about: 'Name or ID of a node.' }],
  options: {
    undo: {
      kind: 'flag',
      about:
        "Cancel the drain, once the node's balancer is ready. Roles that have moved do not return. A leaving node is set up again."
    },
    wait: { kind: 'duration', value: 'TIME', default: '5s', about: 'Maximum time to wait for roles to move.' },
    'wait-guests': {
      kind: 'duration',
      value: 'TIME',
      default: '10m',
      about: 'Maximum time to wait for guests after that.'
    },
    detach: { kind: 'flag', about: 'Do not wait for guests to move or, with --undo, for the balancer and the setup.' },
    yes: yesOption,
    'dry-run': dryRunOption,
    reason: reasonOption
  },
  async run({ operands: [name = ''], options }, context) {
    const { undo, wait, reason, yes } = options
    const client = await context.client()
    if (undo && !options.detach && !options['dry-run'])
      for (const waitUntilReady of await ROLE_CLIENTS.extensionsOf('node drain --undo'))
        await waitUntilReady(context, name)
    const forecast = undo ? undefined : await announceDrain(context, name, { yes, dryRun: options['dry-run'] })
    const reply = await client.call('member-drain', {
      params: { name },
      body: { draining: !undo, dryRun: options['dry-run'], ...reasonOf(reason) }
    })
    const { member, roles, place: position } = reply.item
    const shown = { ...reply, item: { ...reply.item, ...forecast } }
    const lines = undo ? [`cancelled the drain of ${member.name}`] : drainLines(shown.item)
    context.output.show(resultOf(shown, style => [...lines, processPositionText(style, position)].join('\n')))
    if (undo && position !== null && !options.detach)
      await waitForSetup(context, client, member, { waitMs: SETUP_MS, untilMs: performance.now() + SETUP_MS })
    if (undo || position === null) return EXIT.ok
    const stay = await waitForHandover(context, client, member.id, roles, wait)
    if (stay.length > 0)
      context.progress.failed(`no other node can hold ${stay.join(', ')}, so it stays on ${member.name}`)
    const tied = tiedLines(member.name, forecast)
    const waits = !options.detach && tied.length === 0
    const left = waits ? await waitForDataToMove(context, client, member.id, options['wait-guests']) : tied
    for (const one of left) context.progress.failed(one)
    if (!options.detach && left.length === 0) await waitForStarts(context, member.id, forecast?.awaited)
    return stay.length + left.length === 0 ? EXIT.ok : EXIT.partial
  }
})

export const nodeRemove = defineCommand({
  name: 'node remove',
  about: 'Remove a node and its processes from the cluster permanently.',
  details:
    'After confirmation, this drains the node, lets its roles tear it down, and removes its processes. If the ' +
    'teardown fails, the node stays a member that serves nothing. Otherwise the command ' +
    'removes the node, which is disconnected within a second and can only join again as a new node, after hivemind ' +
    'agent reset. If the command is interrupted, run it again to continue. Guests and unmanaged processes that may be ' +
    'running prevent removal unless you use --force with --reason. A voter must leave the control plane first: ' +
    'hivemind cp remove.',
  examples: [
    'hivemind node remove px-09 --reason "disk broken"',
    'hivemind node remove px-09 --dry-run',
    'hivemind node remove px-09 --yes',
    'hivemind node remove px-09 --force --reason "it burnt"'
  ],
  operands: [{ name: 'NAME', about: 'Name or ID of a node.' }],
  options: {
    force: {
      kind: 'flag',
      about:
        'Remove it without waiting for the teardown, even if it has guests or unmanaged processes, or a role does not answer. Requires --reason.'
    },
    wait: {
      kind: 'duration',
      value: 'TIME',
      default: '10m',
      about: 'Maximum time for each step: the drain, the teardown, and stopping processes.'
    },
    'dry-run': dryRunOption,
    reason: reasonOption,
    yes: yesOption
  },
  async run({ operands: [name = ''], options }, context) {
    const { force, wait, reason, yes } = options
    if (force && (reason ?? '') === '')
      throw usageError('--force requires --reason TEXT', 'The reason is recorded in the log.')
    const client = await context.client()
    const { item: member, meta } = await client.call('member-show', { params: { name } })
    checkVoter(member)
    if (!force) checkNoData(member, `node remove ${member.name}`)
    const { items: processes } = await client.call('process-list', { query: { node: member.id } })
    const tearsDown = willTearDown(member, force)
    const steps = removalPlan(member, processes, tearsDown)
    const plan = steps.map(({ about }, at) => `${at + 1}. ${about}`).join('\n')
    await checkUnmanaged(client, member, processes, { force })
    await explainRemoval(context, member, options['dry-run'])
    if (options['dry-run']) {
      const item = { member: { id: member.id, name: member.name }, steps }
      context.output.show(resultOf({ kind: 'RemovalPlan', item, meta }, () => plan))
      return EXIT.ok
    }
    if (steps.length > 1) context.progress.print(plan)
    await confirm(context, yes, member.name, `permanently remove ${member.name} (${member.id})`)
    const more = { force, waitMs: wait, reason: reason ?? `node remove ${member.name}` }
    if (tearsDown) {
      await checkDeparture(client, member)
      await tearDown(context, client, member, more)
    }
    try {
      await removeProcesses(context, member, processes, more)
    } catch (error) {
      context.progress.hint(
        `${member.name} is draining. Run the command again, or keep the node: hivemind node drain ${member.name} --undo`
      )
      throw error
    }
    const accept = acceptedSkips(context, member).join(',')
    const query = { ...reasonOf(reason), ...(force && { force: 'true' as const }), ...(accept && { accept }) }
    const reply = await client.call('member-remove', { params: { name: member.id }, query })
    showWritten(context, reply, `removed ${reply.item.member.name}`)
    return EXIT.ok
  }
})
