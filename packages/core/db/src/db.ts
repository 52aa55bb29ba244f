/**
 * The database of an agent: snapshots of the applied state, the indexes of the log, and small values. All of it can
 * be rebuilt.
 *
 * A flipped bit in the files of level may change or lose records without an error. Every record therefore has a
 * checksum: a damaged one is missing, never wrong.
 */
import { HivemindError, type Index } from '@hivemind/base'
import { decodeJson, encodeJson } from './checksummed-value.ts'
import { EntryIndex, EVENT_INDEX, type IndexRow, OBJECT_INDEX } from './entry-index.ts'
import { errorOf } from './errors.ts'
import { type BlockSummary, type ResourceName, SearchRecords } from './search-records.ts'
import { type Snapshot, Snapshots } from './snapshots.ts'
import { openStore, type Store, wrapErrors } from './store.ts'

/** Most values are small: a few addresses or numbers. */
const FACT_BYTES_MAX = 64 * 1024
/** Limit for the reported problems; a failing disk has many. */
const NOTES_MAX = 100

export interface EventRow {
  readonly type: string
  readonly index: Index
}

const factKey = (name: string): string => `fact:${name}`

/**
 * Open the database in a directory.
 *
 * A damaged database is moved to `<directory>.damaged-<n>` and replaced by a new one; `notes` reports it.
 *
 * @throws {HivemindError} HIVE_DB_LOCKED, HIVE_DB_FULL, HIVE_DB_OPEN
 */
export async function openDb({ directory }: { readonly directory: string }): Promise<Db> {
  const notes: string[] = []
  return await openStore(
    directory,
    problem => notes.push(problem),
    async store => {
      const db = new Db(store, notes)
      await db.open()
      return db
    }
  )
}

export class Db {
  readonly #store: Store
  readonly #notes: string[]
  readonly #snapshots: Snapshots
  readonly #events: EntryIndex
  readonly #objects: EntryIndex
  readonly #search: SearchRecords
  /** Writes run one after another: they depend on each other, and level does not order them. */
  #writing: Promise<unknown> = Promise.resolve()
  #wasFull = false

  constructor(store: Store, notes: string[]) {
    this.#store = store
    this.#notes = notes
    const note = (problem: string): void => {
      if (notes.length < NOTES_MAX) notes.push(problem)
    }
    this.#snapshots = new Snapshots(store, note)
    this.#events = new EntryIndex(store, note, EVENT_INDEX)
    this.#objects = new EntryIndex(store, note, OBJECT_INDEX)
    this.#search = new SearchRecords(store)
  }

