/** `hivemind doctor`: checks the agent and its cluster, and gives a remedy for each finding. */
import { existsSync, statSync } from 'node:fs'
import { dirname, resolve } from 'node:path'
import type { Client, ClusterProblem, Meta, Role, Setting, Status } from '@hivemind/api'
import {
  hasNoQuorum,
  INCOMPLETE,
  quorumProblem,
  type Reason,
  SLOW_FLUSH_MS,
  sharedProblem,
  staleText,
  underCauses,
  type Verdict,
  verdictOf,
  voterSteps,
  votersText
} from '@hivemind/api/health'
import { openPlaces } from '@hivemind/api/open-permissions'
import { EXIT, HivemindError, NODE_REMEDY, nodeEndOfLife, type Step, step } from '@hivemind/base'
import { type Context, defineCommand, isLocal } from '@hivemind/command'
import {
  type Check,
  type CheckRow,
  causeText,
  check,
  checksText,
  isOnlyListed,
  placeText
} from '@hivemind/command/health'
import { formatDuration } from '@hivemind/command/output'
import { isLinux } from '../../agent/linux.ts'
import { localChecks } from '../../agent/local-checks.ts'
import { explainUnreachable } from '../../agent/unreachable.ts'
import { ROLE_CLIENTS } from '../../generated/role-clients.ts'
import { VERSION } from '../../version.ts'

export const doctor = defineCommand({
  name: 'doctor',
  about: 'Check the agent of this node and its cluster, and show how to fix problems.',
  details:
    'This changes nothing. If the agent is down, the first line says why. ' +
    'Exit code 7 means that there is no quorum, 1 that another check failed. Warnings ' +
    'and problems do not affect the exit code, although a critical problem is shown as failing. The last check, ' +
    'health, gives the same result as hivemind status.',
  examples: ['hivemind doctor', 'hivemind doctor --production', 'hivemind doctor -o json'],
  operands: [],
  options: {
    production: { kind: 'flag', about: 'Also check that backups, health checks and alerts (notices) are set up.' }
  },
  async run({ options }, context) {
    const { location } = context
    const local =
      isLinux() && isLocal(location)
        ? [
            ...(await localChecks(location.dataDir)),
            ...openDirectoryRows(location.dataDir).map(row => check('local', row))
          ]
        : []
    const { checks, problems, degraded } = await checkCluster(context, options.production)
    const items = [...local, ...checks, ...problems]
    context.output.show({ kind: 'CheckList', items, text: style => checksText(items, style) })
    if (degraded) return EXIT.degraded
    return [...local, ...checks].some(({ verdict }) => verdict === 'failing') ? EXIT.failure : EXIT.ok
  }
})

/** The stored policy of an early cluster lets every member change everything. */
function rightsCheck(settings: readonly Setting[]): Check {
  const mayAll = settings.some(({ key, value }) => key === 'members.write' && value === 'all')
  return check('cluster', [
    'rights',
    mayAll ? 'warning' : 'ok',
    mayAll ? 'any member may change everything, so one compromised node is enough' : 'only voters change everything',
    'Restrict this to voters: hivemind config set members.write own.'
  ])
}

const VERDICTS = { critical: 'failing', warning: 'warning', info: 'ok' } as const

async function problemRows(client: Client, { problems, phase }: Status): Promise<readonly CheckRow[]> {
  if (problems === undefined || phase !== 'member') return []
  const { items, complete } = await client.call('problem-list')
  const rows = underCauses(items)
    .flatMap(({ problem, effects }) => [problem, ...effects])
    .filter(isOnlyListed)
    .map(problemRow)
  if (!complete) rows.push(['problems', 'warning', INCOMPLETE, 'Run doctor on a voter.'])
  return items.length === 0 && complete ? [['problems', 'ok', 'none']] : rows
}

function problemRow(problem: ClusterProblem): CheckRow {
  const { object, severity, remedy, steps, nodeCount, causedBy } = problem
  const found =
    `${severity === 'critical' ? 'critical: ' : ''}${causeText(problem)}` +
    `${nodeCount === 0 ? '' : ` (${placeText(problem)})`}${causedBy ? `; this follows from ${causedBy.object}` : ''}`
  return [object, VERDICTS[severity], found, steps ?? remedy]
}

