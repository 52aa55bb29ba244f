/**
 * Limits what usage adds to the log, for the whole cluster (a token bucket, as the generic cell rate algorithm). Pure.
 *
 * Each resource that is written says until when the budget is used up with it. So the log itself has the state of the
 * bucket, a write that fails costs nothing, and a new holder goes on where the last one has stopped.
 */
import type { RoleFact, StateChanges } from '@hivemind/role'
import * as z from 'zod'
import { USAGE_KIND } from './usage-log.ts'

const HOUR_MS = 3_600_000
export const DAY_BYTES_MAX = 20_000_000
/** For the writes that cannot wait, and so may overdraw the budget: a month's totals, and a removed proxy's counts. */
const RESERVE_BYTES = 1_000_000
/** The bucket holds what an hour adds, so a day that begins with a full one has 25 such shares. */
export const HOUR_BYTES = (DAY_BYTES_MAX - RESERVE_BYTES) / 25
/** What an entry takes besides its fact, at most: the header of its record, its envelope, and the field `budget`. */
const ENTRY_BYTES = 500
/** The log refuses a larger definition. */
const DEFINITION_BYTES_MAX = 16_384
/** The cost of the largest write that the log accepts, rounded up. */
export const WRITE_BYTES_MAX = 17_500
/** The clocks of two holders may differ by this much. */
const SKEW_MS = 60_000

const marked = z.object({ budget: z.object({ at: z.number(), usedUntil: z.number() }) })
type Mark = z.output<typeof marked>['budget']

export const costOf = (fact: RoleFact): number => Buffer.byteLength(JSON.stringify(fact)) + ENTRY_BYTES

/** Whether the log will refuse a write for the size of its definition. */
export const isTooLarge = ({ body }: RoleFact): boolean =>
  'definition' in body && Buffer.byteLength(JSON.stringify(body.definition)) > DEFINITION_BYTES_MAX

/** The budget at one time. */
export class Budget {
  readonly #now: number
  #usedUntil: number

  constructor(usedUntil: number, now: number) {
    this.#now = now
    this.#usedUntil = Math.max(usedUntil, now - HOUR_MS)
  }

  /** It is negative while the budget is overdrawn. */
  get bytesLeft(): number {
    return ((this.#now - this.#usedUntil) / HOUR_MS) * HOUR_BYTES
  }

  /** @returns the write with the state of the budget after it */
  readonly spend = (fact: RoleFact): RoleFact => {
    const write = this.mark(fact)
    this.#usedUntil = this.#usedUntilAfter(fact)
    return write
  }

  /** The write that `spend` would return. Nothing is charged. */
  mark(fact: RoleFact): RoleFact {
    if (fact.type !== 'resource-created' && fact.type !== 'resource-changed') return fact
    const definition = { ...fact.body.definition, budget: { at: this.#now, usedUntil: this.#usedUntilAfter(fact) } }
    return { ...fact, body: { ...fact.body, definition } } as RoleFact
  }

  #usedUntilAfter(fact: RoleFact): number {
    return this.#usedUntil + Math.ceil((costOf(fact) / HOUR_BYTES) * HOUR_MS)
  }
}

/** What the resources in the log say about the budget. */
export class BudgetMarks {
  readonly #marks = new Map<string, Mark>()

  apply({ put, drop }: StateChanges['resources']): void {
    for (const id of drop) this.#marks.delete(id)
    for (const { id, kind, definition } of put) {
      const mark = kind === USAGE_KIND ? marked.safeParse(definition).data?.budget : undefined
      if (mark !== undefined) this.#marks.set(id, mark)
    }
  }

  /** Marks from the future are skipped, because a clock that was a year ahead would stop all saves for that year. */
  budgetAt(now: number): Budget {
    let latest = -Infinity
    for (const { at, usedUntil } of this.#marks.values()) if (at <= now + SKEW_MS) latest = Math.max(latest, usedUntil)
    return new Budget(latest, now)
  }
}
