/**
 * Names the drain in the errors that begin while it moves a service. They keep their severity and their alert, because
 * users are affected all the same. The role `placement` reports the pauses, which are not listed by themselves. Pure.
 */
import { remedyText, step } from '@hivemind/base'
import { mayFollowPause } from '@hivemind/catalogue'
import type { ClusterProblem } from '@hivemind/role/protocol'
import { keyOf } from '../finding.ts'
import type { DependencyGraph } from './graph.ts'

type Graph = Pick<DependencyGraph, 'dependencies'>

/** A drain may also move the role `placement`, whose new holder then sees the pause this much later. */
const HANDOVER_MS = 10_000

/**
 * All that the object of a problem needs. An application that runs and answers with errors may also lack a database
 * that its file does not mention, whereas a crash is put down only to a stated dependency.
 */
function needsOf({ object, type }: ClusterProblem, graph: Graph): ReadonlySet<string> {
  const needed = new Set([object])
  for (const one of needed) {
    for (const next of graph.dependencies(one, false))
      if (next.type === 'part' || (next.type === 'related' && type === 'server-errors')) needed.add(next.on)
  }
  // A guest that fails on its new node is itself at fault.
  if (type === 'guest-fails') needed.delete(object)
  return needed
}

function pauseBehind(
  problem: ClusterProblem,
  pauses: readonly ClusterProblem[],
  graph: Graph
): ClusterProblem | undefined {
  const earlier = pauses.filter(({ since }) => since <= problem.since + HANDOVER_MS)
  if (earlier.length === 0 || !mayFollowPause(problem)) return undefined
  const needed = needsOf(problem, graph)
  return earlier.find(({ object }) => needed.has(object))
}

function withPause(problem: ClusterProblem, pause: ClusterProblem): ClusterProblem {
  const stepsOf = ({ steps, remedy }: ClusterProblem) => steps ?? [step(remedy)]
  const steps = [...stepsOf(pause), step('If it lasts:'), ...stepsOf(problem)]
  return { ...problem, cause: `${pause.cause}, and since then: ${problem.cause}`, remedy: remedyText(steps), steps }
}

export class DrainErrors {
  /** The pause behind each listed problem. A quiet route has its errors listed for minutes after that pause. */
  #known = new Map<string, ClusterProblem>()

  /**
   * @param graph - needed only while there are pauses
   * @returns the same problems. One that stands below another cause is left as it is
   */
  explain(
    problems: readonly ClusterProblem[],
    pauses: readonly ClusterProblem[],
    graph: Graph | undefined
  ): readonly ClusterProblem[] {
    const idOf = (problem: ClusterProblem): string => `${keyOf(problem)} ${problem.since}`
    this.#known = new Map(
      problems.flatMap(problem => {
        const pause = this.#known.get(idOf(problem)) ?? (graph && pauseBehind(problem, pauses, graph))
        return pause === undefined ? [] : [[idOf(problem), pause] as const]
      })
    )
    return problems.map(problem => {
      const pause = this.#known.get(idOf(problem))
      return pause === undefined || problem.causedBy !== undefined ? problem : withPause(problem, pause)
    })
  }
}