/** The last row has the word that `status` shows. Warnings above a healthy verdict are advice. */
const verdictRow = ({ state, reasons: [worst] }: Verdict): CheckRow =>
  worst === undefined
    ? ['health', 'ok', state.toUpperCase()]
    : ['health', VERDICTS[worst.severity], `${state.toUpperCase()}: ${worst.text}`, worst.steps ?? worst.remedy]

/** The checks that the clients of roles add. A warning about an object that has a problem would only repeat it. */
async function roleRows(
  client: Client,
  roles: readonly Role[],
  isProduction: boolean,
  problems: readonly CheckRow[]
): Promise<readonly CheckRow[]> {
  const extensions = await ROLE_CLIENTS.extensionsOf('doctor')
  const warnings = await Promise.all(extensions.map(async one => (await one.warnings?.(roles, client)) ?? []))
  const production = isProduction
    ? await Promise.all(extensions.map(async one => (await one.productionChecks?.(roles, client)) ?? []))
    : []
  return [
    ...extensions.flatMap(one => one.checks?.(roles) ?? []),
    ...production.flat(),
    ...warnings
      .flat()
      .filter(({ object }) => !problems.some(([name]) => name === object))
      .map(({ object, cause, remedy }): CheckRow => [object, 'warning', cause, remedy])
  ]
}

interface ClusterChecks {
  readonly checks: readonly Check[]
  /** These do not count for the exit code, which is about the agent and the quorum. */
  readonly problems: readonly Check[]
  readonly degraded: boolean
}

async function checkCluster(context: Context, isProduction: boolean): Promise<ClusterChecks> {
  try {
    const client = await context.client()
    const [reply, settings, roles] = await Promise.all([
      client.call('status'),
      client.call('config-list'),
      client.call('role-list')
    ])
    const problems = await problemRows(client, reply.item)
    const ofRoles = await roleRows(client, roles.items, isProduction, problems)
    const checks = [
      ...clusterChecks(reply.item, reply.meta, Date.now()),
      rightsCheck(settings.items),
      ...ofRoles.map(row => check('cluster', row))
    ]
    const verdict = verdictOf(reply.item, reply.meta)
    const rows = [...diskNoteRows(verdict), ...problems, verdictRow(verdict)]
    return { checks, problems: rows.map(row => check('cluster', row)), degraded: hasNoQuorum(reply.item) }
  } catch (cause) {
    const error = await explainUnreachable(cause, context.location, context.io.env)
    if (!(error instanceof HivemindError)) throw error
    return {
      checks: [
        {
          scope: 'cluster',
          name: 'agent',
          verdict: 'failing',
          found: `${error.code}: ${error.message}`,
          remedy: error.hint
        }
      ],
      problems: [],
      degraded: false
    }
  }
}

function openDirectoryRows(dataDir: string): readonly CheckRow[] {
  if (!existsSync(dataDir)) return []
  return openPlaces(dirname(resolve(dataDir)), statSync(dataDir).uid).map(({ path, remedy }) => [
    'directory above',
    'warning',
    `other accounts can change ${path}, and so replace ${dataDir}`,
    `Run: ${remedy}`
  ])
}

const LOOP_DELAY_MAX_MS = 200
const LAG_MAX = 1_000

/** Check the status of an agent and its cluster. */
function clusterChecks(status: Status, meta: Meta, now: number): Check[] {
  return [...quorumChecks(status, meta), ...memberChecks(status, meta), ...agentChecks(status, now)].map(row =>
    check('cluster', row)
  )
}

