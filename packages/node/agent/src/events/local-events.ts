/** Reads the events that have taken effect from the log of this node. event-reader.ts adds what only voters have. */
import { errorOf } from '@hivemind/api/internal'
import { HivemindError, type Index, index as toIndex } from '@hivemind/base'
import { eventIn, nodeEventsIn } from '@hivemind/control'
import type { StoredEntry, Wal } from '@hivemind/wal'
import { decodeEnvelope, readRawEvent } from '@hivemind/wire'
import type { OutcomeRecord } from '../history/outcome-record.ts'
import { type Place, POSITION_HASH_BYTES, positionIn, positionOf } from '../history/position.ts'
import { UnparsedEvent } from './unparsed-events.ts'

export interface LoggedEvent {
  readonly position: string
  readonly index: number
  readonly type: string
  readonly payload: unknown
  /** Unix milliseconds, by the clock of the leader that appended it. */
  readonly at: number
  readonly actor: string
}

export interface EventQuery {
  readonly after: Index
  readonly types: readonly string[]
  /** The events of one entry share a position, so they stay together even beyond this limit. */
  readonly limit: number
  /** Limits the stored size of the events, but the first one is returned whatever its size. */
  readonly bytesMax: number
}

export interface ReadOptions {
  /** The events are for a role, so most payloads need no parsing here. Such events must not be copied by spreading. */
  readonly isForRole?: boolean
  /** The last entry to consider, if that is not the end of the log. */
  readonly through?: number
}

/** The next read continues after `scanned`. A batch can be empty although the log goes on. */
export interface EventBatch {
  readonly events: LoggedEvent[]
  readonly scanned: Place
}

/** These limit the time for which one read occupies the agent, however few entries match. */
const SCAN = { entriesMax: 8_192, bytesMax: 4 * 1024 * 1024 } as const
/**
 * Less than a socket takes at once. The event loop turns between two chunks, and sends more of the previous batch, so
 * a role can apply that batch while this one is read.
 */
const CHUNK_BYTES = 128 * 1024

export class LocalEvents {
  readonly #wal: Wal
  readonly #record: OutcomeRecord
  /** The last entry that readers may see. */
  readonly end: () => Index

  constructor(wal: Wal, record: OutcomeRecord, end: () => Index) {
    this.#wal = wal
    this.#record = record
    this.end = end
  }

