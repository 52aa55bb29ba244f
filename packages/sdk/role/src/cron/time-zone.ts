/**
 * Local times of a time zone. A local time is written as the milliseconds that it would have in UTC, so that it can be
 * calculated with. Node knows the rules of the zones.
 */

const DAY_MS = 86_400_000
/** Clocks only change at whole quarters of an hour, so one lookup is enough for each. */
const QUARTER_MS = 900_000
const OFFSETS_MAX = 1_000
const PARTS = ['year', 'month', 'day', 'hour', 'minute', 'second'] as const

export class TimeZone {
  readonly #format: Intl.DateTimeFormat
  readonly #offsets = new Map<number, number>()

  /** @throws {RangeError} when the zone is unknown */
  constructor(name: string) {
    this.#format = new Intl.DateTimeFormat('en-US', {
      timeZone: name,
      hourCycle: 'h23',
      year: 'numeric',
      month: 'numeric',
      day: 'numeric',
      hour: 'numeric',
      minute: 'numeric',
      second: 'numeric'
    })
  }

  localOf(instant: number): number {
    return instant + this.#offsetAt(instant)
  }

  /**
   * When a local time comes, the first time if it comes twice. A time that is skipped counts as the end of the gap.
   */
  instantOf(local: number): { readonly at: number; readonly isSkipped: boolean } {
    const before = local - this.#offsetAt(local - DAY_MS)
    const after = local - this.#offsetAt(local + DAY_MS)
    for (const at of [Math.min(before, after), Math.max(before, after)])
      if (this.localOf(at) === local) return { at, isSkipped: false }
    return { at: this.nextChange(local - DAY_MS, local + DAY_MS) ?? after, isSkipped: true }
  }

  /** The first moment after a change of the clocks between two others; null when they have the same offset. */
  nextChange(from: number, through: number): number | null {
    const offset = this.#offsetAt(from)
    if (this.#offsetAt(through) === offset) return null
    let same = from
    let other = through
    while (other - same > 1) {
      const middle = Math.floor((same + other) / 2)
      if (this.#offsetAt(middle) === offset) same = middle
      else other = middle
    }
    return other
  }

  #offsetAt(instant: number): number {
    const quarter = Math.floor(instant / QUARTER_MS) * QUARTER_MS
    const known = this.#offsets.get(quarter)
    if (known !== undefined) return known
    const found = new Map(this.#format.formatToParts(quarter).map(({ type, value }) => [type, Number(value)]))
    const [year = 0, month = 1, day, hour, minute, second] = PARTS.map(part => found.get(part) ?? 0)
    const offset = Date.UTC(year, month - 1, day, hour, minute, second) - quarter
    if (this.#offsets.size >= OFFSETS_MAX) this.#offsets.clear()
    this.#offsets.set(quarter, offset)
    return offset
  }
}
