/**
 * The history of months: each user's total for 24 months, in resources of the kind `ssh-usage`. Pure.
 *
 * A month that has ended gets a *header*, which lists the proxies whose last counts are awaited. Its traffic stays in
 * the saved usage of each node (`usage-log.ts`) for one more month. Then the month is *closed*: the totals of all nodes
 * together are written in *parts*, so the history does not grow with the number of proxies. Only a proxy that is still
 * awaited gets parts of its own, and only such a proxy can add to a closed month.
 *
 * The present month has no header yet, so proxies that are removed while unreachable are named in its *losses*.
 *
 * Parts never change, and each has only what the earlier ones lack. They are numbered and written in order, so the log
 * refuses a plan that has overlooked one.
 */
import type { ResourceRow, RoleFact, StateChanges } from '@hivemind/role'
import { MONTH_PATTERN, MONTHS_KEPT, monthOf, oldestKeptMonth, pastMonths, previousMonth } from '@hivemind/system'
import * as z from 'zod'
import { removalOf, USAGE_KIND, writeOf } from './usage-log.ts'

/** These limits keep a definition below 16 KiB. */
const USERS_MAX = 100
const AWAITED_MAX = 256
const LOST_MAX = 8
/** The previous month is kept too, but is still open. */
const CLOSED_MAX = MONTHS_KEPT - 1
/** The source of the parts that add up all nodes without parts of their own. */
const TOGETHER = ''

const header = z.object({
  month: z.string().regex(MONTH_PATTERN),
  awaited: z.array(z.string()),
  /** The names of nodes that ceased to be proxies while they were awaited. */
  lost: z.array(z.string()).default([]),
  isClosed: z.boolean(),
  /** Whether the month had ended before the history began. */
  isEarlier: z.boolean()
})
/** `totals` is a text such as `ada=100 bob=5`, because every node holds it in memory, where lists take far more. */
const part = z.object({ month: z.string().regex(MONTH_PATTERN), source: z.string(), totals: z.string() })
const losses = z.object({ month: z.string().regex(MONTH_PATTERN), proxies: z.array(z.string()) })
type Losses = z.output<typeof losses> & { readonly row: ResourceRow }
type Header = z.output<typeof header> & { readonly row: ResourceRow }
type Part = z.output<typeof part> & { readonly row: ResourceRow }

/** Bytes by the name of the user. */
type Totals = Map<string, number>

/** What is known outside the history, from the reports of nodes and their saved usage. Nodes are given by id. */
export interface RecentUsage {
  /** Whether no node has reported anything, so that no history is needed yet. */
  readonly isEmpty: () => boolean
  readonly names: () => readonly string[]
  /** The bytes of a user in a month, by node. */
  readonly bytesByNode: (month: string, name: string) => ReadonlyMap<string, number>
  /** The nodes that count traffic now. */
  readonly counters: () => readonly string[]
  readonly nameOf: (node: string) => string
  /** Whether the last report of a node has its whole total for a month. */
  readonly hasDelivered: (node: string, month: string) => boolean
  /** Whether the saved usage of a node has all that it has reported for a month. */
  readonly isSaved: (node: string, month: string) => boolean
}

export class MonthLog {
  readonly #recent: RecentUsage
  /** By the id of the resource. */
  readonly #headers = new Map<string, Header>()
  readonly #parts = new Map<string, Part>()
  readonly #losses = new Map<string, Losses>()
  /** The names of the lost proxies that this holder has seen go, by month. */
  readonly #seenLosses = new Map<string, readonly string[]>()

  constructor(recent: RecentUsage) {
    this.#recent = recent
  }