/** Membership, leader and quorum. */
function quorumChecks(status: Status, meta: Meta): CheckRow[] {
  const isJoining = status.phase === 'joining' && status.joining?.step !== 'refused'
  const isWaiting = status.phase === 'joining' ? 'warning' : 'failing'
  return [
    [
      'membership',
      status.phase === 'member' ? 'ok' : isJoining ? 'warning' : 'failing',
      `phase ${status.phase}`,
      isJoining
        ? joinRemedy(status)
        : 'This node was refused or removed, or belongs to an old epoch. Run hivemind agent reset, and join again.'
    ],
    [
      'leader',
      status.leader === null ? isWaiting : 'ok',
      status.leader === null ? 'no leader' : `${status.leader.name}, term ${status.term}`,
      quorumRemedy(status, meta)
    ],
    [
      'decisions',
      status.degraded ? 'failing' : meta.behind === true ? 'warning' : 'ok',
      status.degraded ? status.degradedReason : staleText(meta, formatDuration(meta.ageMs)),
      meta.behind === true ? 'Check the disk and the load of this node.' : quorumRemedy(status, meta)
    ]
  ]
}

/** Voters, nodes, roles and pending joins. */
function memberChecks(status: Status, meta: Meta): CheckRow[] {
  const { reasons } = verdictOf(status, meta)
  const byRule = (rule: Reason['rule'], name: string, found: string): CheckRow => {
    const reason = reasons.find(one => one.rule === rule)
    return [name, VERDICTS[reason?.severity ?? 'info'], found, reason?.steps ?? '']
  }
  const { quorum, members, unmet, joinsWaiting, addressErrors } = status
  const working = quorum.reachable - (quorum.stalled?.length ?? 0)
  const isComplete = quorum.voters > 0 && working === quorum.voters
  const rows: CheckRow[] = [
    [
      'quorum',
      working < quorum.needed ? 'failing' : quorum.tolerates === 0 || !isComplete ? 'warning' : 'ok',
      votersText(quorum),
      isComplete ? voterSteps(status) : quorumRemedy(status, meta)
    ],
    [
      'voters',
      quorum.voters % 2 === 0 && quorum.voters > 0 && !hasNoQuorum(status) ? 'warning' : 'ok',
      `${quorum.voters}`,
      'An even number of voters does not improve fault tolerance. Add or remove one.'
    ],
    byRule(
      'unreachable',
      'members',
      members.unreachable > 0 ? `unreachable: ${members.names.join(', ')}` : `all ${members.total} reachable`
    )
  ]
  if (status.observedAddress !== undefined) rows.push(natRow(status))
  for (const { name, addresses, error } of addressErrors) {
    const from = name === status.name ? 'by other nodes' : 'from here'
    rows.push([
      `address of ${name}`,
      'warning',
      `${addresses.join(', ')} cannot be reached ${from}: ${error}`,
      `Open the port in its firewall, or restart ${name} with another address: hivemind agent start --advertise ADDR.`
    ])
  }
  for (const { role, capability } of unmet)
    rows.push(byRule('capability-missing', `role ${role}`, `requires ${capability}, which no node provides`))
  if (joinsWaiting > 0) {
    rows.push([
      'joins',
      'warning',
      `${joinsWaiting} waiting for approval`,
      'Approve or deny them: hivemind join-request list.'
    ])
  }
  return rows
}

function natRow({ name, observedAddress, source }: Status): CheckRow {
  const found = `this node is behind NAT, seen as ${observedAddress}`
  if (source.mode !== 'raft') return ['NAT', 'ok', `${found}; it needs no open port`]
  const remedy = `Let another node vote: hivemind cp remove ${name}.`
  return ['NAT', 'warning', `${found}, so other voters cannot dial it`, remedy]
}

/** Version, clock, disk and load of the agent. */
const agentChecks = (status: Status, now: number): CheckRow[] => [
  ...releaseAndClock(status, now),
  ...endOfLifeRows(status, now),
  ...flushRows(status),
  ...diskAndLoad(status)
]

function flushRows({ name: node, source, agent: { flushMs } }: Status): CheckRow[] {
  if (flushMs === undefined) return []
  const { steps } = sharedProblem('disk-slow', 'node', { node, isVoter: source.mode === 'raft' })
  const found = `${flushMs.toFixed(flushMs < 10 ? 1 : 0)} ms for a flush of the log`
  return [['disk speed', flushMs >= SLOW_FLUSH_MS ? 'warning' : 'ok', found, steps]]
}

