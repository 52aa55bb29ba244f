/** `hivemind doctor`. */
import type { Client, ClusterProblem, Role, Setting, Status } from '@hivemind/api'
import { hasNoQuorum, INCOMPLETE, underCauses, type Verdict, verdictOf } from '@hivemind/api/health'
import { EXIT, HivemindError } from '@hivemind/base'
import { type Context, defineCommand, isLocal } from '@hivemind/command'
import { type Check, causeText, check, checksText, isOnlyListed, placeText, type Row } from '@hivemind/command/health'
import { ROLE_CLIENTS } from '../../generated/role-clients.ts'
import { clusterChecks, localChecks } from './checks.ts'
import { openDirectoryRows } from './open-directory-check.ts'

export const doctor = defineCommand({
  name: 'doctor',
  about: 'Check the agent of this node and its cluster, and show how to fix problems.',
  details: 'This changes nothing. Exit code 7 means that there is no quorum, 1 that another check failed. Warnings ' +
    'and problems do not affect the exit code. The last check, health, has the word that hivemind status shows.',
  examples: ['hivemind doctor', 'hivemind doctor --production', 'hivemind doctor -o json'],
  operands: [],
  options: { production: { kind: 'flag', about: 'Also check that backups and notices are set up.' } },
  async run ({ options }, context) {
    const { location } = context
    const local = isLocal(location)
      ? [...localChecks(location.dataDir), ...openDirectoryRows(location.dataDir).map(row => check('local', row))]
      : []
    const { checks, degraded } = await checkCluster(context, options.production)
    const items = [...local, ...checks]
    context.output.show({ kind: 'CheckList', items, text: style => checksText(items, style) })
    if (degraded) return EXIT.degraded
    return items.some(({ verdict }) => verdict === 'failing') ? EXIT.failure : EXIT.ok
  }
})

/** Clusters of release 0.1.0 let every member change everything. */
function rightsCheck (settings: readonly Setting[]): Check {
  const mayAll = settings.some(({ key, value }) => key === 'members.write' && value === 'all')
  return check('cluster', [
    'rights', mayAll ? 'warning' : 'ok',
    mayAll ? 'any member may change everything, so one compromised node is enough' : 'only voters change everything',
    'Let only voters do so: hivemind config set members.write own.'
  ])
}

/** Problems are warnings, so that the exit code stays about the agent and the quorum. */
async function problemRows (client: Client, { problems, phase }: Status): Promise<readonly Row[]> {
  if (problems === undefined || phase !== 'member') return []
  const { items, complete } = await client.call('problem-list')
  const rows = underCauses(items).flatMap(({ problem, effects }) => [problem, ...effects]).filter(isOnlyListed)
    .map(problemRow)
  if (!complete) rows.push(['problems', 'warning', INCOMPLETE, 'Run doctor on a voter.'])
  return items.length === 0 && complete ? [['problems', 'ok', 'none']] : rows
}

function problemRow (problem: ClusterProblem): Row {
  const { object, severity, remedy, nodeCount, causedBy } = problem
  const found = `${severity === 'critical' ? 'critical: ' : ''}${causeText(problem)}` +
    `${nodeCount === 0 ? '' : ` (${placeText(problem)})`}${causedBy ? `; this follows from ${causedBy.object}` : ''}`
  return [object, severity === 'info' ? 'ok' : 'warning', found, remedy]
}

/** The last row has the word that `status` shows. Warnings above a healthy verdict are advice. */
const verdictRow = ({ state, reasons: [worst] }: Verdict): Row => worst === undefined
  ? ['health', 'ok', state.toUpperCase()]
  : ['health', 'warning', `${state.toUpperCase()}: ${worst.text}`, worst.remedy]

/** The checks that the clients of roles add. A warning about an object that has a problem would only repeat it. */
async function roleRows (
  client: Client, roles: readonly Role[], isProduction: boolean, problems: readonly Row[]
): Promise<readonly Row[]> {
  const extensions = await ROLE_CLIENTS.extensionsOf('doctor')
  const warnings = await Promise.all(extensions.map(async one => await one.warnings?.(roles, client) ?? []))
  const production = isProduction
    ? await Promise.all(extensions.map(async one => await one.productionChecks?.(roles, client) ?? []))
    : []
  return [
    ...extensions.flatMap(one => one.checks?.(roles) ?? []),
    ...production.flat(),
    ...warnings.flat().filter(({ object }) => !problems.some(([name]) => name === object))
      .map(({ object, cause, remedy }): Row => [object, 'warning', cause, remedy])
  ]
}

async function checkCluster (context: Context, isProduction: boolean): Promise<{ checks: Check[], degraded: boolean }> {
  try {
    const client = await context.client()
    const [reply, settings, roles] =
      await Promise.all([client.call('status'), client.call('config-list'), client.call('role-list')])
    const problems = await problemRows(client, reply.item)
    const ofRoles = await roleRows(client, roles.items, isProduction, problems)
    const checks = [
      ...clusterChecks(reply.item, reply.meta, Date.now()), rightsCheck(settings.items),
      ...[...ofRoles, ...problems].map(row => check('cluster', row)),
      check('cluster', verdictRow(verdictOf(reply.item, reply.meta)))
    ]
    return { checks, degraded: hasNoQuorum(reply.item) }
  } catch (error) {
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
      degraded: false
    }
  }
}