  /** Called once by `openDb`. */
  async open(): Promise<void> {
    await wrapErrors('cannot list the snapshots', () => this.#snapshots.open())
    await wrapErrors('cannot read the event index', () => this.#events.open())
    await wrapErrors('cannot read the object index', () => this.#objects.open())
  }

  /** Damage found so far, one sentence each. */
  notes(): readonly string[] {
    return [...this.#notes]
  }

  /** @throws {HivemindError} HIVE_DB_FAILED, HIVE_DB_TOO_LARGE */
  async saveSnapshot(snapshot: Snapshot): Promise<void> {
    await this.#inOrder('cannot save the snapshot', () => this.#snapshots.save(snapshot))
  }

  /** @returns the newest intact snapshot, or null */
  async loadSnapshot(): Promise<Snapshot | null> {
    return await wrapErrors('cannot load the snapshot', () => this.#snapshots.load())
  }

  /** @returns index of the newest snapshot, 0 without one */
  snapshotIndex(): Index {
    return this.#snapshots.index()
  }

  /**
   * Add events to the index.
   *
   * @param through - last log index covered, including entries without an event
   * @throws {HivemindError} HIVE_DB_FAILED
   */
  async indexEvents(rows: readonly EventRow[], through: Index): Promise<void> {
    const keyed = rows.map(({ type, index }) => ({ key: type, index }))
    await this.#inOrder('cannot write the event index', () => this.#events.add(keyed, through))
  }

  /** @returns log indexes of events of a type through `through`, the latest first, at most `limit` */
  async latestEvents(type: string, through: Index, limit: number): Promise<Index[]> {
    return await wrapErrors('cannot read the event index', () => this.#events.latest(type, through, limit))
  }

  /** @returns the last log index whose events are indexed; the caller must add later ones again after a start */
  indexedThrough(): Index {
    return this.#events.through()
  }

  /** The same for the index of entries by the IDs and names of their objects. */
  async indexObjects(rows: readonly IndexRow[], through: Index): Promise<void> {
    await this.#inOrder('cannot write the object index', () => this.#objects.add(rows, through))
  }

  /** @returns log indexes of the entries about an object through `through`, the latest first, at most `limit` */
  async entriesAbout(key: string, through: Index, limit: number): Promise<Index[]> {
    return await wrapErrors('cannot read the object index', () => this.#objects.latest(key, through, limit))
  }

  objectsIndexedThrough(): Index {
    return this.#objects.through()
  }

  /** Forget entries before an index. That takes long, so other writes go on meanwhile. */
  async compactObjectIndex(first: Index): Promise<void> {
    const what = 'cannot compact the object index'
    await wrapErrors(what, async () => {
      for await (const keys of this.#objects.endingBefore(first))
        await this.#inOrder(what, () => this.#store.batch(keys.map(key => ({ type: 'del', key }))))
    })
  }

  /** @returns the summary of the block of the log that ends at an index; null when it must be made */
  async blockSummary(last: number): Promise<BlockSummary | null> {
    return await wrapErrors('cannot read the search index', () => this.#search.summary(last))
  }

  async putBlockSummary(last: number, summary: BlockSummary): Promise<void> {
    await this.#inOrder('cannot write the search index', () => this.#search.putSummary(last, summary))
  }

  async resourceNames(ids: readonly string[]): Promise<ReadonlyMap<string, ResourceName>> {
    return await wrapErrors('cannot read the search index', () => this.#search.names(ids))
  }

  async putResourceNames(names: readonly ResourceName[]): Promise<void> {
    if (names.length > 0) await this.#inOrder('cannot write the search index', () => this.#search.putNames(names))
  }

  /** The log was compacted, and begins at this index now. */
  async compactSearchIndex(first: Index): Promise<void> {
    await this.#inOrder('cannot compact the search index', () => this.#search.dropBefore(first))
  }

  /**
   * Store a small JSON value durably under a name. `null` deletes it.
   *
   * @throws {HivemindError} HIVE_DB_FAILED, HIVE_DB_TOO_LARGE
   */
  async putFact(name: string, value: unknown, bytesMax: number = FACT_BYTES_MAX): Promise<void> {
    const key = factKey(name)
    const bytes = encodeJson(key, value)
    if (bytes.length > bytesMax) {
      const message = `${name} has ${bytes.length} bytes, at most ${bytesMax} are allowed`
      throw new HivemindError(errorOf('HIVE_DB_TOO_LARGE', message))
    }
    await this.#inOrder(`cannot write ${name}`, () =>
      value === null ? this.#store.del(key, { sync: true }) : this.#store.put(key, bytes, { sync: true })
    )
  }

  /** @returns the value, or null if there is none or it is damaged */
  async getFact(name: string): Promise<unknown> {
    const key = factKey(name)
    const bytes = await wrapErrors(`cannot read ${name}`, () => this.#store.get(key))
    return bytes === undefined ? null : (decodeJson(key, bytes) ?? null)
  }

  /** Wait for pending writes and close the store. Call nothing afterwards. */
  async close(): Promise<void> {
    await this.#writing
    await wrapErrors('cannot close the database', () => this.#store.close())
  }

  async #inOrder(what: string, work: () => Promise<void>): Promise<void> {
    const write = this.#writing.then(() => this.#write(what, work))
    this.#writing = write.catch(() => undefined)
    await write
  }

  /** After a full disk, level rejects all writes until it is opened again. */
  async #write(what: string, work: () => Promise<void>): Promise<void> {
    if (this.#wasFull) {
      await wrapErrors('cannot reopen the database', async () => {
        await this.#store.close()
        await this.#store.open()
      })
      this.#wasFull = false
    }
    try {
      await wrapErrors(what, work)
    } catch (error) {
      this.#wasFull = error instanceof HivemindError && error.code === 'HIVE_DB_FULL'
      throw error
    }
  }
}
