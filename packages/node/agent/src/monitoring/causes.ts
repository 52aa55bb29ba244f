/** Finds the problem that explains another, so that a dead node is one incident and not a dozen. Pure. */
import type { ClusterProblem } from '@hivemind/role/protocol'
import { byUrgency, keyOf } from './finding.ts'

/** Nodes and roles have many kinds of problems, but only these keep them from working. */
const OUTAGES: ReadonlySet<string> = new Set(['unreachable', 'no-holder', 'unserved', 'role-failing', 'role-not-ready'])

export const isNode = (object: string): boolean => object.startsWith('node/')

/** What a role says about a node that is down follows from that, unless it is a matter of security. */
const dependenciesOf = ({ role, object, dependsOn = [], adminOnly }: ClusterProblem): readonly string[] =>
  role !== '' && isNode(object) && adminOnly !== true ? [object, ...dependsOn] : dependsOn

function canExplain ({ role, type, object, severity, muted, adminOnly }: ClusterProblem): boolean {
  if (isNode(object) || object.startsWith('role/')) return role === '' && OUTAGES.has(type)
  // A late backup of an application is not why that application is down.
  return (muted?.severity ?? severity) !== 'info' && adminOnly !== true
}

const isCritical = ({ severity, muted }: ClusterProblem): boolean => (muted?.severity ?? severity) === 'critical'

/** A warning about some part of an application, such as a job that has failed, is not why its route is down. */
const isEnough = (cause: ClusterProblem, effect: ClusterProblem): boolean =>
  isCritical(cause) || !isCritical(effect) || dependenciesOf(effect).includes(cause.object)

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
      .sort(byUrgency).find(one => isEnough(one, problem) && !leadsTo(keyOf(one), keyOf(problem)))
    if (cause === undefined) return problem
    causes.set(keyOf(problem), keyOf(cause))
    const { role, type, object } = cause
    return { ...problem, causedBy: { role, type, object } }
  })
}
