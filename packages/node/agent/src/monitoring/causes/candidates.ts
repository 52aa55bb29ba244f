/** Turns the ranking, which is about objects, into the possible causes of each problem. Pure. */
import type { ClusterProblem } from '@hivemind/role/protocol'
import { keyOf } from '../finding.ts'
import { beganAfter } from './alibis.ts'
import { type DependencyGraph, isTunnel, subjectOf } from './graph.ts'
import type { Candidates } from './links.ts'
import { diagnose, isElsewhere, isStatedCause, PREEXISTING_MS, type Suspect } from './ranking.ts'

/** Further inferred causes would matter only if all of these were muted, or closed a circle. */
const INFERRED_MAX = 8

export function candidatesOf(problems: readonly ClusterProblem[], graph: DependencyGraph): Candidates {
  return new Map(
    [...Map.groupBy(problems, ({ object }) => object)].flatMap(([object, ofObject]) => {
      const { suspects } = diagnose(subjectOf(object), graph)
      const named = new Set(ofObject.flatMap(({ dependsOn = [] }) => dependsOn))
      return ofObject.map(problem => {
        const effect = { ...problem, severity: problem.muted?.severity ?? problem.severity }
        // The tunnel that splits a network is not why a firewall drops the packets of that network.
        const isOfSibling = ({ path: [, next = ''] }: Suspect): boolean =>
          (named.has(next) || isTunnel(next)) && effect.dependsOn?.includes(next) !== true
        const listed = suspects.filter((one): one is Suspect & { role: string } => one.role !== undefined)
        const inferred = listed
          .filter(one => mayInfer(one, effect) && !isOfSibling(one) && !beganAfter(one, effect, graph))
          .slice(0, INFERRED_MAX)
        return [
          keyOf(problem),
          listed.flatMap(one => {
            const isStated = isStatedCause(one, effect)
            return isStated || inferred.includes(one) ? { key: keyOf(one), isStated } : []
          })
        ] as const
      })
    })
  )
}

/** What keeps an object from working does not explain each of its problems, such as its kept disks. */
function mayInfer(cause: Suspect, effect: ClusterProblem): boolean {
  const { object, severity, impact, adminOnly, since, nodes, nodeCount } = effect
  // The problems of one object are independent, except for a warning of what has now happened.
  if (subjectOf(cause.object) === subjectOf(object)) return cause.type === 'disk-full' && effect.type === 'running-out'
  // The kernel has stated the reason for the kill.
  if (effect.type === 'out-of-memory') return false
  if (!cause.isLikely || isElsewhere(cause, effect)) return false
  if (severity === 'info' || impact === 'aside' || (adminOnly === true && impact !== 'outage')) return false
  if (since < (cause.since ?? since) - PREEXISTING_MS) return false
  // A role depends on all its nodes, but fails on one of them for a reason on that node.
  return !object.startsWith('role/') || nodeCount === 0 || nodes.some(node => cause.path.includes(`node/${node}`))
}
