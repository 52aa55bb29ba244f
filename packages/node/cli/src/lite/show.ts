/** The commands of `hivemind-lite`. Each one prints the age of its data. */
import type { LogRow, Meta } from '@hivemind/api'
import { type LiteServices, type LiteSummary, liteInstance, verdictOf } from '@hivemind/api/health'
import { EXIT } from '@hivemind/base'
import type { LiteQuery } from '@hivemind/command/clients'
import { exitOfStatus, severityText, stateText, statusText } from '@hivemind/command/health'
import {
  conditionWord,
  formatDuration,
  type Output,
  paint,
  printable,
  type Result,
  renderTable,
  type Style
} from '@hivemind/command/output'
import { readConsumers } from '../cluster/consumer-list.ts'
import { consumersTable } from '../terminal/consumers-text.ts'
import { readRange } from '../terminal/log-pages.ts'
import { contactText, rowText } from '../terminal/log-text.ts'
import { rolesText } from '../terminal/roles-text.ts'
import { VERSION } from '../version.ts'
import type { WatchedList, WatchedRow } from './changes.ts'
import type { LiteCommand } from './commands.ts'
import { exitOf, healthLine } from './health.ts'
import { liteError, type Reader, type SummaryReader } from './reader.ts'
import { byName, servicesTable, watchedServices } from './services.ts'

export interface LiteResult {
  readonly shown: Result
  readonly exit: number
  /** A remark that goes to stderr, because scripts read this command's stdout. */
  readonly note?: (style: Style) => string
  /** What `--changes` compares. */
  readonly watched?: WatchedList
}

/** Run a command. */
export async function show(
  command: LiteCommand,
  words: readonly string[],
  reader: Reader,
  number: number
): Promise<LiteResult> {
  if (reader.summary !== null) return await showSummary(command, reader.summary)
  if (typeof command !== 'string') return await showQuery(reader, command, words)
  switch (command) {
    case 'status':
      return await showStatus(reader)
    case 'nodes':
      return await showNodes(reader)
    case 'services':
      return await showServices(reader)
    case 'log':
      return await showLog(reader, number)
    case 'consumers':
      return await showConsumers(reader)
    case 'health':
      return await showHealth(reader)
    case 'who-leads':
      return await showLeader(reader)
    case 'version':
      return await showVersion(reader)
  }
}

const FOR_EVERY_ACCOUNT: readonly LiteCommand[] = ['status', 'nodes', 'services', 'health', 'who-leads']

/** Run a command for an account that may not use the API. */
async function showSummary(command: LiteCommand, reader: SummaryReader): Promise<LiteResult> {
  if (command === 'version') {
    const item = { version: VERSION, agent: null }
    return { shown: { kind: 'Version', item, text: () => `hivemind-lite ${VERSION}` }, exit: EXIT.ok }
  }
  if (!FOR_EVERY_ACCOUNT.includes(command)) {
    const name = typeof command === 'string' ? command : command.name
    throw await liteError(
      'HIVE_API_FORBIDDEN',
      `this account may use status, nodes, services, health and who-leads, but not ${name}`,
      `Run it as root: sudo hivemind-lite ${name}.`
    )
  }
  const { status, nodes: items, meta } = await reader.cluster()
  if (command === 'health') return healthResult(status, meta)
  if (command === 'who-leads') return leaderResult({ leader: status.leader, degraded: meta.degraded }, meta)
  if (command === 'services') return servicesResult(await reader.services(), items, meta)
  if (command === 'nodes') return nodesResult(items, meta)
  const text = withAge(meta, style => summaryText(status, style))
  return { shown: { kind: 'Status', item: status, meta, text }, exit: exitOfStatus(status.verdict) }
}

