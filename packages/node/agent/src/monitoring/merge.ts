/**
 * Merges the reports of all nodes into the problems of the cluster, and links each problem to its cause, so that a dead
 * node is one incident and not a dozen. What a non-voter reports about other nodes, or about roles that it does not
 * hold, is ignored. Pure.
 */
import type { NodeId } from '@hivemind/base'
import { isSideIssue, SHIPPED_ROLES } from '@hivemind/catalogue'
import { type Control, fenceOf } from '@hivemind/control'
import type { ClusterProblem } from '@hivemind/role/protocol'
import { byUrgency, keyOf, type NodeProblem } from './finding.ts'

/** The problems that one node reports. `node` is null for problems that follow from the log. */
export interface Report { readonly node: string | null, readonly problems: readonly NodeProblem[] }

const NAMES_MAX = 16
const CLUSTER_PROBLEMS_MAX = 1_000

/** What an agent finds on its own node, and the kind of object that each type is about. */
const LOCAL_TYPES: ReadonlyMap<string, string> = new Map([
  ['running-out', 'node'], ['data-directory-fails', 'node'], ['clock-differs', 'node'], ['expires-soon', 'node'],
  ['programs-outdated', 'node'], ['address-lost', 'node'], ['default-route-lost', 'node'],
  ['disk-full', 'node'], ['https-closed', 'node'], ['more-problems', 'node'], ['process-failed', 'process'],
  ['role-failing', 'role'], ['role-not-ready', 'role'], ['problems-unknown', 'role'], ['entries-dropped', 'node'],
  ['open-files', 'node'], ['log-level-changed', 'node'], ['trace-on', 'node'], ['log-forged', 'node'],
  ['upgrade-unfinished', 'role'], ['role-looping', 'role'], ['node-copied', 'node'], ['disk-rolled-back', 'node']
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

/** Whether a node's problem is from or about a role that was disabled. It then ends without a delay. */
export function isOfDisabledRole ({ roles }: Pick<Control, 'roles'>, problem: Omit<NodeProblem, 'since'>): boolean {
  const { role, type, object } = problem
  if (role !== '') return !roles.has(role)
  return LOCAL_TYPES.get(type) === 'role' && !roles.has(object.slice('role/'.length))
}

/** The agents' own problems of security and backups. */
const ADMIN_TYPES: ReadonlySet<string> =
  new Set(['log-forged', 'split-cluster', 'unknown-voters', 'rotation-unfinished', 'recovery-key-unseen'])

const isAdminOnly = ({ role, type, object, adminOnly }: NodeProblem): boolean =>
  adminOnly === true || (role === '' && ADMIN_TYPES.has(type)) ||
  SHIPPED_ROLES.some(({ name, monitoring }) => monitoring?.adminOnly && (role === name || object === `role/${name}`))

/**
 * Merge equal problems of several nodes into one. The most urgent report gives the cause, and its node is listed first.
 */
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

/** Nodes and roles have many kinds of problems, but only these keep them from working. */
const OUTAGES: ReadonlySet<string> = new Set(['unreachable', 'no-holder', 'unserved', 'role-failing', 'role-not-ready'])

export const isRoleOutage = ({ role, type, object }: NodeProblem): boolean =>
  role === '' && object.startsWith('role/') && OUTAGES.has(type)

export const isNode = (object: string): boolean => object.startsWith('node/')

/** A role's problem about a node also depends on that node being up, unless the problem is about security. */
const dependenciesOf = ({ role, object, dependsOn = [], adminOnly }: ClusterProblem): readonly string[] =>
  role !== '' && isNode(object) && adminOnly !== true ? [object, ...dependsOn] : dependsOn

function canExplain ({ role, type, object, severity, muted, adminOnly }: ClusterProblem): boolean {
  if (isNode(object) || object.startsWith('role/')) return role === '' && OUTAGES.has(type)
  // A late backup of an application is not why that application is down.
  return (muted?.severity ?? severity) !== 'info' && adminOnly !== true && !isSideIssue(role, type)
}

const isCritical = ({ severity, muted }: ClusterProblem): boolean => (muted?.severity ?? severity) === 'critical'

/** A warning about some part of an application, such as a job that has failed, is not why its route is down. */
const isEnough = (cause: ClusterProblem, effect: ClusterProblem): boolean =>
  isCritical(cause) || !isCritical(effect) || dependenciesOf(effect).includes(cause.object)

/** A role that fails on one node does not explain what the same role finds on another. */
const isElsewhere = (cause: ClusterProblem, effect: ClusterProblem): boolean =>
  cause.object === `role/${effect.role}` && !cause.nodes.some(node => effect.nodes.includes(node)) &&
  [cause, effect].every(({ nodes, nodeCount }) => nodeCount > 0 && nodeCount === nodes.length)

/**
 * Set `causedBy`. Of several possible causes the worst is taken, and so a muted one only if there is no other. A link
 * that would close a circle is left out.
 */
export function withCauses (problems: readonly ClusterProblem[]): readonly ClusterProblem[] {
  const candidates = problems.filter(canExplain)
  const byObject = Map.groupBy(candidates, ({ object }) => object)
  // What depends on `app/shop` also depends on its part `app/shop/web`.
  const byWhole = Map.groupBy(candidates, ({ object }) => object.split('/', 2).join('/'))
  const causes = new Map<string, string>()
  const leadsTo = (from: string | undefined, to: string): boolean =>
    from !== undefined && (from === to || leadsTo(causes.get(from), to))
  return problems.map(problem => {
    const cause = dependenciesOf(problem).flatMap(object => byWhole.get(object) ?? byObject.get(object) ?? [])
      .filter(one => isEnough(one, problem) && !isElsewhere(one, problem))
      .sort(byUrgency).find(one => !leadsTo(keyOf(one), keyOf(problem)))
    if (cause === undefined) return problem
    causes.set(keyOf(problem), keyOf(cause))
    const { role, type, object } = cause
    return { ...problem, causedBy: { role, type, object } }
  })
}
