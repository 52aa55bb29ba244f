/** Health checks of a role for `hivemind role doctor`. */
import type { ClusterProblem, Reply, Role, RoleNode, Status } from '@hivemind/api'
import { failureLine, formatSize, HivemindError } from '@hivemind/base'
import type { Context } from '@hivemind/command'
import { type Check, type CheckRow, causeText, check } from '@hivemind/command/health'
import { formatDuration } from '@hivemind/command/output'
import { readRoleNodes, stoppedUpdateAdvice } from '@hivemind/command/roles'

type Examined = Reply<'role-describe'>['item'] | HivemindError

/** Warn at three quarters of the memory limit. */
const RSS_WARNING_BYTES = 384 * 1024 * 1024

/** @param holder - the process to check instead of the one on this node */
export const roleChecks = (role: Role, examined: Examined, status: Status, holder: RoleNode | null): Check[] =>
  [
    ...codeChecks(role, examined),
    ...kindChecks(role),
    ...holderChecks(role),
    degradedCheck(role, status),
    ...(holder === null ? processChecks(role) : holderProcessChecks(role, holder))
  ].map(row => check('local', row))

const VERDICTS = { critical: 'failing', warning: 'warning', info: 'ok' } as const

export const problemCheck = (problem: ClusterProblem): Check =>
  check('cluster', [problem.object, VERDICTS[problem.severity], causeText(problem), problem.remedy])

/** Whether the schemas of its resource kinds match its code; an aborted update may leave others. */
const kindChecks = ({ kinds }: Role): CheckRow[] =>
  kinds.length === 0
    ? []
    : [
        [
          'kinds',
          kinds.every(({ alike }) => alike) ? 'ok' : 'warning',
          kinds.map(({ name, alike }) => (alike ? name : `the schema of ${name} differs`)).join(', '),
          'Compare it with: hivemind kind show KIND. Change resources that do not match, then enable the role again.'
        ]
      ]

/** The code on this node: manifest, handshake, settings and version. */
function codeChecks(role: Role, examined: Examined): CheckRow[] {
  if ('code' in examined) return [unexaminedCheck(role, examined)]
  const { name, version, fits, differs, undeclared } = examined
  return [
    ['code', 'ok', `${role.source.at} works with this agent and accepts its settings`],
    [
      'version',
      fits ? 'ok' : 'failing',
      `installed: ${name} ${version}; enabled: ${role.name} ${role.version}`,
      `Install the same major version, at least as new; or roll this one out with: hivemind role update ${role.name}.`
    ],
    [
      'manifest',
      differs.length === 0 ? 'ok' : 'warning',
      differs.length === 0 ? 'matches the enabled version' : `differs from the enabled version: ${differs.join(', ')}`,
      `Update it with: hivemind role update ${role.name}.`
    ],
    ...(undeclared === undefined ? [] : [permissionCheck(undeclared)])
  ]
}

/** It is no fault of the role that the caller may not load its code, or that it is installed only on its holders. */
function unexaminedCheck({ source, here, holding }: Role, { code, message, hint }: HivemindError): CheckRow {
  if (code === 'HIVE_API_FORBIDDEN') return ['code', 'warning', 'not checked', 'Only an admin can check the code.']
  const [holder] = holding
  return source.type !== 'archive' && here === null && holder !== undefined
    ? [
        'code',
        'warning',
        `not usable on this node, which does not hold the role: ${message}`,
        `Check it on ${holder.name}.`
      ]
    : ['code', 'failing', `${code}: ${message}`, hint]
}

export const undeclaredText = (undeclared: readonly string[]): string =>
  `no permission is declared for ${undeclared.join(', ')}: any node may send these asks, and any operator may run ` +
  'these actions'
export const DECLARE = "Give each one needs: 'operator', or 'admin' if it runs a program or reads a path."

const permissionCheck = (undeclared: readonly string[]): CheckRow =>
  undeclared.length === 0
    ? ['permissions', 'ok', 'all asks and actions declare who may use them']
    : ['permissions', 'warning', undeclaredText(undeclared), DECLARE]

