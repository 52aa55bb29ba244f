/**
 * State trackers turn changes of the state into the view of a role. Most roles have a `select` function, which gets all
 * rows after each change. One with a large state has a tracker, so that a change costs what it touches.
 */
import type { FeedRow, MemberRow, ResourceRow, RoleState, Self, StateChanges } from './state.ts'

export interface StateTracker<View> {
  /** Take changes. Many rows come in several parts. */
  apply: (changes: StateChanges) => void
  /** The state is complete. @returns the view; the same object as before when nothing changed that matters */
  view: (state: Pick<RoleState, 'self' | 'degraded'>) => View
}

/** Keeps all rows, and selects the view from them. Views are compared as JSON. */
export class SelectingTracker implements StateTracker<unknown> {
  readonly #select: (state: RoleState) => unknown
  readonly #members = new Map<string, MemberRow>()
  readonly #resources = new Map<string, ResourceRow>()
  readonly #feeds = new Map<string, FeedRow>()
  #capabilities: readonly string[] = []
  #lineage: string | undefined
  #view: { readonly text: string, readonly value: unknown } | null = null

  constructor (select: (state: RoleState) => unknown) { this.#select = select }

  apply ({ members, resources, feeds, capabilities, lineage }: StateChanges): void {
    this.#lineage = lineage ?? this.#lineage
    this.#capabilities = capabilities ?? this.#capabilities
    for (const id of members.drop) this.#members.delete(id)
    for (const id of resources.drop) this.#resources.delete(id)
    for (const { topic, origin } of feeds.drop) this.#feeds.delete(`${topic}/${origin}`)
    for (const row of members.put) this.#members.set(row.id, row)
    for (const row of resources.put) this.#resources.set(row.id, row)
    for (const row of feeds.put) this.#feeds.set(`${row.topic}/${row.origin}`, row)
  }

  view ({ self, degraded }: Pick<RoleState, 'self' | 'degraded'>): unknown {
    const value = this.#select({
      self, degraded, members: [...this.#members.values()], resources: [...this.#resources.values()],
      feeds: [...this.#feeds.values()], capabilities: this.#capabilities,
      ...this.#lineage !== undefined && { lineage: this.#lineage }
    })
    const text = JSON.stringify(value) ?? 'null'
    if (this.#view?.text !== text) this.#view = { text, value }
    return this.#view.value
  }
}

/** The present view; null when the role cannot select one. */
export function viewIfAny (tracker: StateTracker<unknown>, self: Self): unknown {
  try {
    return tracker.view({ self, degraded: false })
  } catch { return null }
}
