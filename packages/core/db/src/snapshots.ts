/**
 * Snapshots of the applied state. The last two are kept, each in chunks and a head with the hash of all of them.
 *
 * Keys: `state:<serial>:head` and `state:<serial>:<chunk>`. The serial number tells which one was saved last: when the
 * log was fetched again from peers, its snapshots have lower indexes than the old ones.
 */
import { createHash } from 'node:crypto'
import { HivemindError, type Index, index, LIMITS, type Term, term } from '@hivemind/base'
import { decodeJson, encodeJson, sortableHex } from './checksummed-value.ts'
import { errorOf } from './errors.ts'
import { reason, type Store, wrapErrors } from './store.ts'

export interface Snapshot {
  readonly index: Index
  readonly term: Term
  readonly bytes: Uint8Array
}

interface Head {
  readonly serial: number
  readonly index: number
  readonly term: number
  readonly bytes: number
  readonly sha256: string
}

/** Small enough not to delay other writes, and large enough for most snapshots. */
const CHUNK_BYTES = 1024 * 1024
/** If the newest snapshot is damaged, the previous one avoids replaying the whole log. */
const KEPT = 2

const SNAPSHOTS = { gte: 'state:', lt: 'state;' }
const headKey = (serial: number): string => `state:${sortableHex(serial)}:head`
const chunkKey = (serial: number, chunk: number): string => `state:${sortableHex(serial)}:${sortableHex(chunk)}`

export class Snapshots {
  readonly #store: Store
  readonly #note: (problem: string) => void
  /** Newest first. */
  #heads: Head[] = []
  #serial = 0
  /** There are no keys before this one. Level would read through the deleted ones again each time. */
  #clearedTo = SNAPSHOTS.gte

  constructor(store: Store, note: (problem: string) => void) {
    this.#store = store
    this.#note = note
  }

  /** Read the heads of all snapshots. */
  async open(): Promise<void> {
    for await (const key of this.#store.keys(SNAPSHOTS)) {
      const [, serial = '', last] = key.split(':')
      this.#serial = Math.max(this.#serial, Number.parseInt(serial, 16) || 0)
      if (last === 'head') await this.#readHead(key)
    }
    this.#heads.sort((one, other) => other.serial - one.serial)
  }

  async #readHead(key: string): Promise<void> {
    const value = await this.#store.get(key)
    const head = value === undefined ? undefined : decodeJson(key, value)
    if (head === undefined) this.#note(`a snapshot is damaged: its head ${key} is corrupt`)
    else this.#heads.push(head as Head)
  }

  /** @returns index of the newest snapshot, 0 without one. It may turn out to be damaged when it is loaded */
  index(): Index {
    return index(this.#heads[0]?.index ?? 0)
  }

  /** Save a snapshot durably. */
  async save({ index, term, bytes }: Snapshot): Promise<void> {
    if (bytes.length > LIMITS.stateBytesMax) {
      const message = `the snapshot has ${bytes.length} bytes, at most ${LIMITS.stateBytesMax} are allowed`
      throw new HivemindError(errorOf('HIVE_DB_TOO_LARGE', message))
    }
    const serial = ++this.#serial
    const hash = createHash('sha256')
    // Each chunk is hashed on its own to keep the event loop free, and synced on its own, because a sync at the end
    // would not cover a log file that level has finished.
    for (let at = 0; at * CHUNK_BYTES < bytes.length; at++) {
      const chunk = bytes.subarray(at * CHUNK_BYTES, (at + 1) * CHUNK_BYTES)
      hash.update(chunk)
      await this.#store.put(chunkKey(serial, at), chunk, { sync: true })
    }
    const head: Head = { serial, index, term, bytes: bytes.length, sha256: hash.digest('hex') }
    await this.#store.put(headKey(serial), encodeJson(headKey(serial), head), { sync: true })
    this.#heads.unshift(head)
    await this.#dropOld()
  }

  /** The newest intact snapshot. Damaged ones are reported and skipped. */
  async load(): Promise<Snapshot | null> {
    for (const head of this.#heads) {
      const bytes = await this.#readChunks(head).catch((error: unknown) => reason(error))
      if (typeof bytes !== 'string') return { index: index(head.index), term: term(head.term), bytes }
      this.#note(`the snapshot at ${head.index} is damaged: ${bytes}`)
    }
    return null
  }

  /** @returns the bytes, or the reason why they are unusable */
  async #readChunks(head: Head): Promise<Uint8Array | string> {
    const bytes = new Uint8Array(head.bytes)
    const hash = createHash('sha256')
    for (let at = 0; at * CHUNK_BYTES < head.bytes; at++) {
      const chunk = await this.#store.get(chunkKey(head.serial, at))
      const expected = Math.min(CHUNK_BYTES, head.bytes - at * CHUNK_BYTES)
      if (chunk?.length !== expected) return `chunk ${at} has ${chunk?.length ?? 'no'} bytes, ${expected} expected`
      bytes.set(chunk, at * CHUNK_BYTES)
      hash.update(chunk)
    }
    const found = hash.digest('hex')
    return found === head.sha256 ? bytes : `its hash is ${found}, ${head.sha256} expected`
  }

  /** Delete everything before the snapshots to keep, including chunks without a head. */
  async #dropOld(): Promise<void> {
    this.#heads.length = Math.min(this.#heads.length, KEPT)
    const end = chunkKey(this.#heads.at(-1)?.serial ?? 0, 0)
    await wrapErrors('cannot delete old snapshots', () => this.#store.clear({ gte: this.#clearedTo, lt: end }))
    this.#clearedTo = end
  }
}
