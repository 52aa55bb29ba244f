/**
 * Reads the status of a cluster, and turns it into the text and the exit code of `hivemind status`. The verdict itself
 * comes from `@hivemind/api/health`.
 */
import type { ClusterProblem, ControlPlaneLoad, ControlPlanePeer, Joining, Meta, Status } from '@hivemind/api'
import { groupsOf, INCOMPLETE, isInStatus, staleText, stalledText, type Verdict, verdictOf } from '@hivemind/api/health'
import { EXIT, type ExitCode, formatSize, HivemindError } from '@hivemind/base'
import type { Context } from '../context.ts'
import type { Result } from '../terminal/output.ts'
import { type Paint, paint, printable, type Style, sign } from '../terminal/style.ts'
import { formatCount, formatDuration } from '../terminal/units.ts'
import { effectLine, problemLine, severityText } from './problems.ts'

/** @param all - include the distribution of nodes over the voters */
export async function readStatus(
  context: Pick<Context, 'client'>,
  all = false
): Promise<{ shown: Result; exit: ExitCode }> {
  const client = await context.client()
  const [reply, peers, load] = await Promise.all([
    client.call('status'),
    rowsOrNone(() => client.call('control-plane-list')),
    all ? rowsOrNone(() => client.call('control-plane-load')) : []
  ])
  const verdict = verdictOf(reply.item, reply.meta)
  const shown: Result = {
    kind: reply.kind,
    item: { ...reply.item, verdict, controlPlane: peers, ...(all ? { controlPlaneLoad: load } : {}) },
    meta: reply.meta,
    text: style => statusText(reply.item, peers, reply.meta, style, load)
  }
  return { shown, exit: exitOfStatus(verdict) }
}

/** The rows, or none while the agent has not joined and knows no control plane. */
async function rowsOrNone<Row>(ask: () => Promise<{ readonly items: readonly Row[] }>): Promise<readonly Row[]> {
  try {
    return (await ask()).items
  } catch (error) {
    if (error instanceof HivemindError && error.details.exit !== EXIT.unreachable) return []
    throw error
  }
}

export const STATE_PAINTS: Readonly<Record<Verdict['state'], Paint>> = {
  healthy: 'green',
  warning: 'yellow',
  repairing: 'yellow',
  joining: 'yellow',
  critical: 'red',
  degraded: 'red',
  fenced: 'red'
}

export const stateText = ({ state }: Pick<Verdict, 'state'>, style: Style): string =>
  paint(style, STATE_PAINTS[state], state.toUpperCase())

/** Whether a problem needs a line of its own, because no field of the status reports it. */
export const isOnlyListed = (problem: ClusterProblem): boolean => !isInStatus(problem)

/** The exit code of `status`: 7 without a quorum, 1 when this agent cannot work, and 0 also with problems. */
export function exitOfStatus({ state, level }: Pick<Verdict, 'state' | 'level'>): ExitCode {
  if (state === 'degraded') return EXIT.degraded
  return level === 'critical' && state !== 'critical' ? EXIT.failure : EXIT.ok
}

/** A summary of the cluster that fits on one screen. */
export function statusText(
  status: Status,
  peers: readonly ControlPlanePeer[],
  meta: Meta,
  style: Style,
  load: readonly ControlPlaneLoad[] = []
): string {
  const rows: Array<readonly [string, string]> = [
    ['cluster', clusterLine(status, meta, style)],
    ...(peers.length === 0 ? [] : [['voters', controlLine(status, peers, style)] as const]),
    ...(load.length === 0 ? [] : [['load', loadLine(load, style)] as const]),
    ['nodes', nodesLine(status, style)],
    [
      'agent',
      `${printable(status.name)}  pid ${status.agent.pid}  up ` +
        `${formatDuration(Math.max(0, Date.now() - Date.parse(status.agent.startedAt)))}  memory ` +
        `${formatSize(status.agent.rssBytes)}  log ${formatSize(status.agent.logBytes)}`
    ],
    ...notes(status, meta, style),
    ...problemRows(status, style)
  ]
  return rows.map(([name, text]) => `${paint(style, 'bold', name.padEnd(9))}${text}`).join('\n')
}

function clusterLine(status: Status, meta: Meta, style: Style): string {
  const health = stateText(verdictOf(status, meta), style)
  const leader = status.leader === null ? paint(style, 'red', 'no leader') : `leader ${printable(status.leader.name)}`
  return (
    `${printable(status.cluster?.name ?? '(none yet)')}  epoch ${status.epoch}  ${health}  ${leader} (term ` +
    `${status.term})  index ${status.appliedIndex}`
  )
}

function controlLine(status: Status, peers: readonly ControlPlanePeer[], style: Style): string {
  const each = peers.map(peer => {
    const down = peer.condition === 'unreachable'
    const unknown = peer.condition === 'unknown'
    const mark = paint(
      style,
      down ? 'red' : unknown ? 'yellow' : 'green',
      sign(style, down || unknown ? 'ring' : 'dot')
    )
    const lag = peer.lag === null || peer.standing === 'leader' ? '' : ` +${formatCount(peer.lag)}`
    return `${printable(peer.name)} ${mark} ${down ? 'unreachable' : peer.standing}${lag}`
  })
  const { reachable, voters, needed, tolerates } = status.quorum
  const summary =
    `quorum ${reachable}/${voters}, needs ${needed}, tolerates ${tolerates} ` +
    `${tolerates === 1 ? 'failure' : 'failures'}`
  return `${each.join('   ')}   ${paint(style, reachable < needed ? 'red' : 'dim', summary)}`
}

