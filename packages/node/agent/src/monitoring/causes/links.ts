/**
 * Sets `causedBy`, so that a dead node is one incident and not a dozen. Pure.
 *
 * The links that problems state in `dependsOn` are set first, because mutes spread along them. Then each problem is led
 * to the cause that `why` ranks first. Such a link is only inferred, and may be wrong, so it silences nothing.
 */
import type { ClusterProblem } from '@hivemind/role/protocol'
import { byUrgency, keyOf } from '../finding.ts'

/** For the key of each problem, the listed problems that explain it, the most likely first. */
export type Candidates = ReadonlyMap<string, ReadonlyArray<{ readonly key: string; readonly isStated: boolean }>>

interface Link {
  readonly cause: ClusterProblem
  readonly isStated: boolean
}

/** Problems that form trees under their causes. It offers no link that would close a circle. */
class Forest {
  readonly #problems: ReadonlyMap<string, ClusterProblem>
  readonly #causes: Map<string, string | undefined>
  readonly #candidates: Candidates

  constructor(problems: readonly ClusterProblem[], candidates: Candidates) {
    this.#problems = new Map(problems.map(one => [keyOf(one), one]))
    this.#causes = new Map(problems.map(one => [keyOf(one), one.causedBy && keyOf(one.causedBy)]))
    this.#candidates = candidates
  }

  leadsTo(effect: ClusterProblem, cause: ClusterProblem): boolean {
    const wanted = keyOf(cause)
    let key: string | undefined = keyOf(effect)
    while (key !== undefined && key !== wanted) key = this.#causes.get(key)
    return key === wanted
  }

  possibleLinks(effect: ClusterProblem): readonly Link[] {
    return (this.#candidates.get(keyOf(effect)) ?? []).flatMap(({ key, isStated }) => {
      const cause = this.#problems.get(key)
      return cause === undefined || this.leadsTo(cause, effect) ? [] : { cause, isStated }
    })
  }

  link(effect: ClusterProblem, { cause, isStated }: Link): ClusterProblem {
    const { role, type, object } = cause
    this.#causes.set(keyOf(effect), keyOf(cause))
    return { ...effect, causedBy: { role, type, object }, ...(!isStated && { isCauseInferred: true }) }
  }
}

/** Of several stated causes the worst is taken, so that a mute spreads only if no other cause is left. */
export function withStatedLinks(
  problems: readonly ClusterProblem[],
  candidates: Candidates
): readonly ClusterProblem[] {
  const forest = new Forest(problems, candidates)
  return problems.map(problem => {
    const [worst] = forest
      .possibleLinks(problem)
      .filter(({ isStated }) => isStated)
      .sort((one, other) => byUrgency(one.cause, other.cause))
    return worst === undefined ? problem : forest.link(problem, worst)
  })
}

/** A stated link stays if it already leads to the best cause, or if a mute has spread along it. */
export function withBestLinks(problems: readonly ClusterProblem[], candidates: Candidates): readonly ClusterProblem[] {
  const forest = new Forest(problems, candidates)
  return problems.map(problem => {
    if (problem.muted !== undefined && problem.muted.by !== 'order') return problem
    const links = forest.possibleLinks(problem)
    const best = links.find(({ cause }) => cause.muted === undefined) ?? links[0]
    return best === undefined || forest.leadsTo(problem, best.cause) ? problem : forest.link(problem, best)
  })
}
