/**
 * The deployer's view has all watched rows. An unchanged row stays the same object, so it is parsed only once. Pure.
 */
import type { FeedRow, MemberRow, ResourceRow, RoleState, StateChanges, StateTracker } from '@hivemind/role'
import type { Config } from './config.ts'

export type View = RoleState & Config

export const trackState = (config: Config): StateTracker<View> => new RowTracker(config)

class RowTracker implements StateTracker<View> {
  readonly #config: Config
  readonly #members = new Map<string, MemberRow>()
  readonly #resources = new Map<string, ResourceRow>()
  readonly #feeds = new Map<string, FeedRow>()
  /** Facts change every second, and resources rarely. Keeping the same list lets `Snapshot` reuse its indexes. */
  #rows: readonly ResourceRow[] | null = null
  #capabilities: readonly string[] = []
  #view: View | null = null

  constructor(config: Config) {
    this.#config = config
  }

  apply({ members, resources, feeds, capabilities }: StateChanges): void {
    this.#capabilities = capabilities ?? this.#capabilities
    this.#view = null
    if (resources.put.length + resources.drop.length > 0) this.#rows = null
    for (const id of members.drop) this.#members.delete(id)
    for (const id of resources.drop) this.#resources.delete(id)
    for (const { topic, origin } of feeds.drop) this.#feeds.delete(`${topic}/${origin}`)
    for (const row of members.put) this.#members.set(row.id, row)
    for (const row of resources.put) this.#resources.set(row.id, row)
    for (const row of feeds.put) this.#feeds.set(`${row.topic}/${row.origin}`, row)
  }

  view({ self, degraded }: Pick<RoleState, 'self' | 'degraded'>): View {
    if (this.#view?.degraded === degraded) return this.#view
    this.#rows ??= [...this.#resources.values()]
    this.#view = {
      self,
      degraded,
      resources: this.#rows,
      members: [...this.#members.values()],
      feeds: [...this.#feeds.values()],
      capabilities: this.#capabilities,
      ...this.#config
    }
    return this.#view
  }
}
