/**
 * The latest requests of each group. A group without requests keeps its figures, to compare its successor with. Pure.
 */
import type { GroupFigures } from '@hivemind/contracts'
import { quantileOfCounts } from '../baselines/wait-reports.ts'

/** Seconds with requests that count. */
const SECONDS_MAX = 60
const ERRORS = 'errors'

/** Attempts by the class of their time, or by `errors`. */
type Counts = Map<string, number>
interface Window { readonly seconds: Array<{ readonly at: number, readonly counts: Counts }>, readonly total: Counts }

function addTo (counts: Counts, what: string, count: number): void {
  const sum = (counts.get(what) ?? 0) + count
  if (sum === 0) counts.delete(what)
  else counts.set(what, sum)
}

export class GroupWindows {
  /** By `ROUTE|GROUP`. */
  #windows: ReadonlyMap<string, Window> = new Map()

  /**
   * @param groups - those that exist, as `ROUTE|GROUP`; all others are forgotten
   * @param counts - since the last call, by `ROUTE|GROUP|CLASS`
   */
  add (groups: readonly string[], counts: Readonly<Record<string, number>>, nowMs: number): void {
    this.#windows = new Map(groups.map(key => [key, this.#windows.get(key) ?? { seconds: [], total: new Map() }]))
    const at = Math.floor(nowMs / 1_000)
    for (const [key, count] of Object.entries(counts)) {
      const end = key.lastIndexOf('|')
      const window = this.#windows.get(key.slice(0, end))
      if (window === undefined) continue
      for (const to of [secondOf(window, at), window.total]) addTo(to, key.slice(end + 1), count)
    }
  }

  figuresOf (route: string, group: string): GroupFigures {
    const total = [...this.#windows.get(`${route}|${group}`)?.total ?? []]
    const times = new Map(total.filter(([what]) => what !== ERRORS).map(([what, count]) => [Number(what), count]))
    return {
      requests: total.reduce((sum, [, count]) => sum + count, 0),
      errors: total.find(([what]) => what === ERRORS)?.[1] ?? 0,
      medianMs: quantileOfCounts(times, 0.5), p90Ms: quantileOfCounts(times, 0.9)
    }
  }
}

/** The counts of the present second. A new one takes the place of the oldest. */
function secondOf ({ seconds, total }: Window, at: number): Counts {
  const last = seconds.at(-1)
  if (last?.at === at) return last.counts
  const counts: Counts = new Map()
  seconds.push({ at, counts })
  if (seconds.length > SECONDS_MAX)
    for (const [what, count] of seconds.shift()?.counts ?? []) addTo(total, what, -count)
  return counts
}
