/**
 * The results of a shadow on one balancer. The counts by path and field are published for every viewer. The examples
 * contain data of users, and are given only to operators. Pure.
 */
import {
  evidenceOf,
  type FieldTally,
  firstWithin,
  fittingPaths,
  jsonBytesOf,
  mergeFieldTallies,
  OTHER_PATHS,
  type PathTally,
  SHADOW_COUNTS,
  type ShadowCounts,
  type ShadowExample,
  type ShadowTally,
  timeClassOf
} from '@hivemind/contracts'
import type { Finding } from './finding.ts'

const ROWS_MAX = 2_000
const EXAMPLES_MAX = 100
/** Noise has a lower limit than differences, so that it cannot fill the table and hide them. */
const NOISY_ROWS_MAX = 2 * ROWS_MAX
const ODD_ROWS_MAX = 3 * ROWS_MAX
/** A fact has at most 8 KiB. */
const FACT_BYTES_MAX = 8_000

export class Tally {
  readonly counts: ShadowCounts
  readonly #times: Pick<ShadowTally, 'oldTimes' | 'candidateTimes'>
  readonly #rows = new Map<string, FieldTally>()
  readonly #paths = new Map<string, PathTally>()
  readonly #noisy = new Set<string>()
  readonly #examples = new Map<string, ShadowExample>()

  /** @param saved - by an earlier process of the role */
  constructor(saved?: ShadowTally) {
    this.counts = Object.fromEntries(SHADOW_COUNTS.map(name => [name, saved?.[name] ?? 0])) as ShadowCounts
    this.counts.checking = 0
    this.#times = { oldTimes: { ...saved?.oldTimes }, candidateTimes: { ...saved?.candidateTimes } }
    for (const row of saved?.paths ?? []) this.#paths.set(row.path, { ...row })
    for (const row of saved?.fields ?? []) Object.assign(this.#rowOf(row.path, row.field), row)
    for (const { field, noise } of saved?.fields ?? []) if (noise > 0) this.#noisy.add(field)
  }

  /** Times are added only in pairs, so that both sides are measured on the same requests. */
  addTimes(oldMs: number, candidateMs: number): void {
    for (const [times, ms] of [
      [this.#times.oldTimes, oldMs],
      [this.#times.candidateTimes, candidateMs]
    ] as const)
      times[timeClassOf(ms)] = (times[timeClassOf(ms)] ?? 0) + 1
  }

  /** Count a request of a client, whether or not it is copied. */
  addRequest(path: string, isSkippedWrite: boolean): void {
    this.#pathOf(path).requests++
    if (isSkippedWrite) this.counts.skippedWrites++
  }

  add({ path, request, odd, confirmed, noise, unjudged, isUnsteady, isHealthCheck, isSlower }: Finding): void {
    if (odd.size === 0 && isHealthCheck) this.counts.healthChecks++
    else if (odd.size === 0 && unjudged.length > 0) this.counts.unjudged++
    else {
      this.counts.compared++
      this.#pathOf(path).compared++
      if (isSlower) this.#pathOf(path).slower++
    }
    for (const field of unjudged) this.#rowOf(path, field, ODD_ROWS_MAX).unjudged++
    if (odd.size > 0) this.counts.differing++
    if (isUnsteady) this.counts.unsteady++
    for (const field of noise) {
      this.#rowOf(path, field).noise++
      if (this.#noisy.size < ROWS_MAX) this.#noisy.add(field)
    }
    for (const [field, { old, candidate }] of odd) {
      const row = this.#rowOf(path, field, ODD_ROWS_MAX)
      row.differing++
      if (confirmed.includes(field)) row.confirmed++
      const key = `${path}\n${field}`
      if (this.#examples.size < EXAMPLES_MAX && (!this.#examples.has(key) || confirmed.includes(field)))
        this.#examples.set(key, structuredClone({ path, field, request, old, candidate }))
    }
  }

  /**
   * Whether old answers have ever differed in a field. With a path: whether they did so there more often than the
   * candidate.
   */
  isNoisy(field: string, path?: string): boolean {
    if (path === undefined) return this.#noisy.has(field)
    const { noise = 0, differing = 0 } = this.#rows.get(`${path}\n${field}`) ?? {}
    return noise > differing
  }

  get examples(): readonly ShadowExample[] {
    return [...this.#examples.values()]
  }

  fact(state: Pick<ShadowTally, 'version' | 'problem'>): ShadowTally {
    const paths = fittingPaths([...this.#paths.values()])
    const rest = { ...state, ...this.counts, ...structuredClone(this.#times), paths, fields: [] }
    return { ...rest, fields: fitting([...this.#rows.values()], FACT_BYTES_MAX - jsonBytesOf(rest)) }
  }

  #pathOf(own: string): PathTally {
    const path = this.#paths.has(own) || this.#paths.size < ROWS_MAX ? own : OTHER_PATHS
    const row = this.#paths.getOrInsert(path, { path, requests: 0, compared: 0, slower: 0 })
    return row
  }

  /**
   * Find or add a row. When the table is large, new paths share one row for each field; when it is full, nothing is
   * added.
   */
  #rowOf(path: string, field: string, rowsMax = NOISY_ROWS_MAX): FieldTally {
    const known = this.#rows.get(`${path}\n${field}`)
    if (known !== undefined) return known
    const { size } = this.#rows
    if (size >= ROWS_MAX && path !== OTHER_PATHS) return this.#rowOf(OTHER_PATHS, field, rowsMax)
    const row = { path, field, differing: 0, confirmed: 0, noise: 0, unjudged: 0 }
    if (size < rowsMax) this.#rows.set(`${path}\n${field}`, row)
    return row
  }
}

/**
 * Shrink the rows to a size in bytes. Half of it is for the paths with the most evidence against the candidate, and the
 * other rows are added up by field. A field stays or goes with all its rows, since its differences mean nothing without
 * its noise.
 */
function fitting(rows: readonly FieldTally[], bytes: number): FieldTally[] {
  const byEvidence = (one: FieldTally, other: FieldTally): number =>
    Math.sign(other.differing) - Math.sign(one.differing) ||
    evidenceOf(other) + other.unjudged - evidenceOf(one) - one.unjudged
  const named = new Set(firstWithin(rows.toSorted(byEvidence), bytes / 2))
  const merged = mergeFieldTallies(rows, row => (named.has(row) ? row.path : OTHER_PATHS)).sort(byEvidence)
  return firstWithin([...Map.groupBy(merged, ({ field }) => field).values()], bytes).flat()
}
