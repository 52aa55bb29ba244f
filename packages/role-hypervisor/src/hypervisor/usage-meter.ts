/**
 * Turns the counters of guests into what `vm list` shows. Each change of a fact travels to `placement`, so a value is
 * kept until it is clearly wrong: an idle node sends nothing. Pure.
 */
import type { UsageFact } from '../shared/run-options.ts'
import type { Usage } from './drivers/driver.ts'

export const MEASURE_MS = 5_000
/** Values are replaced in one of so many rounds, all at once. */
const ROUNDS = 3
const DIFFERENCE = { share: 0.1, cpuPercent: 2, memoryMiB: 1 } as const

interface Sample extends Usage { readonly atMs: number, readonly shown: UsageFact }

export class UsageMeter {
  #samples: ReadonlyMap<string, Sample> = new Map()
  #round = 0

  get (id: string): UsageFact | undefined { return this.#samples.get(id)?.shown }

  /** @param guests - all that run, by id. @returns whether a value has changed */
  measure (guests: ReadonlyArray<readonly [string, Usage]>, atMs: number): boolean {
    const before = this.#samples
    const mayReplace = ++this.#round % ROUNDS === 0
    this.#samples = new Map(guests.map(([id, usage]) => {
      const last = before.get(id)
      const now = factOf(usage, atMs, last)
      const isKept = last?.shown.cpuPercent !== undefined && !(mayReplace && differs(last.shown, now))
      return [id, { ...usage, atMs, shown: isKept ? last.shown : now }]
    }))
    return [...this.#samples].some(([id, { shown }]) => shown !== before.get(id)?.shown)
  }
}

function factOf ({ cpuSeconds, memoryBytes }: Usage, atMs: number, last: Sample | undefined): UsageFact {
  const memoryMiB = Math.ceil(memoryBytes / 1_048_576)
  if (last === undefined || atMs <= last.atMs) return { memoryMiB }
  // A counter begins again with each start.
  const seconds = cpuSeconds < last.cpuSeconds ? cpuSeconds : cpuSeconds - last.cpuSeconds
  return { cpuPercent: Math.round(100_000 * seconds / (atMs - last.atMs)), memoryMiB }
}

const differs = (shown: UsageFact, now: UsageFact): boolean => (['cpuPercent', 'memoryMiB'] as const).some(name => {
  const [one = 0, other = 0] = [shown[name], now[name]]
  return Math.abs(one - other) > Math.max(DIFFERENCE[name], one * DIFFERENCE.share)
})