/** How many nodes send their keepalives to each voter. */
function loadLine(load: readonly ControlPlaneLoad[], style: Style): string {
  const each = load.map(({ name, members }) => `${printable(name)} ${formatCount(members)}`)
  const here = load.find(({ followers }) => followers !== null)
  const real =
    here === undefined ? '' : `; ${formatCount(here.followers ?? 0)} connected to ${printable(here.name)} now`
  return `${each.join('   ')}   ${paint(style, 'dim', `nodes for each voter${real}`)}`
}

function nodesLine(status: Status, style: Style): string {
  const { alive, suspect, unreachable, unknown, names, total, draining = 0 } = status.members
  const separator = ` ${sign(style, 'middle')} `
  const parts = [
    `${alive} up`,
    ...(suspect > 0 ? [`${suspect} suspect`] : []),
    ...(unreachable > 0
      ? [
          paint(
            style,
            'red',
            `${unreachable} unreachable (${printable(names.join(', '))}${unreachable > names.length ? ', ...' : ''})`
          )
        ]
      : []),
    ...(unknown > 0 ? [`${unknown} unknown`] : []),
    ...(draining > 0 ? [paint(style, 'yellow', `${draining} draining`)] : [])
  ]
  return `${parts.join(separator)} of ${total}`
}

export const capabilities = (lacks: Joining['lacks']): string =>
  [...new Set(lacks.map(({ capability }) => capability))].join(', ')

/** `dns.records/1, which role dns needs to start`. */
export function missingText(lacks: Joining['lacks']): string {
  const roles = [...new Set(lacks.map(({ role }) => role))]
  const needs = roles.length === 1 ? 'needs' : 'need'
  return (
    `${capabilities(lacks)}, which ${roles.length === 1 ? 'role' : 'roles'} ${roles.join(' and ')} ${needs} to ` +
    'start'
  )
}

function joiningText({ step, request, lacks }: NonNullable<Status['joining']>): string {
  if (lacks.length > 0) return `waiting for ${printable(missingText(lacks))}`
  return request === '' ? step : `${step}, request ${printable(request)}`
}

/** The worst problems under their causes, except for those that have lines of their own. */
function problemRows({ problems, phase }: Status, style: Style): Array<readonly [string, string]> {
  if (problems === undefined || phase !== 'member') return []
  const { critical, warning, info, complete } = problems
  const groups = groupsOf(problems)
  const lines = groups
    .filter(({ problem }) => isOnlyListed(problem))
    .flatMap(({ problem, effects }) => [
      `${severityText(problem, style)} ${printable(problemLine(problem))}`,
      ...effects.map(effect => `${severityText(effect, style)}   so ${printable(effectLine(effect, problem))}`)
    ])
  const more = critical + warning + info - groups.reduce((sum, { effects }) => sum + 1 + effects.length, 0)
  if (lines.length + more > 0)
    lines.push(`${more > 0 ? `and ${more} more ` : ''}${sign(style, 'arrow')} hivemind problems`)
  if (!complete) lines.push(paint(style, 'yellow', INCOMPLETE))
  return lines.map((line, at) => [at === 0 ? 'problems' : '', line])
}

/** One line for each thing that this agent finds wrong. */
function notes(status: Status, meta: Meta, style: Style): Array<readonly [string, string]> {
  const arrow = sign(style, 'arrow')
  const found: Array<readonly [string, string]> = []
  if (status.degraded) found.push(['degraded', paint(style, 'red', printable(status.degradedReason))])
  if (status.quorum.voters === 2 && status.quorum.reachable === 2)
    found.push(['quorum', `two voters cannot tolerate a failure ${arrow} hivemind cp add NODE`])
  for (const pair of status.quorum.brokenLinks ?? [])
    found.push(['quorum', paint(style, 'yellow', printable(`voters ${pair.join(' and ')} cannot reach each other`))])
  if (status.quorum.stalled !== undefined)
    found.push(['quorum', paint(style, 'yellow', printable(stalledText(status.quorum.stalled)))])
  if (status.repair !== null)
    found.push([
      'repair',
      paint(
        style,
        'yellow',
        `fetching missing log entries up to ${status.repair.index} from peers; this agent cannot lead until then`
      )
    ])
  for (const note of status.agent.diskNotes) found.push(['disk', printable(note)])
  if (status.joining !== null && status.joining.step !== 'ready') found.push(['joining', joiningText(status.joining)])
  for (const { role, capability } of status.unmet) {
    const lacks = `role ${printable(role)} requires ${printable(capability)}, which no node provides`
    found.push(['unmet', `${paint(style, 'red', lacks)} ${arrow} hivemind role list`])
  }
  for (const { name, addresses } of status.addressErrors)
    found.push([
      'address',
      `${printable(name)} is not reachable at ${printable(addresses.join(', '))} ${arrow} hivemind doctor`
    ])
  const { shutOut = [], joinsWaiting } = status
  if (shutOut.length > 0)
    found.push(['shut out', `${printable(shutOut.join(', '))} ${arrow} hivemind join-request approve NAME`])
  if (joinsWaiting > shutOut.length)
    found.push(['joins', `${joinsWaiting - shutOut.length} waiting for approval ${arrow} hivemind join-request list`])
  if (status.unknownEntries > 0)
    found.push([
      'unknown',
      `${status.unknownEntries} log entries have types from a newer release ${arrow} upgrade this agent`
    ])
  if (meta.stale) found.push(['age', paint(style, 'yellow', staleText(meta, formatDuration(meta.ageMs)))])
  return found
}