function endOfLifeRows({ agent }: Status, now: number): CheckRow[] {
  const found = nodeEndOfLife(agent.nodeVersion, new Date(now).toISOString())
  return found === null ? [] : [['Node.js', 'warning', found, `${NODE_REMEDY} Then restart the agent.`]]
}

function releaseAndClock({ agent, unknownEntries }: Status, now: number): CheckRow[] {
  return [
    [
      'version',
      agent.version === VERSION ? 'ok' : 'warning',
      `agent ${agent.version}, command line ${VERSION}`,
      'Restart the agent after an upgrade: hivemind agent stop, then hivemind agent start.'
    ],
    [
      'entries',
      unknownEntries > 0 ? 'warning' : 'ok',
      `${unknownEntries} of an unknown type`,
      'They come from a newer release. Upgrade this agent.'
    ],
    clockRow(agent, now)
  ]
}

/** A jump of the system clock is a warning until the agent has adopted the new time, and for at least an hour. */
function clockRow({ startedAt, clockStep: jump }: Status['agent'], now: number): CheckRow {
  const remedy = 'Use NTP. A clock error that lasts less than ten minutes does not affect jobs or log entries.'
  if (jump == null || (jump.used && Math.abs(now - Date.parse(jump.at)) > 3_600_000))
    return ['clock', Date.parse(startedAt) > now + 60_000 ? 'warning' : 'ok', new Date(now).toISOString(), remedy]
  const by = `${jump.byMs < 0 ? 'back' : 'forward'} by ${formatDuration(Math.abs(jump.byMs))}`
  return ['clock', 'warning', `the system clock stepped ${by} at ${jump.at}`, remedy]
}

function diskAndLoad(status: Status): CheckRow[] {
  const { agent, commitIndex, leaderCommitIndex = commitIndex, appliedIndex } = status
  const lag = leaderCommitIndex - appliedIndex
  return [
    [
      'memory',
      status.repair === null ? 'ok' : 'warning',
      status.repair === null
        ? 'the log is complete'
        : `fetching missing entries up to ${status.repair.index}; the agent cannot lead until then`,
      'Wait for the repair. If it does not finish, check whether the other nodes are reachable.'
    ],
    [
      'applied',
      lag > LAG_MAX ? 'warning' : 'ok',
      `${lag} entries behind the committed index`,
      'The agent is catching up, or the machine is too slow for the load.'
    ],
    [
      'event loop',
      agent.eventLoopDelayMs > LOOP_DELAY_MAX_MS ? 'warning' : 'ok',
      `p99 delay ${Math.round(agent.eventLoopDelayMs)} ms`,
      'The machine is overloaded, which can cause elections.'
    ]
  ]
}

/** The verdict sends the reader here for a note that is only a warning. */
const diskNoteRows = ({ reasons }: Verdict): readonly CheckRow[] =>
  reasons
    .filter(({ rule }) => rule === 'disk')
    .map(({ severity, text, remedy, steps }) =>
      severity === 'critical'
        ? ['disk note', 'failing', text, steps ?? remedy]
        : ['disk note', 'warning', text, 'The agent repairs this. If it happens again, check the disk.']
    )

function joinRemedy({ joining }: Status): string {
  if (joining?.step === 'catch-up') {
    return (
      'This node is approved and is copying the log. If hivemind status shows no progress, repair the network ' +
      'between this node and the voters.'
    )
  }
  return joining?.step === 'reach' || joining?.step === 'cluster'
    ? `The cluster has not received the join request yet. Check the agent at ${joining.peer}, and the network.`
    : 'Approve it on another node: hivemind join-request list.'
}

/** What to do about the voters. Without a quorum, no command can add or remove one. */
function quorumRemedy(status: Status, meta: Meta): readonly Step[] {
  const {
    phase,
    quorum: { reachable, needed }
  } = status
  if (phase === 'joining') return [step('This agent will know the voters and the leader once it has joined.')]
  const works = status.leader !== null && !status.degraded && reachable >= needed
  return works ? voterSteps(status) : quorumProblem(status, meta).steps
}
