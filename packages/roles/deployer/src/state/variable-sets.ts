/**
 * Which variables an application has stored. Pure.
 *
 * Each change writes a new *set* of all its variables, and leaves the previous set as it is. A set that comes with a
 * release counts once that release has passed. So a failure needs no write to bring the previous values back, and no
 * crash can come between the two.
 */
import type { StoredVariable } from '@hivemind/contracts'
import type { ResourceRow } from '@hivemind/role'
import { type App, VARIABLE_SET, type VariableSet } from '../kinds.ts'
import { readRow } from './applications.ts'
import { isUnderway, releaseState } from './history.ts'

export interface RecordedSet extends VariableSet {
  readonly row: ResourceRow
}

const cache = new WeakMap<readonly ResourceRow[], ReadonlyMap<string, readonly RecordedSet[]>>()

/** By application, the newest first. */
export function setsIn(rows: readonly ResourceRow[]): ReadonlyMap<string, readonly RecordedSet[]> {
  const sets =
    cache.get(rows) ??
    Map.groupBy(
      rows
        .flatMap(row => {
          const set = readRow(VARIABLE_SET, row)
          return set === undefined ? [] : { ...set, row }
        })
        .sort((one, other) => other.number - one.number),
      ({ app }) => app
    )
  cache.set(rows, sets)
  return sets
}

export interface Sets {
  readonly all: readonly RecordedSet[]
  readonly current: RecordedSet | undefined
  /** The set whose release is being rolled out. */
  readonly onTrial: RecordedSet | undefined
}

/** @param app - undefined before its first `apply`, and after its removal */
export function setsOf(name: string, app: App | undefined, rows: readonly ResourceRow[]): Sets {
  const all = setsIn(rows).get(name) ?? []
  const hasPassed = ({ state, release }: VariableSet): boolean =>
    state === 'pending' &&
    app !== undefined &&
    release !== undefined &&
    ['serving', 'retired'].includes(releaseState(app, release))
  const isRolling = app !== undefined && isUnderway(app) && app.removing !== true
  return {
    all,
    current: all.find(set => set.state === 'stored' || hasPassed(set)),
    onTrial: isRolling ? all.find(({ release }) => release === app.wanted) : undefined
  }
}

export const namesIn = (set: Pick<VariableSet, 'changes'> | undefined): string[] =>
  set?.changes.flatMap(({ names }) => names).sort() ?? []

/** An empty set stays only while it hides earlier ones. */
export const obsoleteSets = ({ all, current, onTrial }: Sets): RecordedSet[] =>
  all.filter(set => set !== onTrial && (set !== current || (all.length === 1 && set.changes.length === 0)))

export const listVariables = ({ current, onTrial = current }: Sets): StoredVariable[] =>
  (onTrial?.changes ?? [])
    .flatMap(({ names, author, at }) => names.map(name => ({ name, author, at: new Date(at).toISOString() })))
    .sort((one, other) => (one.name < other.name ? -1 : 1))
