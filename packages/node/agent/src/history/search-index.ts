/**
 * The index for searches of the log by actor, object and event: for each block of entries, a summary of what occurs in
 * it. A search reads only the blocks that may have a match.
 *
 * The first search that needs a summary makes it, so writes pay nothing, and logs of any release have an index. A
 * removal names only an ID; its name comes from `RemovalNames`, or else from the earlier entries of the resource.
 */
import { crc32 } from 'node:zlib'
import { isActor, isObject, resourceIn, textsIn, type WrittenResource } from '@hivemind/api/internal'
import { type Index, index as toIndex } from '@hivemind/base'
import { type Control, eventIn } from '@hivemind/control'
import type { BlockSummary, Db, ResourceName } from '@hivemind/db'
import type { Wal } from '@hivemind/wal'
import { decodeEnvelope, decodeWithoutPayload } from '@hivemind/wire'
import { mapInSlices } from '../os/slices.ts'

export const BLOCK_ENTRIES = 1_024
/** Small parts, so that decoding them does not delay the agent. */
const READ_BYTES = 128 * 1024
/** Longer texts are no names. */
const TEXT_MAX = 256
const TEXTS_MAX = 16_384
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

export class SearchIndex {
  readonly #options: SearchIndexOptions
  /** Blocks whose names this process has put into the database. */
  readonly #named = new Set<number>()

  constructor(options: SearchIndexOptions) {
    this.#options = options
  }

  async find(search: Search): Promise<Matches> {
    const { db, wal, namesSaved } = this.#options
    const found: Array<Matches['found'][number]> = []
    const from = Math.max(search.from, wal.first())
    await namesSaved()
    for (let through = Math.min(search.through, search.end); through >= from; through = lastOf(blockOf(through) - 1)) {
      const block = blockOf(through)
      const summary = await db.blockSummary(lastOf(block))
      if (summary === null || mayMatch(summary, search)) {
        const isForSummary = summary === null && lastOf(block) <= search.end
        const entries = await this.#entriesOf(block, search, isForSummary)
        if (entries === null) return { found, next: through }
        if (isForSummary) await db.putBlockSummary(lastOf(block), summaryOf(entries))
        for (const entry of entries.toReversed()) {
          if (entry.index > through || entry.index < from || !matches(entry, search)) continue
          if (found.length === search.limit) return { found, next: entry.index }
          found.push({ index: entry.index, resource: entry.resource })
        }
      }
      if (search.isLate() && lastOf(block - 1) >= from) return { found, next: lastOf(block - 1) }
    }
    return { found, next: null }
  }

  /** The entries of a block with the kinds and names of their resources; null when the time was too short for that. */
  async #entriesOf(
    block: number,
    { end, object, isLate }: Search,
    isForSummary: boolean
  ): Promise<readonly Entry[] | null> {
    const { db, wal, control } = this.#options
    const entries = await this.#read(block, end, object !== '' ? Infinity : isForSummary ? TEXTS_MAX + 1 : 0)
    const ids = [...new Set(entries.flatMap(({ resource }) => (resource?.kind === '' ? resource.id : [])))].filter(
      id => !control().resources.has(id)
    )
    let names = await db.resourceNames(ids)
    for (let before = block - 1; before >= blockOf(wal.first()) && ids.some(id => !names.get(id)?.kind); before--) {
      if (this.#named.has(before)) continue
      await this.#read(before, end, 0)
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

  /** @param textsWanted - once it has so many different texts, it no longer parses the payloads of events */
  async #read(block: number, end: number, textsWanted: number): Promise<readonly Entry[]> {
    const { db, wal } = this.#options
    const entries: Entry[] = []
    const seen = new Set<string>()
    const last = toIndex(Math.min(lastOf(block), end))
    for (let next = Math.max(lastOf(block - 1) + 1, wal.first()); next <= last;) {
      const rows = await wal.read(toIndex(next), last, READ_BYTES)
      if (rows.length === 0) throw new Error(`the log ends before entry ${next}, although ${end} was applied`)
      next += rows.length
      await mapInSlices(rows, ({ index, kind, payload }) => {
        const decode = seen.size < textsWanted ? decodeEnvelope : decodeWithoutPayload
        const envelope = kind === 'noop' ? null : decode(payload)
        if (envelope === null) return
        const texts = textsIn(envelope.body).filter(({ length }) => length <= TEXT_MAX)
        for (const text of texts) if (seen.size <= TEXTS_MAX) seen.add(text)
        const resource = resourceIn(envelope.type, envelope.body)
        entries.push({ index, actor: envelope.actor, texts, event: eventIn(envelope)?.event, resource })
      })
    }
    if (!this.#named.has(block)) await db.putResourceNames(namesIn(entries))
    if (last === lastOf(block)) this.#named.add(block)
    return entries
  }
}

const namesIn = (entries: readonly Entry[]): readonly ResourceName[] =>
  entries.flatMap(({ index, resource: one }) =>
    one === null || one.name === '' ? [] : [{ id: one.id, kind: one.kind, name: one.name, index }]
  )

function summaryOf(entries: readonly Entry[]): BlockSummary {
  const texts = new Set<string>()
  for (const { texts: own, resource } of entries) {
    for (const text of own) if (texts.size <= TEXTS_MAX) texts.add(text)
    if (resource !== null) texts.add(resource.name).add(`${resource.kind}/${resource.name}`)
  }
  return {
    actors: [...new Set(entries.map(({ actor }) => actor))],
    texts: texts.size > TEXTS_MAX ? null : [...texts].map(text => crc32(text))
  }
}

function mayMatch({ actors, texts }: BlockSummary, { actor, object, event, ids }: Search): boolean {
  const has = (text: string): boolean => texts === null || texts.includes(crc32(text))
  const hasObject = object === '' || [object, ...ids].some(has)
  const hasEvent = event === '' || event === ALL_EVENTS || has(event)
  return hasObject && hasEvent && actors.some(one => isActor(one, actor))
}

function matches({ actor, texts, event, resource }: Entry, { actor: part, object, event: type, ids }: Search): boolean {
  if (type !== '' && (event === undefined || (type !== ALL_EVENTS && type !== event))) return false
  if (resource !== null && object !== '' && isObject(resource, object)) ids.add(resource.id)
  return isActor(actor, part) && (object === '' || texts.some(text => text === object || ids.has(text)))
}
