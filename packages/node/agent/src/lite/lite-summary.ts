/**
 * What every account of a machine may know. Each field is named here, so that a new field of the status stays private.
 * The objects and texts of problems are left out, because they can name users, paths and the output of programs.
 */
import { type LiteServices, type LiteSummary, type Reason, verdictOf } from '@hivemind/api/health'
import { rolesHeldBy } from '../membership/member-roles.ts'
import type { LocalNode } from '../status/local-node.ts'
import { metaOf, problemSummary, statusOf } from '../status/status.ts'

const DEADLINE_MS = 2_500
/**
 * Health rules whose texts are public, since they contain only numbers and node names. Of other rules, only the name is
 * shown.
 */
const PUBLIC_RULES: ReadonlySet<Reason['rule']> = new Set([
  'fenced',
  'joining',
  'repairing',
  'unreachable',
  'log-stalled',
  'few-voters',
  'incomplete',
  'stale'
])

export async function liteSummary(node: LocalNode): Promise<LiteSummary> {
  const problems = await problemSummary({ node, deadlineMs: DEADLINE_MS })
  const status = statusOf({ node })
  const {
    name,
    cluster,
    epoch,
    leader,
    appliedIndex,
    quorum,
    members,
    agent: { tickMs }
  } = status
  const { index, consistency, stale, ageMs, degraded, behind, shutOut } = metaOf({ node, tickMs })
  const { level, state, reasons } = verdictOf({ ...status, problems }, { stale, ageMs, behind })
  const { critical, warning } = problems
  const textOf = ({ rule, text }: Reason): string =>
    PUBLIC_RULES.has(rule)
      ? text
      : rule === 'no-quorum' && shutOut === true
        ? 'this node is shut out'
        : rule === 'problems'
          ? `problems: ${critical} critical, ${warning} warning`
          : rule.replace('-', ' ')
  return {
    status: {
      name,
      epoch,
      appliedIndex,
      cluster: cluster && { name: cluster.name },
      leader: leader && { name: leader.name },
      quorum: { voters: quorum.voters, reachable: quorum.reachable },
      members: { total: members.total, alive: members.alive, unreachable: members.unreachable },
      problems: { critical, warning },
      verdict: { level, state, reasons: reasons.map(one => ({ severity: one.severity, text: textOf(one) })) }
    },
    nodes: node.view().members.map(({ id, name, condition, stopped, shutOut, conditionTicks, raft, addresses }) => ({
      name,
      condition,
      stopped,
      sinceMs: conditionTicks * tickMs,
      raft,
      addresses: [...addresses],
      roles: rolesHeldBy(node.control(), id),
      ...(shutOut && { shutOut })
    })),
    meta: {
      epoch,
      index,
      consistency,
      stale,
      ageMs,
      degraded,
      leader: leader?.name ?? null,
      ...(behind && { behind }),
      ...(shutOut && { shutOut })
    }
  }
}

export const liteServices = async (node: LocalNode): Promise<LiteServices> =>
  await node.monitor.records.instances(DEADLINE_MS)
