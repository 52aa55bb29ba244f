/**
 * Limits how fast the usage that one node reports can grow, for all its users together: a node that somebody has broken
 * into must not use up everybody's quota at once. A report that is too high is held back until enough time has passed,
 * so nothing is lost of a node that really is that fast (a token bucket).
 *
 * Pure.
 */

/** What a node may report at once, as time at the full rate. */
const BURST_MS = 60_000
const MONTH_MS = 31 * 86_400_000

/** Megabits a second, unless the settings name others. */
export const MEGABITS_MAX = 10_000

export class ReportLimit {
  readonly #bytesPerMs: number
  /** The time until which the reports of each node have used up its rate. */
  readonly #usedUntil = new Map<string, number>()
  readonly #held = new Set<string>()

  constructor(megabits: number) {
    this.#bytesPerMs = megabits * 125
  }

  /** Ids of the nodes whose latest report is held back. */
  get held(): ReadonlySet<string> {
    return this.#held
  }

  /** What a node can move in a month. It may report a past month at once, as after an upgrade, so no rate applies. */
  get monthBytesMax(): number {
    return this.#bytesPerMs * MONTH_MS
  }

  /**
   * Whether a report counts now, or is held back.
   *
   * @param bytes - what the report adds to the last one that counted
   * @param savedAt - for a node's first report, when its usage was last saved in the log; null for never
   */
  admits(node: string, bytes: number, savedAt: number | null, now: number): boolean {
    const known = this.#usedUntil.get(node)
    // An idle node accumulates no more credit than one burst. A time in the future shows that the clock was set back.
    const from =
      known === undefined || known > now
        ? Math.min(savedAt ?? now, now) - BURST_MS
        : this.#held.has(node)
          ? known
          : Math.max(known, now - BURST_MS)
    const until = from + bytes / this.#bytesPerMs
    const isAdmitted = until <= now
    this.#usedUntil.set(node, isAdmitted ? until : from)
    if (isAdmitted) this.#held.delete(node)
    else this.#held.add(node)
    return isAdmitted
  }

  forget(node: string): void {
    this.#usedUntil.delete(node)
    this.#held.delete(node)
  }
}
