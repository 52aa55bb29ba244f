/**
 * A ready-made tracker for roles with thousands of resources. Its views tell which resources changed since an earlier
 * view, so that a change of one costs the same however many there are.
 */
import type { ResourceRow, StateChanges } from './state.ts'
import type { StateTracker } from './state-tracker.ts'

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

  apply ({ resources }: StateChanges): void {
    if (resources.put.length + resources.drop.length > 0) this.#pending.push(resources)
  }

  view (): TrackedResources {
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

  #change (changes: Changes, id: string, now: ResourceRow | null): void {
    addChange(changes, { id, now, before: this.#all.get(id) ?? null })
    if (now === null) this.#all.delete(id)
    else this.#all.set(id, now)
  }
}

type Changes = Map<string, ChangedResource>

/** Add a later change of the same resource to an earlier one. */
function addChange (changes: Changes, { id, now, before }: ChangedResource): void {
  const first = changes.get(id)
  const since = first === undefined ? before : first.before
  if (now === null && since === null) changes.delete(id)
  else changes.set(id, { id, now, before: since })
}

/** Each view knows the next one, not the one before it: so views that the role no longer holds are freed. */
class View implements TrackedResources {
  readonly all: ReadonlyMap<string, ResourceRow>
  next: { readonly view: View, readonly changes: Changes } | null = null

  constructor (all: ReadonlyMap<string, ResourceRow>) { this.all = all }

  changedSince (earlier: TrackedResources | null): readonly ChangedResource[] {
    return earlier instanceof View
      ? earlier.#changesUntilNow()
      : [...this.all].map(([id, now]) => ({ id, now, before: null }))
  }

  /** Joins the steps to the newest view to one, so that a `reconcile` that fails for long needs no more memory. */
  #changesUntilNow (): readonly ChangedResource[] {
    const changes: Changes = new Map(this.next?.changes)
    let newest = this.next?.view ?? this
    for (; newest.next !== null; newest = newest.next.view)
      for (const change of newest.next.changes.values()) addChange(changes, change)
    if (newest !== this) this.next = { view: newest, changes }
    return [...changes.values()]
  }
}
