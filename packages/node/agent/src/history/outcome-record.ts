/**
 * The record of the entries that had no effect. The log also contains commands that the state machine has refused, and
 * second copies of commands that were sent again. Only a node that applies an entry sees that.
 *
 * Pure. The record is no part of the hashed state. It lists only the exceptions, so it is usually empty.
 */
import type { Outcome } from '@hivemind/control'

/** `unknown` is a gap in the record, such as the entries that a snapshot has spared this node from applying. */
const ENTRY_OUTCOMES = ['refused', 'repeated', 'unknown'] as const
export type EntryOutcome = (typeof ENTRY_OUTCOMES)[number]

/** Consecutive entries with the same outcome. */
type Run = readonly [from: number, through: number, outcome: EntryOutcome]

/** The record on disk, in a backup and on the network. Entries up to `through` that no run names have taken effect. */
export interface Outcomes {
  readonly through: number
  readonly runs: readonly Run[]
}

/** With more runs, the oldest tenth becomes a gap. So a record fits into a frame, and into a section of a backup. */
export const RUNS_MAX = 80_000
export const OUTCOMES_BYTES_MAX = 48 * RUNS_MAX

export class OutcomeRecord {
  #runs: Run[]
  #through: number

  constructor({ through, runs }: Outcomes = { through: 0, runs: [] }) {
    this.#through = through
    this.#runs = [...runs]
  }

  /** Record an entry that was just applied. */
  add({ index, error, repeats }: Pick<Outcome, 'index' | 'error' | 'repeats'>): void {
    if (index <= this.#through) return
    this.skipTo(index - 1)
    this.#through = index
    if (error !== null) this.#push([index, index, 'refused'])
    else if (repeats !== null) this.#push([index, index, 'repeated'])
  }

  /** The state has jumped to an entry, which leaves a gap. */
  skipTo(index: number): void {
    if (index <= this.#through) return
    this.#push([this.#through + 1, index, 'unknown'])
    this.#through = index
  }

  /** @returns null if the entry has taken effect */
  outcomeOf(index: number): EntryOutcome | null {
    if (index > this.#through) return 'unknown'
    const run = this.#runs[this.#firstReaching(index)]
    return run !== undefined && run[0] <= index ? run[2] : null
  }

  /** The last entry of the last gap; 0 without one. */
  lastUnknown(): number {
    return this.#runs.findLast(([, , outcome]) => outcome === 'unknown')?.[1] ?? 0
  }

  /** Close gaps with another record of the same history. What this one knows stays. */
  fill(outcomes: Outcomes): void {
    const other = new OutcomeRecord(outcomes)
    other.skipTo(this.#through)
    this.#replace(this.#runs.flatMap(run => (run[2] === 'unknown' ? other.#between(run[0], run[1]) : [run])))
  }

  forgetBefore(first: number): void {
    const last = Math.min(first - 1, this.#through)
    if (last > 0) this.#replace([[1, last, 'unknown'], ...this.#between(last + 1, this.#through)])
  }

  /** A copy that ends at an entry, or earlier if the record does. */
  through(index: number): Outcomes {
    const through = Math.min(index, this.#through)
    return { through, runs: this.#between(1, through) }
  }

  #between(from: number, through: number): Run[] {
    return this.#runs
      .slice(this.#firstReaching(from), this.#firstReaching(through) + 1)
      .map(([first, last, outcome]): Run => [Math.max(first, from), Math.min(last, through), outcome])
      .filter(([first, last]) => first <= last)
  }

  /** Binary search for the first run that ends at an index or later. */
  #firstReaching(index: number): number {
    let low = 0
    let high = this.#runs.length
    while (low < high) {
      const middle = (low + high) >>> 1
      if ((this.#runs[middle] as Run)[1] < index) low = middle + 1
      else high = middle
    }
    return low
  }

  #replace(runs: readonly Run[]): void {
    this.#runs = []
    for (const run of runs) this.#push(run)
  }

  #push(run: Run): void {
    const [from, through, outcome] = run
    const last = this.#runs.at(-1)
    if (last?.[2] === outcome && last[1] === from - 1) this.#runs[this.#runs.length - 1] = [last[0], through, outcome]
    else this.#runs.push(run)
    if (this.#runs.length > RUNS_MAX) this.forgetBefore((this.#runs[RUNS_MAX / 10] as Run)[0])
  }
}

/** Validate a record from a disk, a backup or another node. @returns null if it is none */
export function readOutcomes(given: unknown): Outcomes | null {
  const { through, runs } = Object(given) as Outcomes
  if (!Number.isSafeInteger(through) || !Array.isArray(runs) || runs.length > RUNS_MAX) return null
  let end = 0
  for (const run of runs) {
    if (!isRun(run) || run[0] <= end) return null
    end = run[1]
  }
  return end <= through ? { through, runs } : null
}

function isRun(given: unknown): given is Run {
  if (!Array.isArray(given) || given.length !== 3) return false
  const [from, through, outcome] = given
  return (
    Number.isSafeInteger(from) && Number.isSafeInteger(through) && from <= through && ENTRY_OUTCOMES.includes(outcome)
  )
}
