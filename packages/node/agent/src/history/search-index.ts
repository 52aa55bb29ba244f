/**
 * The index for searches of the log by actor, object and type: for each block of entries, a summary of what occurs in
 * it. A search reads only the blocks that may have a match.
 *
 * The first search that needs a summary makes it, so writes pay nothing, and logs of any release have an index. A
 * removal names only an ID; its name comes from `RemovalNames`, or else from the earlier entries of the resource.
 */
import { isActor, isObject, resourceIn, textsIn, type WrittenResource } from '@hivemind/api/internal'
import { type Index, index as toIndex } from '@hivemind/base'
import { type Control, type Envelope, eventIn } from '@hivemind/control'
import type { BlockSummary, Db, ResourceName } from '@hivemind/db'
import type { StoredEntry, Wal } from '@hivemind/wal'
import { decodeEnvelope, decodeWithoutPayload, skimEvent } from '@hivemind/wire'
import { mapInSlices } from '../os/slices.ts'
import { mayHaveText, SummaryBuilder, TEXT_MAX } from './block-summary.ts'
import { typeOf } from './log-rows.ts'

export const BLOCK_ENTRIES = 1_024
/** Small parts, so that decoding them does not delay the agent. */
const READ_BYTES = 128 * 1024
const ALL_EVENTS = '*'

interface SearchIndexOptions {
  readonly db: Pick<Db, 'blockSummary' | 'putBlockSummary' | 'resourceNames' | 'putResourceNames'>
  readonly wal: Pick<Wal, 'first' | 'read'>
  readonly control: () => Pick<Control, 'resources'>
  /** Resolves when the names of all applied removals are in the database. */
  readonly namesSaved: () => Promise<void>
}

export interface Search {
  /** As for `isActor`. */
  readonly actor: string
  /** Empty for any. */
  readonly object: string
  /** Only events of this type, or `*` for all events; empty for any entry. */
  readonly event: string
  /** Other texts that stand for the object. The search adds the IDs of the removed resources that it meets. */
  readonly ids: Set<string>
  readonly from: number
  readonly through: number
  /** The last entry that can be read. */
  readonly end: number
  readonly limit: number
  /** Whether the search must return what it has. */
  readonly isLate: () => boolean
}

export interface Matches {
  /** The latest first. */
  readonly found: ReadonlyArray<{ readonly index: Index; readonly resource: WrittenResource | null }>
  /** `through` of the search that continues this one; null when it is complete. */
  readonly next: number | null
}

interface Entry {
  readonly index: Index
  readonly actor: string
  readonly texts: readonly string[]
  /** Its type, if it is an event. */
  readonly event: string | undefined
  readonly resource: WrittenResource | null
}

/** Block 0 has the entries 1 to BLOCK_ENTRIES. */
const blockOf = (index: number): number => Math.floor((index - 1) / BLOCK_ENTRIES)
const lastOf = (block: number): number => (block + 1) * BLOCK_ENTRIES
export const lastOfBlockWith = (index: number): number => lastOf(blockOf(index))

/** @returns null for an entry that is of no interest */
type Decode = (row: StoredEntry) => Envelope | null

export class SearchIndex {
  readonly #options: SearchIndexOptions
  /** Blocks whose names this process has put into the database. */
  readonly #named = new Set<number>()

  constructor(options: SearchIndexOptions) {
    this.#options = options
  }

  async find(search: Search): Promise<Matches> {
    const { wal, namesSaved } = this.#options
    const { actor, object, event, end, isLate } = search
    const found: Array<Matches['found'][number]> = []
    const from = Math.max(search.from, wal.first())
    const isSelective = actor !== '' || object !== '' || (event !== '' && event !== ALL_EVENTS)
    const decode = object === '' ? decodeWithoutPayload : decodeEnvelope
    await namesSaved()
    for (let through = Math.min(search.through, end); through >= from; through = lastOf(blockOf(through) - 1)) {
      const block = blockOf(through)
      const summary = isSelective ? await this.#summaryOf(block, end, isLate) : null
      if (summary === null || mayMatch(summary, search)) {
        const entries = await this.#entriesOf(block, end, isLate, row => envelopeOf(row, decode))
        if (entries === null) return { found, next: through }
        for (const entry of entries.toReversed()) {
          if (entry.index > through || entry.index < from || !matches(entry, search)) continue
          if (found.length === search.limit) return { found, next: entry.index }
          found.push({ index: entry.index, resource: entry.resource })
        }
      }
      if (isLate() && lastOf(block - 1) >= from) return { found, next: lastOf(block - 1) }
    }
    return { found, next: null }
  }

