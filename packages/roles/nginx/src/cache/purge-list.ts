/** What was purged from the cache of a route: paths, each with the number of its purge. Pure. */
import { PURGES_MAX, type Purge } from '@hivemind/contracts'
import { prefixPattern } from '../routes/match.ts'

/** Whether a path is below another one, or equal. */
const covers = (path: string, other: string): boolean => new RegExp(purgePattern(path)).test(other)

/** Add a purge. What it covers is dropped; if there are too many, the whole route is purged. */
export function addPurge (purges: readonly Purge[], path: string): Purge[] {
  const number = Math.max(0, ...purges.map(purge => purge.number)) + 1
  const others = purges.filter(purge => !covers(path, purge.path))
  return others.length < PURGES_MAX ? [...others, { path, number }] : [{ path: '/', number }]
}

/** A regular expression for nginx and for JavaScript. */
export const purgePattern = (path: string): string => `^${prefixPattern(path)}(?:/|$)`

/** Purges as nginx gets them, by the id of their route. */
export type PurgePatterns = Readonly<Record<string, ReadonlyArray<{
  readonly pattern: string, readonly number: number
}>>>

export const purgePatterns = (
  routes: ReadonlyArray<{ readonly id: string, readonly purges: readonly Purge[] }>
): PurgePatterns => Object.fromEntries(routes.filter(({ purges }) => purges.length > 0).map(({ id, purges }) =>
  [id, purges.map(({ path, number }) => ({ pattern: purgePattern(path), number }))]))

/** Whether any request can have both of two paths, as far as they go. */
export function overlap (one: string, other: string): boolean {
  const [ones, others] = [one, other].map(path => path.split('/').filter(segment => segment !== ''))
  return (ones ?? []).every((segment, at) => {
    const second = others?.[at] ?? '*'
    return segment === second || segment === '*' || second === '*'
  })
}