  /** The place before the first entry on this disk. */
  first(): Place {
    return this.placeAt(toIndex(this.#wal.first() - 1))
  }

  /** The first place after which this node has every entry, and knows its outcome. */
  oldest(): Place {
    return this.placeAt(toIndex(Math.max(this.#wal.first() - 1, this.#record.lastUnknown())))
  }

  /** @throws {HivemindError} HIVE_LOG_COMPACTED, HIVE_API_NOT_KNOWN */
  placeAt(index: Index): Place {
    this.#expectEntriesAfter(index)
    const position = index > this.end() ? null : positionIn(this.#wal, index)
    if (position !== null) return { index, position }
    throw new HivemindError(errorOf('HIVE_API_NOT_KNOWN', `this node cannot read entry ${index} right now`))
  }

  /**
   * @param through - the last entry to consider
   * @throws {HivemindError} HIVE_LOG_COMPACTED if the next entry is gone, or is a wanted event of unknown outcome
   */
  async read(query: EventQuery, through: Index, { isForRole = false }: ReadOptions = {}): Promise<EventBatch> {
    const end = Math.min(through, this.end(), query.after + SCAN.entriesMax)
    const scan = new Scan(query, this.#record, isForRole)
    while (scan.index < end && !scan.isComplete) {
      this.#expectEntriesAfter(scan.index)
      const from = toIndex(scan.index + 1)
      const last = toIndex(Math.min(end, scan.index + scan.wantedEntries()))
      const entries = this.#wal.readCached(from, last) ?? (await this.#wal.read(from, last, CHUNK_BYTES))
      if (entries.length === 0) break
      scan.take(entries)
    }
    return { events: scan.events, scanned: scan.place() ?? this.placeAt(query.after) }
  }

  #expectEntriesAfter(index: Index): void {
    const first = this.#wal.first()
    if (index + 1 >= first) return
    const message = `entry ${index + 1} was compacted; the log of this node begins at ${first}`
    throw new HivemindError(errorOf('HIVE_LOG_COMPACTED', message))
  }
}

/** Collects one batch from consecutive entries. */
class Scan {
  readonly events: LoggedEvent[] = []
  isComplete = false
  readonly #query: EventQuery
  readonly #record: OutcomeRecord
  readonly #types: ReadonlySet<string>
  readonly #isForRole: boolean
  #last: StoredEntry | null = null
  #eventBytes = 0
  #scannedBytes = 0

  constructor(query: EventQuery, record: OutcomeRecord, isForRole: boolean) {
    this.#query = query
    this.#record = record
    this.#types = new Set(query.types)
    this.#isForRole = isForRole
  }

  get index(): Index {
    return this.#last?.index ?? this.#query.after
  }

  place(): Place | null {
    return this.#last && { index: this.#last.index, position: positionOfEntry(this.#last) }
  }

  /** Entries beyond the batch would be verified in vain, so reads grow only when entries do not match. */
  wantedEntries(): number {
    const { after, limit } = this.#query
    return Math.max(limit, this.index - after) - this.events.length
  }

  take(entries: readonly StoredEntry[]): void {
    for (const entry of entries) {
      const isTaken = this.#takeOne(entry)
      if (isTaken) this.#last = entry
      this.#scannedBytes += entry.payload.length
      this.isComplete = !isTaken || this.events.length >= this.#query.limit || this.#scannedBytes >= SCAN.bytesMax
      if (this.isComplete) return
    }
  }

  /** @returns false if the batch must end before this entry */
  #takeOne(entry: StoredEntry): boolean {
    const outcome = this.#record.outcomeOf(entry.index)
    const events = outcome === 'refused' || outcome === 'repeated' ? [] : this.#wantedEventsIn(entry)
    if (events.length === 0) return true
    if (outcome === 'unknown') {
      if (this.#last === null) throw unknownOutcome(entry.index)
      return false
    }
    this.#eventBytes += entry.payload.length
    if (this.#eventBytes > this.#query.bytesMax && this.events.length > 0) return false
    this.events.push(...events)
    return true
  }

  #wantedEventsIn(entry: StoredEntry): readonly LoggedEvent[] {
    if (entry.kind === 'noop') return []
    const raw = this.#isForRole ? readRawEvent(entry.payload) : null
    if (raw === null) return this.#parsedEventsIn(entry)
    return this.#types.has(raw.type) ? [new UnparsedEvent(positionOfEntry(entry), entry.index, raw)] : []
  }

  #parsedEventsIn(entry: StoredEntry): readonly LoggedEvent[] {
    const envelope = decodeEnvelope(entry.payload)
    if (envelope === null) return []
    const { at, actor } = envelope
    const logged = (type: string, payload: unknown): LoggedEvent => ({
      position: positionOfEntry(entry),
      index: entry.index,
      type,
      payload,
      at,
      actor
    })
    const found = eventIn(envelope)
    if (found !== null) return this.#types.has(found.event) ? [logged(found.event, found.payload)] : []
    return nodeEventsIn(envelope).flatMap(({ type, id, name, addresses, tags }) =>
      this.#types.has(type) ? logged(type, { id, name, ...(addresses && { addresses }), ...(tags && { tags }) }) : []
    )
  }
}

const positionOfEntry = ({ index, chain }: StoredEntry): string =>
  positionOf(index, (Buffer.isBuffer(chain) ? chain : Buffer.from(chain)).toString('hex', 0, POSITION_HASH_BYTES))

function unknownOutcome(index: Index): HivemindError {
  const message = `there is no record of whether the event in entry ${index} took effect`
  const hint = 'Releases before 0.1.6 kept no such record. Continue from a later position.'
  return new HivemindError(errorOf('HIVE_LOG_COMPACTED', message, { hint }))
}
