/**
 * State trackers turn changes of the state into the view of a role. Most roles have a `select` function, which gets all
 * rows after each change. A role with thousands of resources uses `trackResources` or a tracker of its own, so that a
 * change costs the same however many there are.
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
  #view: { readonly text: string; readonly value: unknown } | null = null

  constructor(select: (state: RoleState) => unknown) {
    this.#select = select
  }

  apply({ members, resources, feeds, capabilities, lineage }: StateChanges): void {
    this.#lineage = lineage ?? this.#lineage
    this.#capabilities = capabilities ?? this.#capabilities
    for (const id of members.drop) this.#members.delete(id)
    for (const id of resources.drop) this.#resources.delete(id)
    for (const { topic, origin } of feeds.drop) this.#feeds.delete(`${topic}/${origin}`)
    for (const row of members.put) this.#members.set(row.id, row)
    for (const row of resources.put) this.#resources.set(row.id, row)
    for (const row of feeds.put) this.#feeds.set(`${row.topic}/${row.origin}`, row)
  }

  view({ self, degraded }: Pick<RoleState, 'self' | 'degraded'>): unknown {
    const value = this.#select({
      self,
      degraded,
      members: [...this.#members.values()],
      resources: [...this.#resources.values()],
      feeds: [...this.#feeds.values()],
      capabilities: this.#capabilities,
      ...(this.#lineage !== undefined && { lineage: this.#lineage })
    })
    const text = JSON.stringify(value) ?? 'null'
    if (this.#view?.text !== text) this.#view = { text, value }
    return this.#view.value
  }
}

/** The present view; null when the role cannot select one. */
export function viewIfAny(tracker: StateTracker<unknown>, self: Self): unknown {
  try {
    return tracker.view({ self, degraded: false })
  } catch {
    return null
  }
}

/** How a resource differs from an earlier view. */
export interface ChangedResource {
  readonly id: string
  /** The resource now; null when it was removed. */
  readonly now: ResourceRow | null
  /** The resource in the earlier view; null when it is new. */
  readonly before: ResourceRow | null
}

/** The resources that a role watches. */
export interface TrackedResources {
  /** The newest state of all resources by id, also when there is a newer view than this one. */
  readonly all: ReadonlyMap<string, ResourceRow>
  /** What changed from an earlier view, such as `context.before`, until now. Since null, all resources are new. */
  readonly changedSince: (earlier: TrackedResources | null) => readonly ChangedResource[]
}

/** Use it as `track: trackResources`. */
export const trackResources = (): StateTracker<TrackedResources> => new ResourceTracker()

class ResourceTracker implements StateTracker<TrackedResources> {
  readonly #all = new Map<string, ResourceRow>()
  /** Changes that no view contains yet, since they may be incomplete. */
  #pending: Array<StateChanges['resources']> = []
  #view = new View(this.#all)

  apply({ resources }: StateChanges): void {
    if (resources.put.length + resources.drop.length > 0) this.#pending.push(resources)
  }

  view(): TrackedResources {
    if (this.#pending.length === 0) return this.#view
    const changes: Changes = new Map()
    for (const { put, drop } of this.#pending) {
      for (const id of drop) this.#change(changes, id, null)
      for (const row of put) this.#change(changes, row.id, row)
    }
    this.#pending = []
    const next = new View(this.#all)
    this.#view.next = { view: next, changes }
    this.#view = next
    return next
  }

  #change(changes: Changes, id: string, now: ResourceRow | null): void {
    addChange(changes, { id, now, before: this.#all.get(id) ?? null })
    if (now === null) this.#all.delete(id)
    else this.#all.set(id, now)
  }
}

type Changes = Map<string, ChangedResource>

/** Add a later change of the same resource to an earlier one. */
function addChange(changes: Changes, { id, now, before }: ChangedResource): void {
  const first = changes.get(id)
  const since = first === undefined ? before : first.before
  if (now === null && since === null) changes.delete(id)
  else changes.set(id, { id, now, before: since })
}

/** Each view knows the next one, not the one before it: so views that the role no longer holds are freed. */
class View implements TrackedResources {
  readonly all: ReadonlyMap<string, ResourceRow>
  next: { readonly view: View; readonly changes: Changes } | null = null

  constructor(all: ReadonlyMap<string, ResourceRow>) {
    this.all = all
  }

  changedSince(earlier: TrackedResources | null): readonly ChangedResource[] {
    return earlier instanceof View
      ? earlier.#changesUntilNow()
      : [...this.all].map(([id, now]) => ({ id, now, before: null }))
  }

  /** Joins the steps to the newest view to one, so that a `reconcile` that fails for long needs no more memory. */
  #changesUntilNow(): readonly ChangedResource[] {
    const changes: Changes = new Map(this.next?.changes)
    let newest = this.next?.view ?? this
    for (; newest.next !== null; newest = newest.next.view)
      for (const change of newest.next.changes.values()) addChange(changes, change)
    if (newest !== this) this.next = { view: newest, changes }
    return [...changes.values()]
  }
}