function summaryText(status: LiteSummary['status'], style: Style): string {
  const { cluster, epoch, leader, quorum, members, verdict } = status
  const row = (name: string, text: string): string => `${paint(style, 'bold', name.padEnd(9))}${text}`
  return [
    row(
      'cluster',
      `${printable(cluster?.name ?? '(none yet)')}  epoch ${epoch}  ${stateText(verdict, style)}  ` +
        (leader === null ? 'no leader' : `leader ${printable(leader.name)}`)
    ),
    row('voters', `quorum ${quorum.reachable}/${quorum.voters}`),
    row('nodes', `${members.alive} up of ${members.total}`),
    ...verdict.reasons.map(reason => `${severityText(reason, style)} ${printable(reason.text)}`),
    ...(verdict.level === 'ok' ? [] : [row('details', 'sudo hivemind problems')])
  ].join('\n')
}

const SHUT_OUT = 'shut out until an admin runs this on a voter: hivemind join-request approve NAME'

/** `as of 0.2 s ago`, in yellow when the data may be out of date. */
function ageLine(meta: Meta, style: Style): string {
  const cause = meta.shutOut === true ? SHUT_OUT : 'no quorum'
  const text =
    `as of ${formatDuration(meta.ageMs)} ago, index ` +
    `${meta.index}${meta.degraded ? `, DEGRADED: ${cause}` : meta.stale ? ', may be out of date' : ''}`
  return paint(style, meta.degraded ? 'red' : meta.stale ? 'yellow' : 'dim', text)
}

const withAge =
  (meta: Meta, text: (style: Style) => string) =>
  (style: Style): string =>
    `${text(style)}\n${ageLine(meta, style)}`

async function showStatus(reader: Reader): Promise<LiteResult> {
  const [{ kind, item, meta }, peers] = await Promise.all([reader.read('status'), reader.read('control-plane-list')])
  const text = withAge(meta, style => statusText(item, peers.items, { ...meta, stale: false }, style))
  const verdict = verdictOf(item, meta)
  return {
    shown: { kind, item: { ...item, verdict, controlPlane: peers.items }, meta, text },
    exit: exitOfStatus(verdict)
  }
}

async function showNodes(reader: Reader): Promise<LiteResult> {
  const { items, meta } = await reader.read('member-list')
  return nodesResult(items, meta)
}

const nodesResult = (items: LiteSummary['nodes'], meta: Meta): LiteResult => ({
  shown: { kind: 'MemberList', items, meta, text: withAge(meta, style => nodes(items, style)) },
  watched: { rows: items.map(watchedNode), mayLack: () => false },
  exit: EXIT.ok
})

function watchedNode(member: LiteSummary['nodes'][number]): WatchedRow {
  const { name, condition, stopped, shutOut, raft, addresses, roles } = member
  const { text: state } = conditionWord(condition, stopped, shutOut)
  return {
    key: name,
    item: { name, condition, stopped, shutOut, raft, addresses, roles },
    text: [name, state, raft === 'voter' ? 'voter' : 'non-voter', addresses.join(','), rolesText(member)].join(' ')
  }
}

const nodes = (members: LiteSummary['nodes'], style: Style): string =>
  renderTable(
    {
      columns: [
        { title: 'NAME' },
        { title: 'STATE' },
        { title: 'SINCE', right: true },
        { title: 'VOTER' },
        { title: 'ADDRESS' },
        { title: 'ROLES' }
      ],
      rows: members.map(member => [
        member.name,
        conditionWord(member.condition, member.stopped, member.shutOut),
        member.condition === 'self' ? '-' : formatDuration(member.sinceMs),
        member.raft === 'voter' ? 'yes' : 'no',
        member.addresses.join(','),
        rolesText(member)
      ]),
      empty: 'no nodes'
    },
    style
  )

async function showServices(reader: Reader): Promise<LiteResult> {
  const [{ items, complete, meta }, members] = await Promise.all([
    reader.read('service-list'),
    reader.read('member-list')
  ])
  return servicesResult({ items: items.map(liteInstance), complete }, members.items, meta)
}

