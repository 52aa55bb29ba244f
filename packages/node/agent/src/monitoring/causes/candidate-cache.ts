/** Problems are listed at every check, scrape and request. The graph is walked only when its inputs have changed. */
import { type Control, holdersOf } from '@hivemind/control'
import type { Kernel } from '@hivemind/kernel'
import { type ClusterProblem, SERVICES } from '@hivemind/role/protocol'
import { registrationsIn } from '../targets.ts'
import { candidatesOf } from './candidates.ts'
import { DependencyGraph } from './graph.ts'
import type { Candidates } from './links.ts'

type Source = Pick<Kernel, 'control' | 'topics'>

interface Found {
  readonly resources: Control['resources']
  readonly inputs: string
  readonly graph: DependencyGraph
  readonly candidates: Candidates
}

export class CandidateCache {
  #found: Found | null = null

  find(source: Source, problems: readonly ClusterProblem[]): Found {
    const { resources } = source.control
    const inputs = inputsOf(source, problems)
    if (this.#found?.inputs !== inputs || this.#found.resources !== resources) {
      const seen = { problems, registrations: registrationsIn(source), silent: null }
      const graph = new DependencyGraph(source.control, seen)
      this.#found = { resources, inputs, graph, candidates: candidatesOf(problems, graph) }
    }
    return this.#found
  }
}

/** All that the ranking reads. The texts of problems are left out, since some have measurements. */
const inputsOf = ({ control, topics }: Source, problems: readonly ClusterProblem[]): string =>
  JSON.stringify([
    problems.map(({ cause, remedy, steps, ...rest }) => rest),
    control.changedResources.count,
    [...control.kinds].map(([kind, { role }]) => [kind, role]),
    [...control.roles.values()].map(role => [role.changedIndex, holdersOf(control, role)]),
    [...control.members.values()].map(({ name, tags }) => [name, tags]),
    [...control.secrets.values()].map(({ changedIndex }) => changedIndex),
    topics.get(SERVICES)?.sums.join()
  ])
