/**
 * The journal of changed resources: a watcher finds those that are new to it without a scan of all.
 *
 * Pure. It is derived and starts empty, so after a restart or a snapshot a watcher looks at all resources once.
 */
import type { Control } from '../state.ts'

export interface ChangeJournal {
  /** Number of changes since the journal was created. */
  count: number
  /** Ids of the last changes; change `nth` is at `nth % CHANGES_KEPT`. */
  readonly ids: string[]
}

/** Watchers look many times a second, so more changes than this in between are rare. */
const CHANGES_KEPT = 4_096

export const createJournal = (): ChangeJournal => ({ count: 0, ids: [] })

export function recordChange({ changedResources: journal }: Pick<Control, 'changedResources'>, id: string): void {
  journal.ids[journal.count++ % CHANGES_KEPT] = id
}

/** What a watcher has seen: this many changes of a journal. */
export interface JournalPosition {
  readonly journal: ChangeJournal
  readonly count: number
}

/** Whether the journal still has all changes since a position. */
export const hasChangesSince = (
  journal: ChangeJournal,
  position: JournalPosition | null
): position is JournalPosition => position?.journal === journal && journal.count - position.count <= CHANGES_KEPT

/**
 * Ids of the resources that changed since a position, or were removed. If that is not known, they are those of all
 * present resources, so a watcher must also look at the ones that it knew.
 */
export function resourcesSince(
  { changedResources: journal, resources }: Pick<Control, 'changedResources' | 'resources'>,
  position: JournalPosition | null
): Iterable<string> {
  if (!hasChangesSince(journal, position)) return resources.keys()
  const ids = new Set<string>()
  for (let nth = position.count; nth < journal.count; nth++) ids.add(journal.ids[nth % CHANGES_KEPT] as string)
  return ids
}
