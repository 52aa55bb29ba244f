/**
 * Keeps the answers that pages show, and reads them again when they may have changed.
 *
 * Each query has at most one request under way, and rests longer after a slow one, so that a busy cluster or a long
 * list does not make an open tab a load for the agent. It takes time and requests only as input.
 */

export interface Answer<Value> {
  readonly value: Value
  /** Why the answer may be incomplete or old. */
  readonly caveat?: string
}

export interface Query<Value> {
  /** Equal for queries that read the same. */
  readonly key: string
  /** The query is repeated when the stream of changes reports one of these topics. */
  readonly topics: readonly string[]
  /** The query is also repeated at this interval, because the stream does not report what roles measure. */
  readonly everyMs: number
  readonly read: () => Promise<Answer<Value>>
}

export interface Failure {
  readonly status?: number
  readonly message: string
  readonly hint?: string
}

/** After a failed request, the last answer is kept, unless the object is gone. */
export interface Result<Value> extends Partial<Answer<Value>> {
  readonly failure?: Failure
  /** When the value was read. */
  readonly at?: number
}

interface Entry {
  readonly query: Query<unknown>
  readonly listeners: Set<() => void>
  result: Result<unknown>
  isReading: boolean
  isOutdated: boolean
  restsUntil: number
  dueAt: number
}

const REST_FACTOR = 3
/** The pause before a query is repeated whose answer is known to have changed. */
const REST_MS_MAX = 1_000
const RETRY_MS = 2_000
/** How many answers are kept that no page shows. They make going back to a page instant. */
const UNWATCHED_MAX = 30
const NOTHING: Result<never> = {}

export class QueryCache {
  readonly #entries = new Map<string, Entry>()
  readonly #now: () => number

  constructor(now: () => number) {
    this.#now = now
  }

  resultOf<Value>({ key }: Query<Value>): Result<Value> {
    return (this.#entries.get(key)?.result ?? NOTHING) as Result<Value>
  }

  /** @returns a function that ends the subscription */
  watch(query: Query<unknown>, listener: () => void): () => void {
    const entry = this.#entries.get(query.key) ?? {
      query,
      listeners: new Set(),
      result: NOTHING,
      isReading: false,
      isOutdated: true,
      restsUntil: 0,
      dueAt: 0
    }
    this.#entries.delete(query.key) // The map is in the order of use.
    this.#entries.set(query.key, entry)
    entry.listeners.add(listener)
    this.#readIfDue(entry)
    return () => {
      entry.listeners.delete(listener)
      const unwatched = [...this.#entries.values()].filter(({ listeners }) => listeners.size === 0)
      for (const { query } of unwatched.slice(0, -UNWATCHED_MAX)) this.#entries.delete(query.key)
    }
  }

  outdate(topics: readonly string[] | 'all'): void {
    for (const entry of this.#entries.values())
      entry.isOutdated ||= topics === 'all' || entry.query.topics.some(topic => topics.includes(topic))
  }

  /** Begin the reads that are due. */
  refresh(): void {
    for (const entry of this.#entries.values()) this.#readIfDue(entry)
  }

  /** Forget what the last person was allowed to see. */
  clear(): void {
    this.#entries.clear()
  }

  #readIfDue(entry: Entry): void {
    const now = this.#now()
    const isDue = entry.isOutdated ? now >= entry.restsUntil : now >= entry.dueAt
    if (isDue && entry.listeners.size > 0 && !entry.isReading) void this.#read(entry, now)
  }

  async #read(entry: Entry, startedAt: number): Promise<void> {
    entry.isReading = true
    entry.isOutdated = false
    entry.result = await entry.query.read().then(
      answer => ({ ...answer, at: this.#now() }),
      (failure: Failure) => ({ ...(failure.status !== 404 && entry.result), failure })
    )
    const now = this.#now()
    const restMs = REST_FACTOR * (now - startedAt)
    entry.isReading = false
    entry.restsUntil = now + Math.min(restMs, REST_MS_MAX)
    entry.dueAt = now + Math.max(restMs, entry.result.failure === undefined ? entry.query.everyMs : RETRY_MS)
    for (const listener of [...entry.listeners]) listener()
  }
}
