/**
 * Maintains an index of the log in the database: that of the roles' events by their type, or that of entries by their
 * object.
 *
 * Newly applied rows are indexed from memory, in batches. What is missing after a start or a snapshot is read from the
 * log. Nothing waits for the index: it may be slightly behind, and knows how far it is complete.
 */
import { type Index, index as toIndex } from '@hivemind/base'
import { type Envelope, eventIn } from '@hivemind/control'
import type { Db, EventRow } from '@hivemind/db'
import type { AppliedRow } from '@hivemind/kernel'
import type { Wal } from '@hivemind/wal'
import { decodeWithoutPayload } from '@hivemind/wire'

const READ_BYTES = 1024 * 1024
/** Rows to keep in memory while a write is in progress; with more, they are read from the log later. */
const BUFFERED_ROWS_MAX = 20_000
/** Time to collect rows for one write. */
const BATCH_MS = 1_000

interface IndexerOptions<Row> {
  readonly index: {
    readonly add: (rows: readonly Row[], through: Index) => Promise<void>
    readonly through: () => Index
  }
  readonly rowsOf: (index: Index, envelope: Envelope) => readonly Row[]
  readonly wal: Pick<Wal, 'first' | 'read'>
  readonly onFailure: (error: unknown) => void
}

export class EntryIndexer<Row> {
  readonly #options: IndexerOptions<Row>
  /** Index the log through this entry. */
  #target = toIndex(0)
  /** Rows from `#bufferFrom` through `#target`, without a gap. Earlier ones are read from the log. */
  #buffer: Row[] = []
  #bufferFrom = toIndex(1)
  #running: Promise<void> | null = null
  /** Whether the target moved during the last run. */
  #hasMore = false
  #timer: NodeJS.Timeout | null = null
  #stopped = false

  constructor(options: IndexerOptions<Row>) {
    this.#options = options
  }

  /** Index newly applied rows. */
  add(rows: readonly AppliedRow[]): void {
    const first = rows[0]
    const last = rows.at(-1)
    if (first === undefined || last === undefined || last.entry.index <= this.#target) return
    const follows = first.entry.index === this.#target + 1
    if (this.#buffer.length > BUFFERED_ROWS_MAX || !follows) this.#clearBuffer(first.entry.index)
    for (const { entry, envelope } of rows)
      if (envelope !== null) this.#buffer.push(...this.#options.rowsOf(entry.index, envelope))
    this.#schedule(last.entry.index)
  }

  /** Index the log through an entry. */
  indexThrough(through: Index): void {
    if (through <= this.#target) return
    this.#clearBuffer(toIndex(through + 1))
    this.#schedule(through)
  }

  #clearBuffer(from: Index): void {
    this.#buffer = []
    this.#bufferFrom = from
  }

  /** Resolves when the current write is done. The next start indexes the rest. */
  async stop(): Promise<void> {
    this.#stopped = true
    if (this.#timer !== null) clearTimeout(this.#timer)
    await this.#running
  }

  /** Resolves when the index is complete, or a write has failed. */
  async settled(): Promise<void> {
    await this.#running
    if (this.#timer !== null) this.#startRun()
    await this.#running
  }

  #schedule(through: Index): void {
    this.#target = through
    if (this.#running === null && !this.#stopped) this.#timer ??= setTimeout(() => this.#startRun(), BATCH_MS)
  }

  #startRun(): void {
    if (this.#timer !== null) clearTimeout(this.#timer)
    this.#timer = null
    this.#running ??= this.#run()
      .catch(this.#options.onFailure)
      .finally(() => {
        this.#running = null
        if (this.#hasMore) this.#schedule(this.#target)
      })
  }

  async #run(): Promise<void> {
    const { index, wal } = this.#options
    const target = this.#target
    this.#hasMore = false // After a failure the next rows start another run.
    for (;;) {
      const next = toIndex(Math.max(index.through() + 1, wal.first()))
      if (this.#stopped || next > target) break
      if (next < this.#bufferFrom) await this.#indexFromLog(next, toIndex(Math.min(target, this.#bufferFrom - 1)))
      else await this.#indexFromBuffer()
    }
    this.#hasMore = this.#target > target
  }

  async #indexFromBuffer(): Promise<void> {
    const rows = this.#buffer
    this.#clearBuffer(toIndex(this.#target + 1))
    await this.#options.index.add(rows, this.#target)
  }

  async #indexFromLog(from: Index, through: Index): Promise<void> {
    const { index, rowsOf, wal } = this.#options
    const entries = await wal.read(from, through, READ_BYTES)
    const rows = entries.flatMap(entry => {
      const envelope = entry.kind === 'command' ? decodeWithoutPayload(entry.payload) : null
      return envelope === null ? [] : rowsOf(entry.index, envelope)
    })
    await index.add(rows, entries.at(-1)?.index ?? through)
  }
}

/**
 * Only `context.history` reads it, so the events of clients are left out. Releases before 0.1.7 have indexed them too.
 */
export const eventIndexer = ({
  db,
  ...options
}: Pick<IndexerOptions<EventRow>, 'wal' | 'onFailure'> & {
  readonly db: Pick<Db, 'indexEvents' | 'indexedThrough'>
}): EntryIndexer<EventRow> =>
  new EntryIndexer<EventRow>({
    ...options,
    index: { add: (rows, through) => db.indexEvents(rows, through), through: () => db.indexedThrough() },
    rowsOf(index, envelope) {
      const found = envelope.type === 'role-wrote' ? eventIn(envelope) : null
      return found === null ? [] : [{ type: found.event, index }]
    }
  })
