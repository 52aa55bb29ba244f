/** Reads a range of the log that may need several pages, because a page ends early when its entries are large. */
import type { Consistency, Reply } from '@hivemind/api'

type Page = Reply<'log-read'>

export interface LogRange {
  /** Either the number of entries at the end of the log, or the first index with a limit. */
  readonly tail?: number
  readonly from?: number
  readonly limit?: number
  readonly type?: string
  readonly consistency: Consistency
}

/** @returns the pages as one, without entries that were applied after the first page */
export async function readRange (read: (query: LogRange) => Promise<Page>, range: LogRange): Promise<Page> {
  const { tail, from: _from, limit = tail ?? 0, ...filter } = range
  const first = await read(range)
  const { end } = first.page
  const items = [...first.items]
  let { next } = first.page
  while (next <= end && items.length < limit) {
    const more = await read({ ...filter, consistency: 'stale', from: next, limit: limit - items.length })
    if (more.page.next <= next) break
    items.push(...more.items.filter(({ index }) => index <= end))
    next = Math.min(more.page.next, end + 1)
  }
  return { ...first, items, page: { ...first.page, next } }
}
