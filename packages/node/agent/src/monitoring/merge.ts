/**
 * Merges what the nodes report into the problems of the cluster. Pure.
 *
 * What a non-voter reports about other nodes, or about roles that it does not hold, is ignored.
 */
import type { NodeId } from '@hivemind/base'
import { SHIPPED_ROLES } from '@hivemind/catalogue'
import { type Control, fenceOf } from '@hivemind/control'
import type { ClusterProblem } from '@hivemind/role/protocol'
import { byUrgency, keyOf, type NodeProblem } from './finding.ts'

/** `node` is null for what follows from the log. */
export interface Report { readonly node: string | null, readonly problems: readonly NodeProblem[] }

const NAMES_MAX = 16
const CLUSTER_PROBLEMS_MAX = 1_000

/** What an agent finds on its own node, and the kind of object that each type is about. */
const LOCAL_TYPES: ReadonlyMap<string, string> = new Map([
  ['disk-full', 'node'], ['https-closed', 'node'], ['more-problems', 'node'], ['process-failed', 'process'],
  ['role-failing', 'role'], ['role-not-ready', 'role'], ['problems-unknown', 'role'], ['entries-dropped', 'node'],
  ['open-files', 'node'], ['log-level-changed', 'node'], ['trace-on', 'node'], ['log-forged', 'node'],
  ['upgrade-unfinished', 'role']
])

/** Whether a node can know about a problem. One that was broken into must not speak for other nodes or roles. */
export function mayReport (
  control: Pick<Control, 'roles' | 'grants' | 'members' | 'voters'>, node: NodeId, { role, type, object }: NodeProblem
): boolean {
  if (control.voters.includes(node)) return true
  if (role !== '') return fenceOf(control, role, node) !== null
  const [kind, name = ''] = object.split('/')
  if (kind !== LOCAL_TYPES.get(type)) return false
  return kind === 'role'
    ? fenceOf(control, name, node) !== null
    : kind !== 'node' || name === control.members.get(node)?.name
}

/** The agents' own problems of security and backups. */
const ADMIN_TYPES: ReadonlySet<string> =
  new Set(['log-forged', 'split-cluster', 'unknown-voters', 'rotation-unfinished', 'recovery-key-unseen'])

const isAdminOnly = ({ role, type, object, adminOnly }: NodeProblem): boolean =>
  adminOnly === true || (role === '' && ADMIN_TYPES.has(type)) ||
  SHIPPED_ROLES.some(({ name, monitoring }) => monitoring?.adminOnly && (role === name || object === `role/${name}`))

/** Of equal problems the worst one gives the cause, and its node is named first. */
export function mergeProblems (reports: readonly Report[]): readonly ClusterProblem[] {
  const all = reports.flatMap(({ node, problems }) => problems.map(problem => ({ node, problem })))
  const merged = [...Map.groupBy(all, ({ problem }) => keyOf(problem)).values()].flatMap(equal => {
    const sorted = equal.toSorted((one, other) => byUrgency(one.problem, other.problem))
    const nodes = [...new Set(sorted.flatMap(({ node }) => node ?? []))]
    const since = equal.reduce((first, { problem }) => Math.min(first, problem.since), Infinity)
    const rights = equal.some(({ problem }) => isAdminOnly(problem)) && { adminOnly: true }
    return sorted.slice(0, 1).map(({ problem }) =>
      ({ ...problem, ...rights, since, nodes: nodes.slice(0, NAMES_MAX), nodeCount: nodes.length }))
  }).sort(byUrgency)
  const next = merged[CLUSTER_PROBLEMS_MAX]
  return next === undefined ? merged : [...merged.slice(0, CLUSTER_PROBLEMS_MAX), {
    role: '', type: 'more-problems', object: 'cluster', severity: next.severity, since: next.since, nodes: [],
    nodeCount: 0, cause: `the cluster has ${merged.length - CLUSTER_PROBLEMS_MAX} more problems than are listed`,
    remedy: 'Repair the listed ones. The lists of the roles show all.'
  }]
}