/** Required capabilities, holders, and a running update. */
function holderChecks({ name, holders, holdingCount, holding, requires, unmet, update }: Role): CheckRow[] {
  const away = holding.filter(({ reachable }) => !reachable).map(one => one.name)
  const rows: CheckRow[] = [
    [
      'requires',
      unmet.length === 0 ? 'ok' : 'failing',
      unmet.length === 0 ? requires.join(', ') || 'nothing' : `no node provides ${unmet.join(', ')}`,
      'Enable a role with that capability, or start the nodes that hold one: hivemind role list.'
    ],
    [
      'holders',
      holdingCount === 0 ? 'failing' : away.length > 0 || holdingCount < holders ? 'warning' : 'ok',
      `${holdingCount}${holders === 0 ? '' : ` of ${holders}`} reachable` +
        (away.length === 0 ? '' : `; unreachable: ${away.join(', ')}`),
      `Start the unreachable nodes, or allow other nodes to run it: hivemind role update ${name} --on NAMES.`
    ]
  ]
  if (update === null) return rows
  const { failed, version } = update
  return [
    ...rows,
    [
      'update',
      failed === null ? 'ok' : 'failing',
      `update to ${version} ${failed === null ? 'in progress' : `stopped at ${failed.member}: ${failed.problem}`}`,
      stoppedUpdateAdvice(name, failed?.member ?? 'the node')
    ]
  ]
}

/** Whether the role behaves as declared without a quorum. */
function degradedCheck({ name, degraded, here }: Role, status: Status): CheckRow {
  const declared = degraded === 'stop' ? 'stops without a quorum' : 'continues without a quorum'
  if (!status.degraded || here === null) return ['degraded', 'ok', declared]
  const works = here.state === 'ready' || here.state === 'working'
  const kept = degraded === 'stop' ? !works : here.state !== 'suspended'
  const remedy = `The agent kills the process if it does not respond. Check it with: hivemind role show ${name}`
  return ['degraded', kept ? 'ok' : 'failing', `${declared}; there is no quorum, and it is ${here.state}`, remedy]
}

function holderProcessChecks(role: Role, { node, here, problem }: RoleNode): CheckRow[] {
  if (here === null)
    return [['here', 'failing', `on ${node}: ${problem ?? 'it does not run'}`, `Run hivemind doctor on ${node}.`]]
  return processChecks({ ...role, here }).map(([name, verdict, found, ...rest]) => [
    name,
    verdict,
    `on ${node}: ${found}`,
    ...rest
  ])
}

const isFailing = ({ state, problem }: NonNullable<Role['here']>): boolean =>
  state === 'refused' || state === 'failing' || state === 'waiting' || problem !== ''

/** The process on one node. */
function processChecks({ name, here }: Pick<Role, 'name' | 'here'>): CheckRow[] {
  if (here === null) return [['here', 'ok', 'not running on this node']]
  const { state, crashes, lastEnd, problem, rssBytes, words, reconcilingMs, stalled = false } = here
  return [
    [
      'here',
      isFailing(here) ? 'failing' : 'ok',
      `${state}${problem === '' ? '' : `: ${problem}`}`,
      'Fix its code or settings. The agent retries by itself, or immediately when you enable the role again.'
    ],
    [
      'reconcile',
      stalled ? 'failing' : 'ok',
      reconcilingMs === 0 ? 'finished' : `running for ${formatDuration(reconcilingMs)}`,
      'The call may never return, and the role sees no changes until it does. Set a timeout on each call in reconcile.'
    ],
    [
      'crashes',
      crashes === 0 ? 'ok' : crashes < 3 ? 'warning' : 'failing',
      crashes === 0
        ? 'none recently'
        : `${crashes}; the last: ${lastEnd}${words.length === 0 ? '' : `; last output: ${failureLine(words)}`}`,
      `Read its output: hivemind role logs ${name}`
    ],
    [
      'memory',
      rssBytes > RSS_WARNING_BYTES ? 'warning' : 'ok',
      formatSize(rssBytes),
      'The agent kills the process at 512 MiB. Look for a memory leak.'
    ]
  ]
}

/** Choose the holder to check: a failing one, or any one if this node is no holder. Null stands for this node. */
export async function holderOf(context: Context, { name, here, holding }: Role): Promise<RoleNode | null> {
  const names = holding.filter(({ reachable }) => reachable).map(one => one.name)
  const isHere = here !== null && here.fence !== null
  if (names.length === 0 || (isHere && (names.length === 1 || isFailing(here)))) return null
  const { nodes } = await readRoleNodes(await context.client(), name)
  const holders = nodes.filter(({ node }) => names.includes(node))
  return holders.find(one => one.here !== null && isFailing(one.here)) ?? (isHere ? null : (holders[0] ?? null))
}

/** The role's description by its own code. An error is a finding, too. */
export async function describeCode(context: Context, name: string): Promise<Examined> {
  try {
    const client = await context.client()
    return (await client.call('role-describe', { params: { name }, body: {} })).item
  } catch (error) {
    if (error instanceof HivemindError) return error
    throw error
  }
}
