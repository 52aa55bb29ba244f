/**
 * Counters of queries and response codes, in shared memory: each thread writes its own, and the main thread adds them
 * up.
 */
import { rcodeText } from '../wire/constants.ts'

export interface Counters {
  readonly queries: number
  readonly rcodes: Readonly<Record<string, number>>
  /** The answers that the rate limit has truncated, and those that it has dropped. */
  readonly cut: number
  readonly dropped: number
  /** Zone transfers. */
  readonly copies: number
  /** Queries from senders that the setting `clients` does not admit. */
  readonly strangers: number
}

/** Index of each counter; `rcodes` is the first of the response codes. */
export const COUNTER = { queries: 0, cut: 1, dropped: 2, copies: 3, strangers: 4, rcodes: 5 } as const
const RCODES = 24

export type CounterArray = Float64Array

export const createCounters = (): CounterArray => new Float64Array(new SharedArrayBuffer((COUNTER.rcodes + RCODES) * 8))

export function increment(of: CounterArray, at: number): void {
  of[at] = (of[at] as number) + 1
}

export function incrementRcode(of: CounterArray, rcode: number): void {
  increment(of, COUNTER.rcodes + Math.min(rcode, RCODES - 1))
}

export function sumCounters(all: readonly CounterArray[]): Counters {
  const sum = (at: number): number => all.reduce((total, one) => total + (one[at] as number), 0)
  const rcodes = Array.from({ length: RCODES }, (_, rcode) => [rcodeText(rcode), sum(COUNTER.rcodes + rcode)] as const)
  return {
    queries: sum(COUNTER.queries),
    rcodes: Object.fromEntries(rcodes.filter(([, times]) => times > 0)),
    cut: sum(COUNTER.cut),
    dropped: sum(COUNTER.dropped),
    copies: sum(COUNTER.copies),
    strangers: sum(COUNTER.strangers)
  }
}
