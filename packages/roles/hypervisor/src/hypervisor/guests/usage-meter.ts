/**
 * Turns the counters of guests into what `vm list` shows. Each change of a fact travels to `placement`, so a value is
 * kept until it is clearly wrong: an idle node sends nothing. The last hour stays on the node. Pure.
 */
import type { UsageFact } from '../../shared/run-options.ts'
import type { Usage } from '../driver.ts'

export const MEASURE_MS = 5_000
/** The published values change only in one of this many rounds, all at once. */
const ROUNDS = 3
const DIFFERENCE = { share: 0.1, cpuPercent: 2, memoryMiB: 1 } as const

interface Reading extends Usage {
  readonly atMs: number
}
interface Sample extends Reading {
  readonly shown: UsageFact
}

export class UsageMeter {
  #samples: ReadonlyMap<string, Sample> = new Map()
  #round = 0

  get(id: string): UsageFact | undefined {
    return this.#samples.get(id)?.shown
  }

  /**
   * @param guests - the running guests, by id
   * @returns whether a value has changed
   */
  measure(guests: ReadonlyArray<readonly [string, Usage]>, atMs: number): boolean {
    const before = this.#samples
    const mayReplace = ++this.#round % ROUNDS === 0
    this.#samples = new Map(
      guests.map(([id, usage]) => {
        const last = before.get(id)
        const now = usageFactOf(usage, atMs, last)
        const isKept = last?.shown.cpuPercent !== undefined && !(mayReplace && differs(last.shown, now))
        return [id, { ...usage, atMs, shown: isKept ? last.shown : now }]
      })
    )
    return [...this.#samples].some(([id, { shown }]) => shown !== before.get(id)?.shown)
  }
}

const POINT_MS = 10_000
const HISTORY_MS = 3_600_000

/** What a guest has used in the ten seconds from `at` on. */
export interface UsagePoint {
  readonly at: number
  readonly cpuPercent: number | null
  readonly memoryBytes: number
}

/** The last hour of each guest. It outlasts a restart of the guest, since it may show the reason. */
export class UsageHistory {
  readonly #points = new Map<string, UsagePoint[]>()
  #last: ReadonlyMap<string, Reading> = new Map()
  #slot = 0

  get(id: string): readonly UsagePoint[] {
    return this.#points.get(id) ?? []
  }

  /**
   * @param guests - the running guests, by id
   * @param now - in milliseconds since 1970
   */
  add(guests: ReadonlyArray<readonly [string, Usage]>, now: number): void {
    const slot = Math.floor(now / POINT_MS)
    if (slot === this.#slot) return
    this.#slot = slot
    const at = (slot - 1) * POINT_MS
    for (const [id, points] of this.#points) {
      // A clock that was set back leaves points in the future.
      const kept = points.filter(point => point.at > at - HISTORY_MS && point.at < at)
      if (kept.length === 0) this.#points.delete(id)
      else this.#points.set(id, kept)
    }
    for (const [id, usage] of guests) {
      const { cpuPercent = null } = usageFactOf(usage, now, this.#last.get(id))
      this.#points.set(id, [...this.get(id), { at, cpuPercent, memoryBytes: usage.memoryBytes }])
    }
    this.#last = new Map(guests.map(([id, usage]) => [id, { ...usage, atMs: now }]))
  }
}

function usageFactOf({ cpuSeconds, memoryBytes }: Usage, atMs: number, last: Reading | undefined): UsageFact {
  const memoryMiB = Math.ceil(memoryBytes / 1_048_576)
  if (last === undefined || atMs <= last.atMs) return { memoryMiB }
  // A counter begins again with each start.
  const seconds = cpuSeconds < last.cpuSeconds ? cpuSeconds : cpuSeconds - last.cpuSeconds
  return { cpuPercent: Math.round((100_000 * seconds) / (atMs - last.atMs)), memoryMiB }
}

const differs = (shown: UsageFact, now: UsageFact): boolean =>
  (['cpuPercent', 'memoryMiB'] as const).some(name => {
    const [one = 0, other = 0] = [shown[name], now[name]]
    return Math.abs(one - other) > Math.max(DIFFERENCE[name], one * DIFFERENCE.share)
  })