  /**
   * @param end - the last entry that can be read
   * @returns the first entry of a range that may have a type or was not reached in time, or the one after the range
   */
  async skipToType(
    type: string,
    from: number,
    through: number,
    end: number,
    isLate: Search['isLate']
  ): Promise<number> {
    await this.#options.namesSaved()
    for (let next = from; next <= through; next = lastOfBlockWith(next) + 1) {
      if (isLate()) return next
      const summary = await this.#summaryOf(blockOf(next), end, () => true)
      // The caller must notice a compaction.
      if (summary === null || summary.types.includes(type) || next < this.#options.wal.first()) return next
    }
    return through + 1
  }

  /** A snapshot may have removed resources without `RemovalNames`, so their names must be read from the log. */
  forgetNamedBlocks(): void {
    this.#named.clear()
  }

  /** @returns null if the block is not complete, or the time was too short for the names of its removals */
  async #summaryOf(block: number, end: number, isLate: Search['isLate']): Promise<BlockSummary | null> {
    const { db } = this.#options
    if (lastOf(block) > end) return null
    const known = await db.blockSummary(lastOf(block))
    if (known !== null) return known
    const builder = new SummaryBuilder()
    const entries = await this.#entriesOf(block, end, isLate, row => {
      const event = row.kind === 'command' ? skimEvent(row.payload) : null
      const envelope = event === null ? envelopeOf(row, builder.isFull ? decodeWithoutPayload : decodeEnvelope) : null
      if (event !== null) builder.addEvent(event)
      else builder.addType(typeOf({ kind: row.kind, envelope }))
      if (envelope !== null) builder.add(envelope.actor, textsOf(envelope))
      return envelope
    })
    if (entries === null) return null
    for (const { actor, resource } of entries)
      if (resource !== null) builder.add(actor, [resource.name, `${resource.kind}/${resource.name}`])
    const summary = builder.finish()
    await db.putBlockSummary(lastOf(block), summary)
    return summary
  }

  /** The entries of a block with the kinds and names of their resources; null when the time was too short for that. */
  async #entriesOf(
    block: number,
    end: number,
    isLate: Search['isLate'],
    decode: Decode
  ): Promise<readonly Entry[] | null> {
    const { db, wal, control } = this.#options
    const entries = await this.#read(block, end, decode)
    if (!entries.some(({ resource }) => resource?.kind === '')) return entries
    const ids = [...new Set(entries.flatMap(({ resource }) => (resource?.kind === '' ? resource.id : [])))].filter(
      id => !control().resources.has(id)
    )
    let names = await db.resourceNames(ids)
    for (let before = block - 1; before >= blockOf(wal.first()) && ids.some(id => !names.get(id)?.kind); before--) {
      if (this.#named.has(before)) continue
      await this.#read(before, end, row => (skimEvent(row.payload) ? null : envelopeOf(row, decodeWithoutPayload)))
      if (isLate()) return null
      names = await db.resourceNames(ids)
    }
    const named = entries.map(entry => {
      const { resource } = entry
      const known = resource?.kind === '' ? (names.get(resource.id) ?? control().resources.get(resource.id)) : undefined
      return resource === null || known === undefined
        ? entry
        : { ...entry, resource: { ...resource, kind: known.kind, name: resource.name || known.name } }
    })
    // A name must outlive the compaction of the entry that told it.
    await db.putResourceNames(namesIn(named.filter(({ resource }) => resource?.isRemoved)))
    return named
  }

  async #read(block: number, end: number, decode: Decode): Promise<readonly Entry[]> {
    const { db, wal, control } = this.#options
    const entries: Entry[] = []
    const last = toIndex(Math.min(lastOf(block), end))
    for (let next = Math.max(lastOf(block - 1) + 1, wal.first()); next <= last;) {
      const rows = await wal.read(toIndex(next), last, READ_BYTES)
      if (rows.length === 0) throw new Error(`the log ends before entry ${next}, although ${end} was applied`)
      next += rows.length
      await mapInSlices(rows, row => {
        const envelope = decode(row)
        if (envelope === null) return
        const { type, body, actor } = envelope
        const resource = resourceIn(type, body)
        entries.push({ index: row.index, actor, texts: textsOf(envelope), event: eventIn(envelope)?.event, resource })
      })
    }
    // The state tells the names of the others, and `RemovalNames` saves them at their removal.
    const removed = this.#named.has(block) ? [] : namesIn(entries).filter(({ id }) => !control().resources.has(id))
    if (removed.length > 0) await db.putResourceNames(removed)
    if (last === lastOf(block)) this.#named.add(block)
    return entries
  }
}

const envelopeOf = ({ kind, payload }: StoredEntry, decode: typeof decodeEnvelope): Envelope | null =>
  kind === 'noop' ? null : decode(payload)

const textsOf = ({ body }: Envelope): readonly string[] => textsIn(body).filter(({ length }) => length <= TEXT_MAX)

const namesIn = (entries: readonly Entry[]): readonly ResourceName[] =>
  entries.flatMap(({ index, resource: one }) =>
    one === null || one.name === '' ? [] : [{ id: one.id, kind: one.kind, name: one.name, index }]
  )

function mayMatch(summary: BlockSummary, { actor, object, event, ids }: Search): boolean {
  const hasObject = object === '' || [object, ...ids].some(text => mayHaveText(summary, text))
  const hasEvent = event === '' || event === ALL_EVENTS || summary.types.includes(event)
  return hasObject && hasEvent && summary.actors.some(one => isActor(one, actor))
}

function matches({ actor, texts, event, resource }: Entry, { actor: part, object, event: type, ids }: Search): boolean {
  if (type !== '' && (event === undefined || (type !== ALL_EVENTS && type !== event))) return false
  if (resource !== null && object !== '' && isObject(resource, object)) ids.add(resource.id)
  return isActor(actor, part) && (object === '' || texts.some(text => text === object || ids.has(text)))
}
