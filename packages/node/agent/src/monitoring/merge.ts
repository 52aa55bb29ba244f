/**
 * Merges the reports of all nodes into the problems of the cluster. What a non-voter reports about other nodes, or
 * about roles that it does not hold, is ignored. Pure.
 */
import type { NodeId } from '@hivemind/base'
import { declaredProblem, SHIPPED_ROLES, shippedRoleOf } from '@hivemind/catalogue'
import { type Control, fenceOf } from '@hivemind/control'
import type { ClusterProblem } from '@hivemind/role/protocol'
import { VERSION } from '../version.ts'
import { byUrgency, keyOf, type NodeProblem } from './finding.ts'
import { finding } from './problem-types/index.ts'

/** The problems that one node reports. `node` is null for problems that follow from the log. */
export interface Report {
  readonly node: string | null
  readonly problems: readonly NodeProblem[]
}

const NAMES_MAX = 16
const CLUSTER_PROBLEMS_MAX = 1_000

/** Whether a node can know about a problem. One that was broken into must not speak for other nodes or roles. */
export function mayReport(
  control: Pick<Control, 'roles' | 'grants' | 'members' | 'voters'>,
  node: NodeId,
  { role, type, object }: NodeProblem
): boolean {
  if (control.voters.includes(node)) return true
  if (role !== '') return fenceOf(control, role, node) !== null
  const [kind = '', name = ''] = object.split('/')
  const declared = declaredProblem('', type)
  if (declared?.reporter !== 'own-node' || !declared.about.includes(kind)) return false
  if (kind === 'role') return fenceOf(control, name, node) !== null
  return kind === 'process' || (kind === 'node' && name === control.members.get(node)?.name)
}

/** Whether a node's problem is from or about a role that was disabled. It then ends without a delay. */
export function isOfDisabledRole({ roles }: Pick<Control, 'roles'>, problem: Omit<NodeProblem, 'since'>): boolean {
  const { role, type, object } = problem
  if (role !== '') return !roles.has(role)
  const [kind, name = ''] = object.split('/')
  return declaredProblem('', type)?.reporter === 'own-node' && kind === 'role' && !roles.has(name)
}

/** Whether a role reports about the cluster, another role, or a node that does not say so itself. */
function isAboutOthers({ role, object, nodes }: ClusterProblem): boolean {
  const [kind, name = ''] = object.split('/')
  return (
    role !== '' &&
    (kind === 'cluster' || (kind === 'role' && name !== role) || (kind === 'node' && !nodes.includes(name)))
  )
}

/** Whether the voters report a type of a role's own, because no node holds that role. */
const standsForUnserved = ({ role, type, object }: ClusterProblem): boolean =>
  role === '' &&
  SHIPPED_ROLES.some(
    ({ name, monitoring }) => object === `role/${name}` && monitoring?.serves?.some(one => one.problem?.type === type)
  )

/**
 * Give a problem the traits that this release declares for its type. Its report may lack them, or come from a node that
 * was broken into. Only a team's role is taken at its word, because the catalogue does not have its types.
 * No role declares others down or silent, because that would mute their problems, or keep them from ending.
 */
export function withTraits({ roles }: Pick<Control, 'roles'>, problem: ClusterProblem): ClusterProblem {
  const { impact, hidesOthers, ...plain } = problem
  const { role, type, object } = problem
  // The SDK raises this type in the name of any role.
  const owner = type === 'more-problems' ? '' : role
  const source = roles.get(owner)?.source
  const isOfTeam = source !== undefined && shippedRoleOf(owner, source) === undefined
  const traits = isOfTeam ? problem : declaredProblem(owner, type)
  const isAdminOnly =
    traits?.adminOnly === true ||
    SHIPPED_ROLES.some(({ name, monitoring }) => monitoring?.adminOnly && (role === name || object === `role/${name}`))
  const isOwn = !isAboutOthers(problem)
  const isSilent = traits?.hidesOthers === true || standsForUnserved(problem)
  return {
    ...plain,
    ...(traits?.impact && (isOwn || traits.impact === 'aside') && { impact: traits.impact }),
    ...(isOwn && isSilent && { hidesOthers: true }),
    ...(isAdminOnly && { adminOnly: true })
  }
}

/**
 * Merge equal problems of several nodes into one. The most urgent report gives the cause, and its node is listed first.
 */
export function mergeProblems(reports: readonly Report[]): readonly ClusterProblem[] {
  const all = reports.flatMap(({ node, problems }) => problems.map(problem => ({ node, problem })))
  const merged = [...Map.groupBy(all, ({ problem }) => keyOf(problem)).values()]
    .flatMap(equal => {
      const sorted = equal.toSorted((one, other) => byUrgency(one.problem, other.problem))
      const nodes = [...new Set(sorted.flatMap(({ node }) => node ?? []))]
      const since = equal.reduce((first, { problem }) => Math.min(first, problem.since), Infinity)
      const rights = equal.some(({ problem }) => problem.adminOnly === true) && { adminOnly: true }
      return sorted.slice(0, 1).map(({ problem }) => ({
        ...problem,
        ...rights,
        since,
        nodes: nodes.slice(0, NAMES_MAX),
        nodeCount: nodes.length
      }))
    })
    .sort(byUrgency)
  const next = merged[CLUSTER_PROBLEMS_MAX]
  if (next === undefined) return merged
  const rest = { owner: 'the cluster', count: merged.length - CLUSTER_PROBLEMS_MAX, severity: next.severity }
  const more = { ...finding('more-problems', 'cluster', rest), since: next.since, nodes: [], nodeCount: 0 }
  return [...merged.slice(0, CLUSTER_PROBLEMS_MAX), more]
}

/** Each holder reports for its role that the upgrade is not finished, but a single command finishes it for all. */
export function withOneUpgrade(problems: readonly ClusterProblem[]): readonly ClusterProblem[] {
  const ofRoles = problems.filter(({ role, type }) => role === '' && type === 'upgrade-unfinished')
  const [first] = ofRoles
  if (first === undefined) return problems
  const roles = ofRoles.map(({ object }) => object.slice('role/'.length))
  // It names no sender, so it takes neither words nor a severity from one.
  const own = finding('upgrade-unfinished', 'cluster', { roles, version: VERSION })
  const ofCluster = { ...own, since: first.since, nodes: [], nodeCount: 0 }
  return [...problems.filter(one => !ofRoles.includes(one)), ofCluster].sort(byUrgency)
}

export const isRoleOutage = ({ role, type, object }: NodeProblem): boolean =>
  role === '' && object.startsWith('role/') && declaredProblem('', type)?.impact === 'outage'
