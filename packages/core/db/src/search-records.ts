/**
 * The records of the search index: a summary of each block of the log, and the names of resources by their ID.
 *
 * Keys: `summary:<last index of the block>` and `name:<id>`. Each record stands alone, so one that is lost or damaged
 * is just made again. Writes are not synced.
 */
import { decodeJson, encodeJson, sortableHex } from './checksummed-value.ts'
import type { Store } from './store.ts'

/** What occurs in the entries of a block. */
export interface BlockSummary {
  readonly actors: readonly string[]
  /** The types that the API shows for the entries. */
  readonly types: readonly string[]
  /** Hashes of all texts; null when there are too many. */
  readonly hashes: Uint32Array | null
}

/** Releases before 0.1.9 wrote only `actors`, and other hashes as `texts`. To them, null means too many texts. */
interface StoredSummary extends Pick<BlockSummary, 'actors'> {
  readonly texts: readonly number[] | null
  readonly types?: readonly string[]
  /** In base64, and little-endian as on all supported machines. */
  readonly hashes?: string | null
}

/** The name of a resource as of an entry. The kind is empty if no entry has told it. */
export interface ResourceName {
  readonly id: string
  readonly kind: string
  readonly name: string
  readonly index: number
}

const summaryKey = (last: number): string => `summary:${sortableHex(last)}`
const nameKey = (id: string): string => `name:${id}`
/** Deletions in one write. */
const BATCH = 1_000

export class SearchRecords {
  readonly #store: Store

  constructor(store: Store) {
    this.#store = store
  }

  async summary(last: number): Promise<BlockSummary | null> {
    const bytes = await this.#store.get(summaryKey(last))
    const stored = bytes === undefined ? undefined : (decodeJson(summaryKey(last), bytes) as StoredSummary | undefined)
    if (stored?.types === undefined) return null
    const { actors, types, hashes } = stored
    return { actors, types, hashes: hashes == null ? null : new Uint32Array(Uint8Array.fromBase64(hashes).buffer) }
  }

  async putSummary(last: number, { actors, types, hashes }: BlockSummary): Promise<void> {
    const text = hashes && new Uint8Array(hashes.buffer, hashes.byteOffset, hashes.byteLength).toBase64()
    const stored: StoredSummary = { actors, texts: null, types, hashes: text }
    await this.#store.put(summaryKey(last), encodeJson(summaryKey(last), stored))
  }

  /** Those that are known, by ID. */
  async names(ids: readonly string[]): Promise<Map<string, ResourceName>> {
    const keys = ids.map(nameKey)
    const found = (await this.#store.getMany(keys)).flatMap((bytes, at) =>
      bytes === undefined ? [] : ((decodeJson(keys[at] ?? '', bytes) as ResourceName | undefined) ?? [])
    )
    return new Map(found.map(one => [one.id, one]))
  }

  /** Add names in any order: that of the latest entry stays. */
  async putNames(added: readonly ResourceName[]): Promise<void> {
    const names = await this.names(added.map(({ id }) => id))
    for (const one of added) {
      const before = names.get(one.id) ?? one
      names.set(one.id, { ...(before.index > one.index ? before : one), kind: one.kind || before.kind })
    }
    await this.#store.batch(
      [...names].map(([id, one]) => ({ type: 'put', key: nameKey(id), value: encodeJson(nameKey(id), one) }))
    )
  }

  /** Delete what is only about entries before an index. */
  async dropBefore(first: number): Promise<void> {
    await this.#store.clear({ gte: summaryKey(0), lt: summaryKey(first) })
    const old: string[] = []
    const drop = (): Promise<void> => this.#store.batch(old.splice(0).map(key => ({ type: 'del', key })))
    for await (const [key, bytes] of this.#store.iterator({ gte: 'name:', lt: 'name;' })) {
      if (((decodeJson(key, bytes) as ResourceName | undefined)?.index ?? 0) < first) old.push(key)
      if (old.length === BATCH) await drop()
    }
    await drop()
  }
}
