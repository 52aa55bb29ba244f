/**
 * The cluster as a deployer's token sees it: only its own applications. Handlers compute their answers from this view,
 * and do not filter finished ones, so that no count, order or suggestion tells of anything else.
 */
import { coversApp, hivemind, remedyText, step, type TokenScope } from '@hivemind/base'
import { APPLICATION_KINDS, applicationOf, SHIPPED_ROLES } from '@hivemind/catalogue'
import { resourcesOfKind } from '@hivemind/control'
import type { ClusterProblem } from '@hivemind/role/protocol'
import { type Entry, History, type HistorySource, resourceOf } from '../../history/history.ts'
import { candidatesOf } from '../../monitoring/causes/candidates.ts'
import { Definitions } from '../../monitoring/causes/definitions.ts'
import { DependencyGraph, type Observations } from '../../monitoring/causes/graph.ts'
import { withBestLinks, withStatedLinks } from '../../monitoring/causes/links.ts'
import type { EndedEpisode } from '../../monitoring/problem-history.ts'
import type { Applied } from '../../status/local-node.ts'

const ASK_ADMIN = [step('Ask an admin to run: ', hivemind`problems`)]
/** The errors of backups have the address of the repository. */
const WITHHELD = { cause: 'its details are not shown to this token', remedy: remedyText(ASK_ADMIN), steps: ASK_ADMIN }
const isWithheld = (role: string): boolean =>
  SHIPPED_ROLES.some(({ name, monitoring }) => name === role && monitoring?.adminOnly === true)

export class ScopedView {
  /** The state with only the resources of these applications, and without secrets. */
  readonly control: Applied
  readonly #scope: TokenScope
  /** They also have the objects that are no resources, such as the service behind a route. */
  readonly #definitions: Definitions

  constructor(scope: TokenScope, control: Applied) {
    const own = APPLICATION_KINDS.flatMap(kind => resourcesOfKind(control, kind)).filter(one =>
      coversApp(scope, applicationOf(one))
    )
    this.control = { ...control, resources: new Map(own.map(one => [one.id, one])), secrets: new Map() }
    this.#scope = scope
    this.#definitions = Definitions.of(this.control)
  }

  /** @param object - as problems name it, such as `app/shop/web` */
  readonly has = (object: string): boolean =>
    this.#definitions.resource(object) !== undefined ||
    this.#definitions.linked.has(object) ||
    coversApp(this.#scope, /^app\/([^/]+)/.exec(object)?.[1])

  /** Their causes are found again, because the best one in the cluster may be outside this view. */
  problems(all: readonly ClusterProblem[]): readonly ClusterProblem[] {
    const problems = this.#visible(all)
    const candidates = candidatesOf(problems, this.graph({ problems, registrations: null }))
    return withBestLinks(withStatedLinks(problems, candidates), candidates)
  }

  graph({ problems, registrations }: Omit<Observations, 'silent'>): DependencyGraph {
    const seen = { problems: this.#visible(problems), registrations, silent: null }
    return new DependencyGraph(this.control, seen, { isVisible: this.has })
  }

  #visible(all: readonly ClusterProblem[]): readonly ClusterProblem[] {
    const own = all.filter(({ object }) => this.has(object))
    return own.map(({ dependsOn, causedBy, isCauseInferred, muted, ...problem }) => ({
      ...problem,
      ...(isWithheld(problem.role) && WITHHELD),
      ...(dependsOn && { dependsOn: dependsOn.filter(this.has) }),
      ...(muted && { muted: muted.by === 'order' ? muted : { ...muted, reason: 'its cause is known' } })
    }))
  }

  /** A route may have belonged to another application before, so what ended before its creation is left out. */
  ended(all: readonly EndedEpisode[]): readonly EndedEpisode[] {
    return all
      .filter(
        ({ object, endedAt }) => this.has(object) && endedAt >= (this.#definitions.resource(object)?.createdAt ?? 0)
      )
      .map(one => (isWithheld(one.role) ? { ...one, cause: WITHHELD.cause } : one))
  }

  history(node: HistorySource): History {
    return new ScopedHistory(node, this.#scope, this.control)
  }
}

/** @returns undefined for a caller who sees the whole cluster */
export const scopedViewOf = (scope: TokenScope | undefined, control: Applied): ScopedView | undefined =>
  scope && new ScopedView(scope, control)

/** A log that has only the writes of these applications' resources, so a chain of causes ends where it leaves them. */
class ScopedHistory extends History {
  readonly #whole: History
  readonly #scope: TokenScope

  constructor(node: HistorySource, scope: TokenScope, control: Applied) {
    super({
      control: () => control,
      view: () => node.view(),
      readLog: async (from, limit) => await node.readLog(from, limit),
      firstIndex: () => node.firstIndex(),
      readableIndex: () => node.readableIndex(),
      objects: node.objects
    })
    this.#whole = new History(node)
    this.#scope = scope
  }

  override async entry(index: number): Promise<Entry | null> {
    const entry = await this.#whole.entry(index)
    const written = entry?.type === 'resource-removed' ? await this.#whole.before(entry) : entry
    if (written?.type !== 'resource-created' && written?.type !== 'resource-changed') return null
    const { kind } = await this.#whole.resource(resourceOf(written))
    return coversApp(this.#scope, applicationOf({ ...written.body, kind })) ? entry : null
  }
}
