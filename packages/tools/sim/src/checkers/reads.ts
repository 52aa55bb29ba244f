/** Checkers of what clients read, and of what subscribers receive. Pure. */

import type { Index } from '@hivemind/base'
import type { Checker, Mark, Observation } from '../history.ts'
import { isLinearizable, type Model, type Operation } from '../linearize.ts'
import { same, shown } from './logs.ts'

/** A list of values as a number: equal numbers are equal lists. */
type List = number

type Call = { readonly write: string } | { readonly read: string; readonly list: List }

interface PendingOperation {
  readonly wrote: string | null
  readonly from: number
}

/** The last value, empty at first. */
const REGISTER: Model<string, Call> = {
  initial: '',
  step: (value, call) => ('write' in call ? call.write : call.read === value ? value : null),
  key: value => value
}

/** Numbers for lists; each list is another one plus a value. */
interface Lists {
  /** A list plus a value; null if a read showed another value there, because the search could never succeed. */
  readonly append: (list: List, value: string) => List | null
  /** @param news - called for each value that the previous list did not have at its place */
  readonly of: (values: readonly string[], news: (value: string) => void) => List
}

const EMPTY: List = 0

function lists(): Lists {
  const known = new Map<string, List>()
  const shown = new Set<List>()
  /** Lists of which a longer one was read. */
  const extended = new Set<List>()
  const next = (list: List, value: string): List => {
    const key = `${list} ${value}`
    const before = known.get(key)
    if (before !== undefined) return before
    known.set(key, known.size + 1)
    return known.size
  }
  const append = (list: List, value: string): List | null => {
    const then = next(list, value)
    return extended.has(list) && !shown.has(then) ? null : then
  }
  // Most lists extend the one before, so its numbers are reused.
  let last: readonly string[] = []
  const numbers: List[] = []
  const of = (values: readonly string[], news: (value: string) => void): List => {
    let at = 0
    while (at < values.length && values[at] === last[at]) at++
    numbers.length = Math.min(numbers.length, at)
    for (const value of values.slice(at)) {
      news(value)
      const list = numbers.at(-1) ?? EMPTY
      numbers.push(next(list, value))
      extended.add(list)
      shown.add(next(list, value))
    }
    last = values
    return numbers.at(-1) ?? EMPTY
  }
  return { append, of }
}

const appended = ({ append }: Lists): Model<List, Call> => ({
  initial: EMPTY,
  step: (list, call) => ('write' in call ? append(list, call.write) : call.list === list ? list : null),
  key: String
})

/**
 * Client operations are linearizable: reads see the last written value (a register) and all values in order (a list).
 * Herlihy & Wing 1990.
 *
 * Checked at the end. A write without an answer whose value was never read is left out: it may never have happened.
 */
export function linearizable(): Checker {
  const begun = new Map<number, PendingOperation>()
  const operations: Array<Operation<Call>> = []
  const values = lists()
  const seenValues = new Set<string>()
  let moment = 0

  function returned({ operation, read }: Observation & { type: 'returned' }): void {
    const { wrote, from } = begun.get(operation) ?? { wrote: null, from: moment }
    begun.delete(operation)
    if (wrote !== null) operations.push({ call: { write: wrote }, from, to: moment })
    if (read === null) return
    const list = values.of(read, value => {
      seenValues.add(value)
    })
    operations.push({ call: { read: read.at(-1) ?? '', list }, from, to: moment })
  }

  function ended(): string | null {
    const history = [...operations]
    for (const { wrote, from } of begun.values())
      if (wrote !== null && seenValues.has(wrote))
        history.push({ call: { write: wrote }, from, to: Number.POSITIVE_INFINITY })
    // An order that explains the lists explains their last values as well, so the register is only checked without one.
    if (isLinearizable(appended(values), history)) return null
    const what = isLinearizable(REGISTER, history) ? 'appends and reads are' : 'a register is'
    return `${what} linearizable; no order explains ${history.length} operations`
  }

  return {
    name: 'linearizable',
    check(seen) {
      moment++
      if (seen.type === 'invoked') begun.set(seen.operation, { wrote: seen.wrote, from: moment })
      if (seen.type === 'returned') returned(seen)
      return seen.type === 'ended' ? ended() : null
    }
  }
}

/** A linearizable read sees everything that was known to be committed when it began. Raft thesis 6.4. */
export function noStaleReads(): Checker {
  const floors = new Map<number, number>()
  let committed = 0
  return {
    name: 'no-stale-reads',
    check(seen) {
      if (seen.type === 'committed') committed = Math.max(committed, seen.index)
      if (seen.type === 'asked') floors.set(seen.read, committed)
      if (seen.type !== 'served') return null
      const floor = floors.get(seen.read) ?? 0
      if (seen.index >= floor) return null
      return `reads are not stale; read ${seen.read} began at commit index ${floor} and is served at ${seen.index}`
    }
  }
}

/** A subscriber gets every entry once and in order, also when it resumes on another node (bug class C2). */
export function subscriptionsComplete(): Checker {
  const last = new Map<string, number>()
  const entries = new Map<Index, { readonly mark: Mark; readonly subscriber: string }>()
  let committed = 0
  return {
    name: 'subscriptions-complete',
    check(seen) {
      if (seen.type === 'committed' || seen.type === 'installed') committed = Math.max(committed, seen.index)
      if (seen.type === 'applied') committed = Math.max(committed, seen.mark.index)
      if (seen.type !== 'notified') return null
      const { subscriber, mark } = seen
      const before = last.get(subscriber) ?? 0
      last.set(subscriber, mark.index)
      if (mark.index !== before + 1)
        return `subscribers get all entries in order; ${subscriber} gets ${mark.index} after ${before}`
      if (mark.index > committed)
        return `subscribers only get committed entries; ${subscriber} gets ${mark.index}, with commit index ${committed}`
      const first = entries.get(mark.index)
      if (first === undefined) entries.set(mark.index, { mark, subscriber })
      if (first === undefined || same(first.mark, mark)) return null
      return (
        `all subscribers get the same entries; ${first.subscriber} got ${shown(first.mark)}, ` +
        `${subscriber} gets ${shown(mark)}`
      )
    }
  }
}