function servicesResult({ items: all, complete }: LiteServices, members: LiteSummary['nodes'], meta: Meta): LiteResult {
  const items = all.toSorted(byName)
  const gaps = complete ? '' : '\ninstances may be missing, because no voter has listed them all'
  const text = withAge(meta, style => servicesTable(items, style) + gaps)
  return {
    shown: { kind: 'ServiceInstanceList', items, meta, more: { complete }, text },
    // A voter that has restarted without a quorum lacks the instances of the nodes that it does not reach.
    watched: watchedServices(items, members, complete && !meta.stale),
    exit: complete ? EXIT.ok : EXIT.degraded
  }
}

async function showLog(reader: Reader, number: number): Promise<LiteResult> {
  const { kind, items, meta } = await readRange(query => reader.read('log-read', { query }), {
    tail: Math.max(1, number),
    consistency: 'stale'
  })
  return {
    shown: { kind, items, meta, text: withAge(meta, style => items.map(row => rowText(row, style)).join('\n')) },
    exit: EXIT.ok
  }
}

async function showConsumers(reader: Reader): Promise<LiteResult> {
  const list = await readConsumers(await reader.read('role-list'), params => reader.read('role-nodes', { params }))
  return { shown: { ...list, text: withAge(list.meta, style => consumersTable(list.items, style)) }, exit: EXIT.ok }
}

async function showQuery(reader: Reader, query: LiteQuery, operands: readonly string[]): Promise<LiteResult> {
  const { role, ask, input } = query.request(operands)
  const {
    kind,
    item: { answer },
    meta
  } = await reader.read('role-look', {
    params: { name: role, ask },
    query: { input: JSON.stringify(input) }
  })
  const text = withAge(meta, style => query.text(answer, style))
  return { shown: { kind, item: answer, meta, text }, exit: query.exitCode(answer) }
}

async function showHealth(reader: Reader): Promise<LiteResult> {
  const { item, meta } = await reader.read('status')
  return healthResult({ ...item, verdict: verdictOf(item, meta) }, meta)
}

function healthResult(status: LiteSummary['status'], meta: Meta): LiteResult {
  const health = healthLine(status, meta)
  return {
    shown: { kind: 'Health', item: health, meta, text: () => printable(health.line) },
    exit: exitOf(health.level)
  }
}

async function showLeader(reader: Reader): Promise<LiteResult> {
  const {
    item: { leader, term, degraded },
    meta
  } = await reader.read('status')
  return leaderResult({ leader, term, degraded }, meta)
}

/** The summary for every account has no term. */
interface Leadership extends Pick<LiteSummary['status'], 'leader'> {
  readonly term?: number
  readonly degraded: boolean
}

function leaderResult(item: Leadership, meta: Meta): LiteResult {
  const { leader, term } = item
  const state = leader === null ? 'no leader, ' : term === undefined ? '' : `term ${term}, `
  return {
    shown: { kind: 'Leader', item, meta, text: () => printable(leader?.name ?? '') },
    note: style => state + ageLine(meta, style),
    exit: leader === null ? EXIT.degraded : EXIT.ok
  }
}

async function showVersion(reader: Reader): Promise<LiteResult> {
  const {
    item: { agent },
    meta
  } = await reader.read('status')
  const item = { version: VERSION, agent: { version: agent.version, nodeVersion: agent.nodeVersion } }
  return {
    shown: {
      kind: 'Version',
      item,
      meta,
      text: () => `hivemind-lite ${VERSION}; agent ${agent.version} on node ${agent.nodeVersion}`
    },
    exit: EXIT.ok
  }
}

/** Show the latest entries, and new ones until Ctrl-C. */
export async function follow(
  reader: Reader,
  output: Output,
  number: number,
  stop: AbortSignal,
  remark: (text: string) => void
): Promise<number> {
  const page = await reader.read('log-read', { query: { tail: Math.max(1, number), consistency: 'stale' } })
  const write = (row: LogRow): void => {
    output.write(`${output.form === 'table' ? rowText(row, output.style) : JSON.stringify(row)}\n`)
  }
  if (number > 0) page.items.forEach(write)
  const rows = reader.follow({ from: page.page.next, signal: stop, onStatus: status => remark(contactText(status)) })
  for await (const row of rows) write(row)
  return EXIT.ok
}
