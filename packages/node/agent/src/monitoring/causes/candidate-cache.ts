/** Problems are listed at every check, scrape and request. The graph is walked only when its inputs have changed. */
import { holdersOf, type JournalPosition } from '@hivemind/control'
import type { Kernel } from '@hivemind/kernel'
import { type ClusterProblem, SERVICES } from '@hivemind/role/protocol'
import { registrationsIn } from '../targets.ts'
import { candidatesOf } from './candidates.ts'
import { type Definitions, DependencyGraph, definitionsOf } from './graph.ts'
import type { Candidates } from './links.ts'

type Source = Pick<Kernel, 'control' | 'topics'>

interface Found {
  readonly inputs: string
  readonly graph: DependencyGraph
  readonly candidates: Candidates
}

export class CandidateCache {
  #defined: (JournalPosition & { readonly owners: string; readonly definitions: Definitions }) | null = null
  #found: Found | null = null

  find(source: Source, problems: readonly ClusterProblem[]): Found {
    const definitions = this.#definitions(source)
    const inputs = inputsOf(source, problems)
    if (this.#found?.inputs !== inputs) {
      const seen = { problems, registrations: registrationsIn(source), silent: null }
      const graph = new DependencyGraph(source.control, seen, { definitions })
      this.#found = { inputs, graph, candidates: candidatesOf(problems, graph) }
    }
    return this.#found
  }

  #definitions({ control }: Source): Definitions {
    const { changedResources: journal, kinds } = control
    const owners = [...kinds].map(([kind, { role }]) => `${kind} ${role}`).join()
    const known = this.#defined
    if (known?.journal === journal && known.count === journal.count && known.owners === owners) return known.definitions
    this.#defined = { journal, count: journal.count, owners, definitions: definitionsOf(control) }
    this.#found = null
    return this.#defined.definitions
  }
}

/** All that the ranking reads besides resources. The texts of problems are left out, since some have measurements. */
const inputsOf = ({ control, topics }: Source, problems: readonly ClusterProblem[]): string =>
  JSON.stringify([
    problems.map(({ cause, remedy, steps, ...rest }) => rest),
    [...control.roles.values()].map(role => [role.changedIndex, holdersOf(control, role)]),
    [...control.members.values()].map(({ name, tags }) => [name, tags]),
    [...control.secrets.values()].map(({ changedIndex }) => changedIndex),
    topics.get(SERVICES)?.sums.join()
  ])
