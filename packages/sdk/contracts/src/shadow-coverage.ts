/** What the paths of a shadow show: whether the compared answers cover the real traffic, and what is slower. Pure. */
import { OTHER_PATHS, type PathTally } from './shadow.ts'

/** A path is covered by so many compared answers, or by those to half of its requests. */
const ANSWERS_OF_PATH = 5
/** The shares that "same" needs of the requests that can be copied, and of all requests. */
const [OF_COPIED, OF_ALL] = [0.9, 0.5]
/** A path is clearly slower if this share of at least so many answers is. */
const [SLOWER_SHARE, SLOWER_ANSWERS] = [0.75, 10]
const PATHS_BYTES_MAX = 2_500

export const jsonBytesOf = (value: unknown): number => new TextEncoder().encode(JSON.stringify(value)).length

/** The first items, as far as their JSON fits into so many bytes. */
export function firstWithin<Item> (items: readonly Item[], bytes: number): Item[] {
  let used = 0
  const end = items.findIndex(item => {
    used += jsonBytesOf(item) + 1
    return used > bytes
  })
  return items.slice(0, end < 0 ? items.length : end)
}

function totalOf (rows: readonly PathTally[], path = OTHER_PATHS): PathTally {
  const sum = (name: Exclude<keyof PathTally, 'path'>): number => rows.reduce((all, row) => all + row[name], 0)
  return { path, requests: sum('requests'), compared: sum('compared'), slower: sum('slower') }
}

/** One row for each of the busiest paths, and one for all others. */
export function fittingPaths (rows: readonly PathTally[]): PathTally[] {
  const merged = [...Map.groupBy(rows, ({ path }) => path)].map(([path, same]) => totalOf(same, path))
    .sort((one, other) => other.requests - one.requests)
  const named = firstWithin(merged.filter(({ path }) => path !== OTHER_PATHS), PATHS_BYTES_MAX)
  const others = merged.filter(row => !named.includes(row))
  return others.length === 0 ? named : [...named, totalOf(others)]
}

/** Why the compared answers do not stand for the traffic; null if they do. */
export function coverageProblem (paths: readonly PathTally[], skippedWrites: number): string | null {
  const lacking = paths.filter(({ requests, compared }) => compared < Math.min(ANSWERS_OF_PATH, requests / 2))
  const all = totalOf(paths).requests
  const covered = all - totalOf(lacking).requests
  if (covered >= OF_COPIED * (all - skippedWrites) && covered >= OF_ALL * all) return null
  const remedy = skippedWrites > OF_ALL * all ? '; only an isolated target gets writes' : ''
  return `the compared paths carry only ${Math.floor(100 * covered / all)} % of the requests, ` +
    `and the busiest other one is ${lacking[0]?.path}${remedy}`
}

/** If no path has enough answers to tell, all of them together may. */
export function slowerPathsOf (paths: readonly PathTally[]): string[] {
  const isSlower = ({ compared, slower }: PathTally): boolean =>
    compared >= SLOWER_ANSWERS && slower >= SLOWER_SHARE * compared
  return (paths.some(isSlower) ? paths : [totalOf(paths)]).filter(isSlower).map(({ path }) => path)
}
