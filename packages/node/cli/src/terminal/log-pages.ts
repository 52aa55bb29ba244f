/** Reads a range of the log that may need several pages, because a page ends early when its entries are large. */
import type { Consistency, Reply } from '@hivemind/api'

type Page = Reply<'log-read'>
type Read = (query: LogRange) => Promise<Page>

/** The entries that one page with a type covers. */
const WINDOW_ENTRIES = 10_000

export interface LogRange {
  /** Either the number of entries at the end of the log, or the first index with a limit. */
  readonly tail?: number
  readonly from?: number
  readonly limit?: number
  readonly type?: string
  readonly consistency: Consistency
}

/** @returns the pages as one, without entries that were applied after the first page */
export async function readRange(read: Read, range: LogRange): Promise<Page> {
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

/**
 * The API filters only the last `tail` entries, so this goes on backwards until it has that many of the type.
 *
 * @param goesOn - gets the number of entries that are left, and may end the search
 */
export async function readLatestOfType(
  read: Read,
  range: LogRange & { readonly tail: number; readonly type: string },
  goesOn: (left: number) => boolean
): Promise<Page> {
  const { tail, type } = range
  const latest = await readRange(read, range)
  let { items } = latest
  const { first } = latest.page
  let through = latest.page.end - tail
  for (; through >= first && items.length < tail && goesOn(through - first + 1); through -= WINDOW_ENTRIES) {
    let earlier: Page['items'] = []
    for (let from = Math.max(first, through - WINDOW_ENTRIES + 1); from <= through;) {
      const found = await read({ type, consistency: 'stale', from, limit: through - from + 1 })
      earlier = [...earlier, ...found.items.filter(({ index }) => index <= through)].slice(-tail)
      from = Math.max(found.page.next, from + 1)
    }
    items = [...earlier, ...items].slice(-tail)
  }
  return { ...latest, items }
}
