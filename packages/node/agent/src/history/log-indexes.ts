/** The indexes of the log: they follow what is applied, and what is compacted. Nothing waits for them. */
import type { Index } from '@hivemind/base'
import type { Control } from '@hivemind/control'
import type { Db, EventRow } from '@hivemind/db'
import type { AppliedRow } from '@hivemind/kernel'
import type { Wal } from '@hivemind/wal'
import type { Logger } from '../os/logging.ts'
import { type EntryIndexer, eventIndexer } from './entry-indexer.ts'
import { ObjectIndex, RemovalNames } from './object-index.ts'
import { SearchIndex } from './search-index.ts'

interface LogIndexOptions {
  readonly db: Db
  readonly wal: Wal
  readonly log: Pick<Logger, 'warn'>
  readonly kernel: { readonly control: Pick<Control, 'resources'> }
}

export class LogIndexes {
  readonly search: SearchIndex
  readonly objects: ObjectIndex
  readonly #options: LogIndexOptions
  readonly #events: EntryIndexer<EventRow>
  readonly #removals: RemovalNames
  /** The first entry of the log when the search index was last compacted. */
  #first = 1

  constructor(options: LogIndexOptions) {
    const { db, wal, kernel } = options
    this.#options = options
    this.#events = eventIndexer({ wal, db, onFailure: this.#warn })
    this.#removals = new RemovalNames(db, this.#warn)
    this.#removals.reset(kernel.control.resources)
    this.objects = new ObjectIndex({ db, wal, names: this.#removals, onFailure: this.#warn })
    this.search = new SearchIndex({ db, wal, control: () => kernel.control, namesSaved: () => this.#removals.save() })
  }

  readonly #warn = (error: unknown): void =>
    this.#options.log.warn({ error: String(error) }, 'an index of the log could not be written')

  add(rows: readonly AppliedRow[]): void {
    const { db, wal } = this.#options
    this.#events.add(rows)
    this.objects.add(rows) // While the names of removed resources are still known.
    this.#removals.add(rows)
    if (wal.first() === this.#first) return
    this.#first = wal.first()
    db.compactSearchIndex(wal.first()).catch(this.#warn)
  }

  /** The state has jumped to an entry without `add`, as it does at startup and with a snapshot. */
  skipTo(applied: Index): void {
    this.#events.indexThrough(applied)
    this.objects.indexThrough(applied)
    this.search.forgetNamedBlocks()
    this.#removals.reset(this.#options.kernel.control.resources)
  }

  async stop(): Promise<void> {
    await Promise.all([this.#events.stop(), this.objects.stop(), this.#removals.save()])
  }
}
