/** Reads a range of the log that may need several pages, because a page ends early when its entries are large. */
import type { Consistency, Reply } from '@hivemind/api'

type Page = Reply<'log-read'>
type Read = (query: LogRange) => Promise<Page>

/** How far back `readLatestOfType` looks. The agent decodes every entry on the way. */
export const SEARCHED_ENTRIES_MAX = 100_000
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

/** The API filters only the last `tail` entries, so this goes on backwards until it has that many of the type. */
export async function readLatestOfType(
  read: Read,
  range: LogRange & { readonly tail: number; readonly type: string }
): Promise<Page> {
  const { tail, type } = range
  const latest = await readRange(read, range)
  const oldest = Math.max(latest.page.first, latest.page.end - SEARCHED_ENTRIES_MAX + 1)
  let { items } = latest
  for (let through = latest.page.end - tail; through >= oldest && items.length < tail; through -= WINDOW_ENTRIES) {
    let earlier: Page['items'] = []
    for (let from = Math.max(oldest, through - WINDOW_ENTRIES + 1); from <= through;) {
      const found = await read({ type, consistency: 'stale', from, limit: through - from + 1 })
      earlier = [...earlier, ...found.items.filter(({ index }) => index <= through)].slice(-tail)
      from = Math.max(found.page.next, from + 1)
    }
    items = [...earlier, ...items].slice(-tail)
  }
  return { ...latest, items }
}