  apply({ put, drop }: StateChanges['resources']): void {
    for (const id of drop) for (const rows of [this.#headers, this.#parts, this.#losses]) rows.delete(id)
    for (const row of put.filter(({ kind, name }) => kind === USAGE_KIND && name.startsWith('month.'))) {
      const asHeader = header.safeParse(row.definition).data
      const asPart = part.safeParse(row.definition).data
      if (asHeader !== undefined) this.#headers.set(row.id, { ...asHeader, row })
      if (asPart !== undefined) this.#parts.set(row.id, { ...asPart, row })
      const asLosses = losses.safeParse(row.definition).data
      if (asLosses !== undefined) this.#losses.set(row.id, { ...asLosses, row })
    }
  }

  /** A proxy is gone, and may have taken counts of the present month with it. */
  noteLoss(name: string, now: number): void {
    // Until the previous month has its header, nothing else remembers that this proxy was to deliver it.
    const isUnrecorded = this.#headers.size > 0 && this.#headerOf(previousMonth(now)) === undefined
    for (const month of [monthOf(now), ...(isUnrecorded ? [previousMonth(now)] : [])])
      this.#seenLosses.set(month, firstNames([...this.#lostDuring(month), name]))
  }

  /** The months of the history that have ended, in order. */
  months(now: number): readonly string[] {
    const [first = ''] = [previousMonth(now), ...Array.from(this.#headers.values(), ({ month }) => month)].sort()
    return pastMonths(first, now)
  }

  /** Whether a month is due to be closed. Until that is done, the saved usage must keep its traffic. */
  isClosing(now: number): boolean {
    return this.months(now)
      .slice(0, -1)
      .some(month => this.#headerOf(month)?.isClosed !== true)
  }

  /** Whether a month had ended before the history began, so that some of its traffic may have been deleted. */
  isEarlier(month: string): boolean {
    return this.#headerOf(month)?.isEarlier ?? this.#headers.size === 0
  }

  /** Whether a month has ended, and the log has the counts of every proxy that can still deliver any. */
  isFinal(month: string): boolean {
    return this.#headerOf(month)?.awaited.length === 0
  }

  /** The months whose header waits for a node. */
  awaiting(node: string): readonly string[] {
    return [...this.#headers.values()].filter(({ awaited }) => awaited.includes(node)).map(({ month }) => month)
  }

  /** The proxies whose counts for a past month are missing. */
  missing(month: string): readonly string[] {
    const counters = this.#recent.counters()
    return (this.#headerOf(month)?.awaited ?? counters).filter(
      node => counters.includes(node) && !this.#recent.hasDelivered(node, month)
    )
  }

  /** The names of the first few proxies that were removed before they had delivered a month. */
  lost(month: string): readonly string[] {
    const { awaited = [], lost = [] } = this.#headerOf(month) ?? {}
    const counters = this.#recent.counters()
    const removed = awaited.filter(node => !counters.includes(node) && !this.#recent.hasDelivered(node, month))
    return firstNames([...lost, ...this.#lostDuring(month), ...removed.map(node => this.#recent.nameOf(node))])
  }

  #lostDuring(month: string): readonly string[] {
    return firstNames([...(this.#lossesOf(month)?.proxies ?? []), ...(this.#seenLosses.get(month) ?? [])])
  }

  /** The totals of a month before the previous one, including what is about to be written. */
  totals(month: string): ReadonlyMap<string, number> {
    const stored = this.#stored(month)
    const all: Totals = new Map()
    for (const totals of [...stored.values(), ...this.#unstored(month, stored).values()])
      for (const [name, bytes] of totals) add(all, name, bytes)
    return all
  }

  /** The users who have a total in the parts of a month. */
  storedNames(month: string): ReadonlySet<string> {
    return new Set([...this.#stored(month).values()].flatMap(totals => [...totals.keys()]))
  }

  /** The writes that are due. Make them one after the other, and stop at the first that fails. */
  plan(now: number): readonly RoleFact[] {
    if (this.#headers.size === 0 && this.#recent.isEmpty()) return this.#planLosses(now)
    // A clock that was ahead leaves headers of months that have not ended.
    const premature = [...this.#headers.values()].filter(({ month }) => month >= monthOf(now))
    const writes = this.months(now).flatMap(month => this.#planMonth(month, month < previousMonth(now)))
    return [...this.#planLosses(now), ...writes, ...[...this.#expired(now), ...premature].map(removalOf)]
  }

  #planLosses(now: number): readonly RoleFact[] {
    return [previousMonth(now), monthOf(now)].flatMap(month => {
      const before = this.#lossesOf(month)
      const proxies = this.#lostDuring(month)
      const isSaved = proxies.length <= (before?.proxies.length ?? 0)
      return isSaved ? [] : [writeOf(before?.row, `month.${month}.losses`, { month, proxies })]
    })
  }

  /** Old totals make way only for newer ones, so that a clock that is years ahead does not delete the history. */
  #expired(now: number): ReadonlyArray<Header | Part | Losses> {
    const latest = [...new Set(Array.from(this.#parts.values(), ({ month }) => month))].sort().slice(-CLOSED_MAX)
    const oldest = oldestKeptMonth(now)
    return [...this.#parts.values(), ...this.#losses.values(), ...this.#headers.values()].filter(
      ({ month }) => month < oldest && !latest.includes(month)
    )
  }

  #planMonth(month: string, isClosed: boolean): readonly RoleFact[] {
    const before = this.#headerOf(month)
    const missing = this.missing(month)
    const lost = this.lost(month)
    const awaited = (before?.awaited ?? this.#recent.counters())
      .filter(node => missing.includes(node) || !(isClosed || this.#recent.isSaved(node, month)))
      .slice(0, AWAITED_MAX)
    const write = (isClosed: boolean): RoleFact =>
      writeOf(before?.row, `month.${month}`, { month, awaited, lost, isClosed, isEarlier: this.isEarlier(month) })
    // The header decides which nodes get parts of their own, so it must be in the log before any part.
    if (before === undefined) return [write(false)]
    if (before.isClosed === isClosed && before.awaited.length === awaited.length) return []
    return [...(isClosed ? this.#planParts(month) : []), write(isClosed)]
  }

  *#planParts(month: string): Generator<RoleFact> {
    let next = Math.max(-1, ...this.#partsOf(month).map(({ row }) => Number(row.name.split('.')[2]))) + 1
    for (const [source, users] of this.#unstored(month, this.#stored(month))) {
      const words = Array.from(users, ([name, bytes]) => `${name}=${bytes}`)
      for (let from = 0; from < words.length; from += USERS_MAX) {
        const totals = words.slice(from, from + USERS_MAX).join(' ')
        yield writeOf(undefined, `month.${month}.${next++}`, { month, source, totals })
      }
    }
  }

  /** What the parts of a month have, by source. */
  #stored(month: string): ReadonlyMap<string, Totals> {
    const bySource = new Map<string, Totals>()
    for (const { source, totals } of this.#partsOf(month)) {
      for (const [name = '', bytes] of totals.split(' ').map(word => word.split('=')))
        add(totalsOf(bySource, source), name, Number(bytes))
    }
    return bySource
  }

  /** What the recent usage has beyond the parts of a month, by source. */
  #unstored(month: string, stored: ReadonlyMap<string, Totals>): ReadonlyMap<string, Totals> {
    const { awaited = [], isClosed = false } = this.#headerOf(month) ?? {}
    const bySource = new Map<string, Totals>()
    if (isClosed && awaited.length === 0) return bySource
    const names = new Set([...this.#recent.names(), ...[...stored.values()].flatMap(totals => [...totals.keys()])])
    for (const name of names) {
      const known = new Map<string, number>()
      for (const [node, bytes] of this.#recent.bytesByNode(month, name)) {
        if (awaited.includes(node)) add(known, node, bytes)
        else if (!isClosed) add(known, stored.has(node) ? node : TOGETHER, bytes)
      }
      for (const [source, bytes] of known) {
        const more = Math.round(bytes) - (stored.get(source)?.get(name) ?? 0)
        if (more > 0) totalsOf(bySource, source).set(name, more)
      }
    }
    return bySource
  }

  #headerOf(month: string): Header | undefined {
    return [...this.#headers.values()].find(one => one.month === month)
  }

  #lossesOf(month: string): Losses | undefined {
    return [...this.#losses.values()].find(one => one.month === month)
  }

  #partsOf(month: string): readonly Part[] {
    return [...this.#parts.values()].filter(one => one.month === month)
  }
}

const firstNames = (names: readonly string[]): readonly string[] => [...new Set(names)].slice(0, LOST_MAX)

function add(sums: Map<string, number>, key: string, bytes: number): void {
  sums.set(key, (sums.get(key) ?? 0) + bytes)
}

function totalsOf(bySource: Map<string, Totals>, source: string): Totals {
  const totals = bySource.getOrInsertComputed(source, () => new Map())
  return totals
}
